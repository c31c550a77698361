package health

import (
	"embed"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"text/template"
	"text/template/parse"

	"comanda/schema/translate"
)

// The texts are templates with only {{.Name}} and {{if .Name}}, and are filled in here. Executing a template looks methods up by
// name, so the linker would keep every method of the shop in a program on package queue (TestLinkerDropsTheShop there).

//go:embed words
var words embed.FS

// parsedTexts are by language and id. They are read at the first sentence, so a healthy process never pays for them.
var parsedTexts = sync.OnceValue(func() map[string]map[string]*parse.ListNode {
	all := map[string]map[string]*parse.ListNode{}
	for _, lang := range translate.Languages {
		parsed, err := parseTexts(lang)
		if err != nil {
			panic(err) // of the build: the package's tests meet it
		}
		all[lang] = parsed
	}
	return all
})

func parseTexts(lang string) (map[string]*parse.ListNode, error) {
	file, err := words.ReadFile("words/" + lang + ".json")
	if err != nil {
		return nil, err
	}
	var sources map[string]string
	if err := json.Unmarshal(file, &sources); err != nil {
		return nil, err
	}
	parsed := map[string]*parse.ListNode{}
	for id, source := range sources {
		trees, err := parse.Parse(id, source, "", "")
		if err != nil {
			return nil, err
		}
		parsed[id] = trees[id].Root
	}
	return parsed, nil
}

func fill(list *parse.ListNode, values map[string]any) (text string) {
	if list == nil {
		return ""
	}
	valueOf := func(pipe *parse.PipeNode) any { return values[strings.TrimPrefix(pipe.String(), ".")] }
	for _, node := range list.Nodes {
		switch node := node.(type) {
		case *parse.ActionNode:
			text += fmt.Sprint(valueOf(node.Pipe))
		case *parse.IfNode:
			isTrue, _ := template.IsTrue(valueOf(node.Pipe))
			if isTrue {
				text += fill(node.List, values)
			} else {
				text += fill(node.ElseList, values)
			}
		default:
			text += node.String()
		}
	}
	return text
}
