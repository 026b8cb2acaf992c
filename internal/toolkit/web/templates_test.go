package web

import (
	"html/template"
	"maps"
	"reflect"
	"testing"
	"text/template/parse"
)

// dataTypes has the type of pageContent.Data for each page.
var dataTypes = map[string]reflect.Type{
	"broker":    reflect.TypeFor[brokerData](),
	"brokers":   reflect.TypeOf(brokerTable.of).Out(0),
	"changes":   reflect.TypeFor[changesData](),
	"client":    reflect.TypeFor[clientData](),
	"clients":   reflect.TypeFor[clientsData](),
	"kv":        reflect.TypeFor[kvData](),
	"message":   reflect.TypeFor[string](),
	"namespace": reflect.TypeFor[kvData](),
	"overview":  reflect.TypeFor[overviewData](),
	"peer":      reflect.TypeFor[peerData](),
	"peers":     reflect.TypeOf(peerTable.of).Out(0),
	"search":    reflect.TypeFor[searchData](),
	"settings":  reflect.TypeFor[settingsData](),
	"sign-in":   reflect.TypeFor[signInData](),
	"topic":     reflect.TypeFor[topicData](),
	"topics":    reflect.TypeOf((*pageRequest).topicList).Out(0),
	"vanished":  reflect.TypeFor[notFoundData](),
}

// Templates use fields and methods by name, so the compiler does not notice a missed rename, and rendering notices it
// only in a branch that runs. This test resolves the names in all branches.
func TestTemplateNames(t *testing.T) {
	for layout, templates := range parseLayouts() {
		if isPage := layout != "layout" && layout != "parts"; !isPage {
			continue
		}
		t.Run(layout, func(t *testing.T) {
			c := templateChecker{t: t, templates: templates, data: dataTypes[layout]}
			if c.data == nil {
				t.Fatal("add the page to dataTypes")
			}
			c.checkTemplate("layout.html", reflect.TypeFor[pageContent]())
		})
	}
}

// scope has the types of the variables of a template, and of ".". An unknown type is nil.
type scope map[string]reflect.Type

type templateChecker struct {
	t         *testing.T
	templates *template.Template
	data      reflect.Type // type of pageContent.Data
}

func (c templateChecker) checkTemplate(name string, dot reflect.Type) {
	called := c.templates.Lookup(name)
	if called == nil {
		c.t.Fatalf("no template %q", name)
	}
	c.checkList(called.Tree.Root, scope{".": dot, "$": dot})
}

func (c templateChecker) checkList(list *parse.ListNode, s scope) {
	if list == nil {
		return
	}
	for _, node := range list.Nodes {
		switch node := node.(type) {
		case *parse.ActionNode:
			c.typeOf(node.Pipe, s)
		case *parse.TemplateNode:
			c.checkTemplate(node.Name, c.typeOf(node.Pipe, s))
		case *parse.IfNode:
			c.checkBranch(&node.BranchNode, s)
		case *parse.WithNode:
			c.checkBranch(&node.BranchNode, s)
		case *parse.RangeNode:
			c.checkBranch(&node.BranchNode, s)
		}
	}
}

func (c templateChecker) checkBranch(branch *parse.BranchNode, outer scope) {
	s := maps.Clone(outer)
	value := c.typeOf(branch.Pipe, s)
	c.checkList(branch.ElseList, maps.Clone(s))
	switch branch.NodeType {
	case parse.NodeWith:
		s["."] = value
	case parse.NodeRange:
		s["."] = elementOf(value)
		for _, variable := range branch.Pipe.Decl {
			s[variable.Ident[0]] = nil
		}
		if n := len(branch.Pipe.Decl); n > 0 {
			s[branch.Pipe.Decl[n-1].Ident[0]] = s["."]
		}
	}
	c.checkList(branch.List, s)
}

// typeOf checks an expression and returns its type. It adds the variables that the expression declares to the scope.
func (c templateChecker) typeOf(node parse.Node, s scope) (result reflect.Type) {
	switch node := node.(type) {
	case *parse.PipeNode:
		if node == nil {
			return nil
		}
		for _, command := range node.Cmds {
			result = c.typeOfCommand(command, s)
		}
		for _, variable := range node.Decl {
			s[variable.Ident[0]] = result
		}
	case *parse.IdentifierNode:
		if function := templateFuncs()[node.Ident]; function != nil {
			return reflect.TypeOf(function).Out(0)
		}
	case *parse.DotNode:
		return s["."]
	case *parse.FieldNode:
		return c.resolve(node, s["."], node.Ident)
	case *parse.VariableNode:
		return c.resolve(node, s[node.Ident[0]], node.Ident[1:])
	case *parse.ChainNode:
		return c.resolve(node, c.typeOf(node.Node, s), node.Field)
	}
	return result
}

func (c templateChecker) typeOfCommand(command *parse.CommandNode, s scope) reflect.Type {
	var types []reflect.Type
	for _, arg := range command.Args {
		types = append(types, c.typeOf(arg, s))
	}
	if command.Args[0].String() == "index" {
		return elementOf(types[1])
	}
	return types[0]
}

// resolve follows a chain of field and method names, and returns the type at its end.
func (c templateChecker) resolve(node parse.Node, t reflect.Type, names []string) reflect.Type {
	for _, name := range names {
		member := memberOf(t, name)
		if member == nil {
			location, _ := new(parse.Tree).ErrorContext(node)
			c.t.Fatalf("%s: %v has no field or method %s", location, t, name)
		}
		if isPageData := t == reflect.TypeFor[pageContent]() && member.Kind() == reflect.Interface; isPageData {
			member = c.data
		}
		t = member
	}
	return t
}

// memberOf returns the type of a field or of a method's result, or nil if there is no such member.
func memberOf(t reflect.Type, name string) reflect.Type {
	if t == nil {
		return nil
	}
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if method, ok := reflect.PointerTo(t).MethodByName(name); ok {
		return method.Type.Out(0)
	}
	if t.Kind() == reflect.Struct {
		if field, ok := t.FieldByName(name); ok && field.IsExported() {
			return field.Type
		}
	}
	return nil
}

// elementOf returns the element type of a slice, array or map, and nil for other types.
func elementOf(t reflect.Type) reflect.Type {
	if t == nil {
		return nil
	}
	switch t.Kind() {
	case reflect.Slice, reflect.Array, reflect.Map:
		return t.Elem()
	}
	return nil
}
