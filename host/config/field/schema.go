package field

// This file writes fields as a JSON Schema (2020-12), by which editors complete and
// check a configuration while it is typed.
//
// It refuses what is wrong by its shape: names, kinds of values, fields that a type does not
// have. It is never stricter than reading the file, which alone can compare values with each
// other and look into files. ${…} is admitted wherever it would be replaced.

import (
	"slices"
	"strconv"

	"github.com/cocache/cocache/host/config/document"
)

// object is a schema, or a part of one.
type object = map[string]any

// Schema is the schema of a file with such fields.
func Schema(title string, whole Value) any {
	w := writer{object{"reference": object{
		"description": "a string with a ${VAR}, ${VAR:-default} or ${file:/path} substitution",
		"type":        "string", "pattern": `\$\{`,
	}}}
	out := w.value(whole, nil)
	out["patternProperties"] = object{"^" + document.ExtensionPrefix: object{"description": "ignored; use it to define YAML anchors"}}
	out["$schema"], out["title"], out["$defs"] = "https://json-schema.org/draft/2020-12/schema", title, w.defs
	return out
}

// writer collects the kinds of values that it meets.
type writer struct{ defs object }

// value is the schema of a value; from are defaults that are merged into it.
func (w writer) value(v Value, from Section) object {
	switch v.Shape {
	case List:
		return object{"anyOf": []any{object{"type": "array", "items": w.single(v)}, w.single(v)}}
	case Records:
		return object{"anyOf": []any{object{"type": "array", "items": w.mapping(v, nil)}, w.mapping(v, nil)}}
	case Named:
		return w.named(v)
	case Mapping:
		if len(v.Words) == 0 {
			return w.mapping(v, from)
		}
		return object{"anyOf": []any{w.mapping(v, from), object{"enum": words(v)}, ref("reference")}}
	}
	return w.single(v)
}

func ref(name string) object { return object{"$ref": "#/$defs/" + name} }

// single is the schema of one text, as YAML reads it with or without quotes. Editors speak of
// the first choice when none fits.
func (w writer) single(v Value) object {
	if v.Kind.Name == "" { // only its own Read knows what it accepts
		return object{}
	}
	kind := ref(v.Kind.Name)
	if v.Kind.Name == Number.Name {
		kind["minimum"] = v.Least
	}
	switch {
	case len(v.Words) == 0:
		w.define(v.Kind)
		return kind
	case v.Kind.Name == Word.Name:
		return object{"anyOf": []any{object{"enum": words(v)}, ref("reference")}}
	}
	w.define(v.Kind)
	return object{"anyOf": []any{kind, object{"enum": words(v)}}}
}

// words are numbers, too, where they are digits, and off may be false.
func words(v Value) []any {
	var all []any
	for _, word := range v.Words {
		all = append(all, word)
		if n, err := strconv.Atoi(word); err == nil {
			all = append(all, n)
		} else if word == "off" {
			all = append(all, false)
		}
	}
	return all
}

func (w writer) define(k Kind) {
	if k.Pattern == nil {
		w.defs[k.Name] = object{"type": append([]string{"string"}, k.Plain...)}
		return
	}
	options := []any{
		object{"type": "string", "pattern": k.Pattern.String(), "patternErrorMessage": "not a valid " + k.Name}, // which editors show
		ref("reference"),
	}
	for _, plain := range k.Plain {
		options = append(options, object{"type": plain})
	}
	switch k.Name {
	case Size.Name:
		options = append(options, object{"type": "integer", "minimum": 1})
	case SizeOrZero.Name:
		options = append(options, object{"type": "integer", "minimum": 0})
	case Pause.Name, Percentage.Name:
		options = append(options, object{"const": 0})
	}
	w.defs[k.Name] = object{"anyOf": options}
}

// named is a mapping with names of the user's own.
func (w writer) named(v Value) object {
	out := object{"type": "object"}
	if v.Names.Pattern != nil {
		out["propertyNames"] = object{"pattern": v.Names.Pattern.String()}
	}
	if v.Fields == nil {
		out["additionalProperties"] = w.single(v)
	} else {
		out["additionalProperties"] = w.mapping(Value{Fields: v.Fields}, v.From)
	}
	return out
}

func (w writer) mapping(v Value, from Section) object {
	if variant := v.Variant; variant != nil {
		v.Variant = nil
		out := w.mapping(variant.Value, from)
		out["if"], out["else"] = object{"required": []string{variant.Field}}, w.mapping(v, from)
		return out
	}
	properties, needs := object{}, object{}
	for _, f := range v.Fields {
		if f.Shape == Nothing {
			continue
		}
		properties[f.Name] = w.field(f, below(from, f.Name))
		if f.Needs != "" {
			needs[f.Name] = []string{f.Needs}
		}
	}
	out := object{"type": "object", "properties": properties, "additionalProperties": false}
	set(out, "dependentRequired", needs)
	set(out, "required", required(v.Fields, from, ""))
	if len(v.One) > 0 {
		out["oneOf"] = eachRequired(v.One)
	}
	if len(v.Some) > 0 {
		out["anyOf"] = eachRequired(v.Some)
	}
	if kind := v.Fields.Find("type"); kind != nil && kind.Shape == Single {
		out["allOf"] = byType(v.Fields, from, kind.Value)
	}
	return out
}

func set[T object | []string](out object, name string, value T) {
	if len(value) > 0 {
		out[name] = value
	}
}

func eachRequired(names []string) []any {
	var all []any
	for _, name := range names {
		all = append(all, object{"required": []string{name}})
	}
	return all
}

// below are the defaults of a field's own fields.
func below(from Section, name string) Section {
	if f := from.Find(name); f != nil {
		return f.Fields
	}
	return nil
}

// required are the fields of a type, or with none those of every type, that must be there
// and that no defaults can give.
func required(fields, from Section, kind string) []string {
	var names []string
	for _, f := range fields {
		given := from.Find(f.Name)
		asked := kind == "" && f.Types == nil || slices.Contains(f.Types, kind)
		if f.Required && asked && (given == nil || given.Shape == Nothing) {
			names = append(names, f.Name)
		}
	}
	return names
}

// byType refuses the fields that a type does not have.
func byType(fields, from Section, types Value) []any {
	defaultType, _ := types.Text()
	var rules []any
	for _, kind := range types.Words {
		then := without(fields, kind)
		set(then, "required", required(fields, from, kind))
		if len(then) > 0 {
			condition := object{"properties": object{"type": object{"const": kind}}}
			if kind != defaultType {
				condition["required"] = []string{"type"}
			}
			rules = append(rules, object{"if": condition, "then": then})
		}
	}
	return rules
}

func without(fields Section, kind string) object {
	refused := object{}
	for _, f := range fields {
		if !f.In(kind) {
			refused[f.Name] = false
		} else if f.Shape == Mapping {
			if inner := without(f.Fields, kind); len(inner) > 0 {
				refused[f.Name] = inner
			}
		}
	}
	if len(refused) == 0 {
		return object{}
	}
	return object{"properties": refused}
}

func (w writer) field(f Field, from Section) object {
	out := w.value(f.Value, from)
	if f.Doc != "" {
		out["description"] = f.Doc
	}
	if f.Text != nil && !f.Required {
		if text, ok := f.Text(); ok && text != "" {
			out["default"] = typed(f.Kind, text)
		}
	}
	if f.Example != "" {
		out["examples"] = []string{f.Example}
	}
	if f.Secret {
		out["writeOnly"], out["x-secret"] = true, true
	}
	if f.Restart {
		out["x-restart"] = true
	}
	return out
}

// typed is a text as JSON has it.
func typed(k Kind, text string) any {
	switch k.Name {
	case Number.Name:
		if n, err := strconv.Atoi(text); err == nil {
			return n
		}
	case Boolean.Name:
		return text == "true"
	}
	return text
}
