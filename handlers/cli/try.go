package cli

import (
	"encoding/json"
	"fmt"
	"strings"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/text/strictjson"
)

// TryConfig says what `comanda try` plays.
type TryConfig struct {
	File      *config.File // nil if there is none
	Workflow  string
	Input     string                     // JSON
	Responses map[string]json.RawMessage // by the names of steps
	Show      string                     // a row's text or number; "" for all
	JSON      bool
}

type tryCmd struct {
	Workflow string `arg:"" name:"workflow" help:"A workflow of the settings."`
	inputFlag
	Responses string `env:"-" placeholder:"FILE" help:"A JSON object with response bodies and signals' data, by the steps' names."`
	Show      string `env:"-" placeholder:"ROW" help:"Play only this row, and print its requests. Give its text or its number."`
	fileFlag
	jsonFlag
}

// mostResponseBytes is room for a few responses of the largest size.
const mostResponseBytes = 8 << 20

func (c *tryCmd) Run(s *session) error {
	if len(s.fileProblems) > 0 { // a part with a problem is left out, so another workflow would be tried than the user has written
		return settings.Usage(&config.Problems{Path: s.file.Path, List: s.fileProblems})
	}
	input, err := c.input()
	if err != nil {
		return err
	}
	responses, err := readResponses(c.Responses)
	if err != nil {
		return settings.Usage(fmt.Errorf("--responses: %w", err))
	}
	try := TryConfig{File: s.file, Workflow: c.Workflow, Input: input, Responses: responses, Show: c.Show, JSON: c.JSON}
	return call(s, s.program.TryWorkflow, try)
}

// readResponses takes a file's name, or the two forms of --input.
func readResponses(given string) (all map[string]json.RawMessage, err error) {
	text := given
	switch {
	case text == "":
		return nil, nil
	case text[0] == '{':
		if err := strictjson.CheckSyntax(text); err != nil {
			return nil, fmt.Errorf("it %w", err)
		}
	default:
		text, err = readJSONFile(strings.TrimPrefix(text, "@"), mostResponseBytes)
		if err != nil {
			return nil, err
		}
	}
	if text[0] != '{' {
		return nil, fmt.Errorf(`%s must hold an object, such as {"charge": {"id": "ch_1"}}`, given)
	}
	_ = json.Unmarshal([]byte(text), &all) // any object fits
	return all, nil
}
