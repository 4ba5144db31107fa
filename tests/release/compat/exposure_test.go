package compat_test

import (
	"fmt"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// exposure describes the internal types that users can reach from exported names.
type exposure struct {
	// mentions has a line for each internal type in the declaration of an exported name:
	// "host/config.Route mentions host/internal/routes.Spec".
	mentions surface
	// members describes those types, and the internal types that they reach in turn:
	// "host/internal/routes.Spec.Path field string".
	members surface

	handles []string
	visited map[visit]bool
}

// visit is a type that is not public, and the exported name that mentions it. The name is empty
// behind an internal type.
type visit struct {
	name string
	*types.TypeName
}

// expose describes public packages. It does not look into the types that handles names.
func expose(packages []*types.Package, handles []string) exposure {
	e := exposure{mentions: surface{}, members: surface{}, handles: handles, visited: map[visit]bool{}}
	for _, p := range packages {
		for _, name := range p.Scope().Names() {
			if token.IsExported(name) {
				e.addObject(p.Scope().Lookup(name))
			}
		}
	}
	return e
}

// names returns the members without their types, such as "host/internal/routes.Spec.Path".
func (e exposure) names() surface {
	names := surface{}
	for member := range e.members {
		name, _, _ := strings.Cut(member, " ")
		names[name] = true
	}
	return names
}

func (e exposure) addObject(object types.Object) {
	name := qualifiedName(object)
	named, isNamed := object.Type().(*types.Named)
	if !isNamed || named.Obj() != object {
		e.spell(name, object.Type())
		return
	}
	for _, m := range membersOf(named) {
		e.spell(name+m.selector, m.Type)
	}
}

func qualifiedName(object types.Object) string {
	if object.Pkg() == nil {
		return object.Name()
	}
	return strings.TrimPrefix(object.Pkg().Path(), module+"/") + "." + object.Name()
}

// reach follows a named type that occurs in the declaration of an exported name.
func (e exposure) reach(name string, named *types.Named) {
	object, qualified := named.Obj(), qualifiedName(named.Obj())
	inModule := object.Pkg() != nil && strings.HasPrefix(object.Pkg().Path(), module+"/")
	if !inModule || isPublic(qualified) || e.visited[visit{name, object}] {
		return
	}
	e.visited[visit{name, object}] = true
	if dir, _, _ := strings.Cut(qualified, "."); isPublic(dir) {
		// apidiff compares the unexported types of a public package, but they can lead to internal ones.
		for _, m := range membersOf(named.Origin()) {
			e.spell(name, m.Type)
		}
		return
	}
	if name != "" {
		e.mentions[name+" mentions "+qualified] = true
		e.reach("", named)
		return
	}
	e.members[qualified] = true
	if slices.Contains(e.handles, qualified) {
		return
	}
	for _, m := range membersOf(named.Origin()) {
		e.members[qualified+m.selector+" "+m.kind+" "+e.spell("", m.Type)] = true
	}
	if types.IsInterface(named) { // as a whole, because a new method breaks its implementations
		e.members[qualified+" is "+e.spell("", named.Origin().Underlying())] = true
	}
}

// typeMember is an exported field or method, or else the underlying type.
type typeMember struct {
	selector string // such as ".Path"; empty for the underlying type
	kind     string
	types.Type
}

// membersOf includes promoted members.
func membersOf(named *types.Named) []typeMember {
	var members []typeMember
	if _, isStruct := named.Underlying().(*types.Struct); !isStruct && !types.IsInterface(named) {
		members = append(members, typeMember{"", "is", named.Underlying()})
	}
	for _, name := range fieldNames(named, nil) {
		object, _, _ := types.LookupFieldOrMethod(named, true, nil, name)
		if field, isField := object.(*types.Var); isField {
			members = append(members, typeMember{"." + name, "field", field.Type()})
		}
	}
	for kind, receiver := range map[string]types.Type{"value method": named, "method": types.NewPointer(named)} {
		for method := range types.NewMethodSet(receiver).Methods() {
			if method.Obj().Exported() {
				members = append(members, typeMember{"." + method.Obj().Name(), kind, method.Type()})
			}
		}
	}
	return members
}

// fieldNames lists the exported fields of a struct, and of those that it embeds.
func fieldNames(t types.Type, visiting []*types.Struct) []string {
	if pointer, isPointer := t.Underlying().(*types.Pointer); isPointer {
		t = pointer.Elem()
	}
	s, isStruct := t.Underlying().(*types.Struct)
	if !isStruct || slices.Contains(visiting, s) {
		return nil
	}
	var names []string
	for field := range s.Fields() {
		if field.Exported() {
			names = append(names, field.Name())
		}
		if field.Embedded() {
			names = append(names, fieldNames(field.Type(), append(visiting, s))...)
		}
	}
	return names
}

// spell returns the text of a type, without aliases and the names of parameters, which can change
// freely. It reaches each named type in it.
func (e exposure) spell(name string, t types.Type) string {
	var parts []string
	add := func(label string, part types.Type) { parts = append(parts, label+e.spell(name, part)) }
	var head string
	switch t := types.Unalias(t).(type) {
	case *types.Basic:
		return types.Typ[t.Kind()].Name() // byte is uint8
	case *types.TypeParam:
		return fmt.Sprint("T", t.Index())
	case *types.Pointer:
		return "*" + e.spell(name, t.Elem())
	case *types.Slice:
		return "[]" + e.spell(name, t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), e.spell(name, t.Elem()))
	case *types.Map:
		return "map[" + e.spell(name, t.Key()) + "]" + e.spell(name, t.Elem())
	case *types.Chan:
		return [...]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}[t.Dir()] + e.spell(name, t.Elem())
	case *types.Named:
		e.reach(name, t)
		head = qualifiedName(t.Obj())
		if t.TypeArgs().Len() == 0 {
			return head
		}
		for argument := range t.TypeArgs().Types() {
			add("", argument)
		}
	case *types.Signature:
		head = "func"
		if t.Variadic() {
			head = "variadic func"
		}
		for parameter := range t.TypeParams().TypeParams() {
			add("type ", parameter.Constraint())
		}
		for parameter := range t.Params().Variables() {
			add("", parameter.Type())
		}
		for result := range t.Results().Variables() {
			add("returns ", result.Type())
		}
	case *types.Struct:
		head = "struct"
		for field := range t.Fields() {
			if field.Exported() {
				add(field.Name()+" ", field.Type())
			}
		}
	case *types.Interface:
		head = "interface"
		for method := range t.Methods() {
			if method.Exported() {
				add(method.Name()+" ", method.Type())
			}
		}
	}
	return head + "(" + strings.Join(parts, ", ") + ")"
}
