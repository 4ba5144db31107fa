package workaround

import (
	"slices"
	"strconv"
	"strings"

	"github.com/dop251/goja/ast"
	"github.com/dop251/goja/unistring"
)

// asyncGenerators turns async generator functions, which goja parses but does not compile, into plain generator functions.
// They keep their parameters, this and super. Their bodies yield instructions for the platform's asyncgenerator.cjs, and
// its function mark gives each the prototype whose methods carry those out. The set has the functions that were turned.
type asyncGenerators map[*ast.FunctionLiteral]bool

// forAwait has the loop's source, target and body as its operands.
const forAwait = `{
	const @loop = @AsyncGenerators.loop(@1)
	try {
		LABEL while (@loop.step(yield ["await", @loop.next()])) { KEYWORD @2 = @loop.value; @3 }
	} catch (@error) {
		try { yield* @loop.close() } catch {}
		throw @error
	} finally {
		yield* @loop.close()
	}
}`

func (set asyncGenerators) rewrite(node any, path []any) any {
	switch n := node.(type) {
	case *ast.AwaitExpression, *ast.YieldExpression, *ast.ReturnStatement, *ast.ForOfStatement:
		if f, ok := functionOf(append(path, node)).(*ast.FunctionLiteral); ok && f.Async && f.Generator {
			return rewriteStep(node, path)
		}
	case *ast.FunctionLiteral:
		if n.Async && n.Generator {
			n.Async, set[n] = false, true
			return markExpression(n, path[len(path)-1])
		}
	}
	if len(set) > 0 {
		return set.markMembers(node)
	}
	return node
}

// rewriteStep rewrites a node that can suspend an async generator.
func rewriteStep(node any, path []any) any {
	switch n := node.(type) {
	case *ast.AwaitExpression:
		return instantiate(`yield ["await", @1]`, n.Await, n.Argument)
	case *ast.YieldExpression:
		if n.Delegate {
			return instantiate(`yield* @AsyncGenerators.delegate(@1)`, n.Yield, n.Argument)
		}
		if n.Argument == nil {
			return instantiate(`yield ["yield", yield ["await", void 0]]`, n.Yield)
		}
		return instantiate(`yield ["yield", yield ["await", @1]]`, n.Yield, n.Argument)
	case *ast.ReturnStatement:
		if n.Argument != nil {
			return instantiate(`return yield ["await", @1]`, n.Return, n.Argument)
		}
	case *ast.ForOfStatement:
		if n.Await {
			return rewriteForAwait(n, path[len(path)-1])
		}
	}
	return node
}

func rewriteForAwait(loop *ast.ForOfStatement, parent any) ast.Node {
	label := ""
	if labelled, ok := parent.(*ast.LabelledStatement); ok { // the label moves to the new loop, where continue can use it
		label = labelled.Label.Name.String() + ":"
		labelled.Label.Name = prefix + labelled.Label.Name
	}
	keyword, target := targetOf(loop.Into)
	return instantiate(strings.NewReplacer("LABEL", label, "KEYWORD", keyword).Replace(forAwait), loop.For, loop.Source, target, loop.Body)
}

// targetOf returns what a loop assigns to, and the keyword that declares it, if any.
func targetOf(into ast.ForInto) (keyword string, target ast.Expression) {
	switch into := into.(type) {
	case *ast.ForIntoVar:
		return "var", into.Binding.Target
	case *ast.ForDeclaration:
		if into.IsConst {
			return "const", into.Target
		}
		return "let", into.Target
	}
	return "", into.(*ast.ForIntoExpression).Expression
}

// markExpression marks a function unless markMembers will. The property gives it the name that its place would have given it.
func markExpression(f *ast.FunctionLiteral, parent any) ast.Node {
	var named any
	switch p := parent.(type) {
	case *ast.FunctionDeclaration, *ast.MethodDefinition:
		return f
	case *ast.PropertyKeyed:
		if p.Value == f {
			return f
		}
	case *ast.Binding:
		named = p.Target
	case *ast.AssignExpression:
		named = p.Left
	case *ast.FieldDefinition:
		if !p.Computed {
			named = p.Key
		}
	}
	name := &ast.StringLiteral{Idx: f.Function}
	switch n := named.(type) {
	case *ast.Identifier:
		name.Value = n.Name
	case *ast.StringLiteral:
		name.Value = n.Value
	}
	return instantiate(`@AsyncGenerators.mark({ [@1]: @2 })[@3]`, f.Function, name, f, name)
}

// markMembers marks the methods and the declared functions of a node, before any code can reach them.
func (set asyncGenerators) markMembers(node any) any {
	switch n := node.(type) {
	case *ast.ObjectLiteral:
		if slices.ContainsFunc(n.Value, set.isMethod) {
			return instantiate(`@AsyncGenerators.mark(@1)`, n.LeftBrace, n)
		}
	case *ast.ClassLiteral:
		set.markClass(n)
	case *ast.BlockStatement:
		if mark := set.markDeclared(n.List); mark != nil {
			n.List = prepend(n.List, &ast.ExpressionStatement{Expression: mark})
		}
	case *ast.SwitchStatement: // a case that never matches runs first, and sees the functions of all cases
		for _, c := range slices.Clone(n.Body) {
			if mark := set.markDeclared(c.Consequent); mark != nil {
				n.Body = slices.Insert(n.Body, 0, &ast.CaseStatement{Case: c.Case, Test: mark})
				if n.Default >= 0 {
					n.Default++
				}
			}
		}
	}
	return node
}

func (set asyncGenerators) isMethod(p ast.Property) bool {
	if keyed, ok := p.(*ast.PropertyKeyed); ok {
		f, _ := keyed.Value.(*ast.FunctionLiteral)
		return set[f]
	}
	return false
}

// markDeclared returns nil if the statements declare no async generator function.
func (set asyncGenerators) markDeclared(list []ast.Statement) ast.Expression {
	var names []string
	for _, statement := range list {
		if d, ok := statement.(*ast.FunctionDeclaration); ok && set[d.Function] {
			names = append(names, d.Function.Name.Name.String())
		}
	}
	if names == nil {
		return nil
	}
	return instantiate(`@AsyncGenerators.mark([`+strings.Join(names, ", ")+`])`, list[0].Idx0()).(ast.Expression)
}

// markClass adds private fields, because only an instance can reach a private method, and a static field runs before other code.
func (set asyncGenerators) markClass(class *ast.ClassLiteral) {
	marks := map[bool][]string{} // by whether the field is static
	for _, element := range class.Body {
		method, ok := element.(*ast.MethodDefinition)
		if !ok || !set[method.Body] {
			continue
		}
		if private, ok := method.Key.(*ast.PrivateIdentifier); ok {
			marks[method.Static] = append(marks[method.Static], "[this.#"+private.Name.String()+"]")
		} else if public := "this, this.prototype"; !slices.Contains(marks[true], public) {
			marks[true] = append(marks[true], public)
		}
	}
	for isStatic, owners := range marks {
		name := ast.Identifier{Name: unistring.String(prefix + "Marked" + strconv.FormatBool(isStatic)), Idx: class.Class}
		class.Body = slices.Insert(class.Body, 0, ast.ClassElement(&ast.FieldDefinition{
			Idx: class.Class, Key: &ast.PrivateIdentifier{Identifier: name}, Static: isStatic,
			Initializer: instantiate(`void @AsyncGenerators.mark(`+strings.Join(owners, ", ")+`)`, class.Class).(ast.Expression),
		}))
	}
}
