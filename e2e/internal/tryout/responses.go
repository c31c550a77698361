package tryout

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"comanda/schema/workflow"
)

// samplesJSON has a successful response for each preset of an effect, apart from those that need a shop's order. NAME stands for its id.
//
//go:embed samples.json
var samplesJSON []byte

var samples = sync.OnceValue(func() (all map[string]json.RawMessage) {
	_ = json.Unmarshal(samplesJSON, &all) // TestEveryPresetSucceedsWithItsSample
	return all
})

const (
	// rejection has the members by which the presets of Stripe, PayPal and GraphQL know one.
	rejection = `{"error":{"type":"invalid_request_error","message":"rejected by comanda try"},"name":"REJECTED",` +
		`"message":"rejected by comanda try","errors":[{"message":"rejected by comanda try"}]}`
	serverError = `{"error":{"message":"failed by comanda try"}}`
)

// undoSuffix makes the name of a step's undo in --responses. No step's name has a dot.
const undoSuffix = ".undo"

// checkResponses refuses a name that no play would use.
func (t *trial) checkResponses() error {
	var plain, qualified []string
	for _, w := range t.workflows {
		for _, s := range w.Steps {
			var names []string
			if s.Workflow == "" {
				names = append(names, s.Name)
			}
			if s.Undo != "" {
				names = append(names, s.Name+undoSuffix)
			}
			for _, name := range names {
				plain = append(plain, name)
				qualified = append(qualified, w.Name+"/"+name)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.config.Responses)) {
		if !slices.Contains(plain, name) && !slices.Contains(qualified, name) {
			return fmt.Errorf("--responses: no step %.100q calls an effect or waits for a signal%s", name, suggestion(name, plain))
		}
	}
	return nil
}

// given returns the response that the user has given for a step or its undo.
func (t *trial) given(workflowName string, ref workflow.Ref) (body string, isGiven bool) {
	name := ref.Step
	if ref.Undo {
		name += undoSuffix
	}
	for _, key := range []string{workflowName + "/" + name, name} {
		response, found := t.config.Responses[key]
		if found {
			return string(response), true
		}
	}
	return "", false
}

// response is the given one, or else an invented success. effect is "" for a signal.
func (t *trial) response(workflowName string, ref workflow.Ref, effect string) string {
	body, isGiven := t.given(workflowName, ref)
	if isGiven {
		return body
	}
	id := fmt.Sprintf("%s-%d", ref.Step, ref.Item+1)
	if ref.Undo {
		id = "undo-" + id
	}
	sample := `{"id":"NAME"}`
	for _, e := range t.effects {
		preset := e.Table().Preset
		if e.Name == effect && samples()[preset] != nil {
			sample = string(samples()[preset])
		}
	}
	return strings.ReplaceAll(sample, "NAME", id)
}
