package tryout

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"comanda/schema/jq"
	"comanda/schema/workflow"
)

// mostNulls bounds the warnings about one request.
const mostNulls = 20

// nullsOfOnEnd are the members that comanda itself sets to null in the payload of on-end. The user can't change those.
var nullsOfOnEnd = []string{".output", ".failed_step", ".error", ".error.status", ".error.message"}

// sentNulls warns of each null in a request's body, since a name may be misspelt before a ?.
func (p *play) sentNulls() (all []finding) {
	runs := p.runs()
	for _, sent := range p.sent {
		if !strings.Contains(sent.Body, "null") {
			continue
		}
		body, err := jq.Decode([]byte(sent.Body))
		if err != nil { // it is a form, in which the effect refuses a null
			continue
		}
		at, isKnown := p.placeOf(sent, runs)
		if !isKnown {
			continue
		}
		for _, member := range appendNulls(nil, "", body) {
			isOfInput := strings.HasPrefix(member, ".input") // no expression has built it
			if at.key == "on-end" && (isOfInput || slices.Contains(nullsOfOnEnd, member)) {
				continue
			}
			all = append(all, at.finding(levelWarning, fmt.Sprintf("the request has null at %.200s", cmp.Or(member, "."))))
		}
	}
	return all
}

// placeOf returns the key of the settings that has made a request's payload.
func (p *play) placeOf(sent request, runs []*run) (at place, isKnown bool) {
	for _, r := range runs {
		w := p.workflow(r.Workflow)
		step := slices.IndexFunc(w.Steps, func(s workflow.Step) bool { return s.Name == sent.ref.Step })
		isItsStep := r.ID == sent.runID && step >= 0
		switch {
		case isItsStep && sent.IsUndo:
			return place{workflow: w, step: step, key: "undo-payload"}, true
		case isItsStep:
			return place{workflow: w, step: step, key: "payload"}, true
		}
	}
	for _, w := range p.workflows {
		if w.OnEnd == sent.Step {
			return place{workflow: w, step: -1, key: "on-end"}, true
		}
	}
	return place{}, false
}

// appendNulls adds the paths of a value's nulls. All elements of an array share one path, such as .lines[].sku.
func appendNulls(paths []string, path string, value any) []string {
	switch value := value.(type) {
	case nil:
		if len(paths) < mostNulls && !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			paths = appendNulls(paths, path+"."+jq.NameText(name), value[name])
		}
	case []any:
		for _, element := range value {
			paths = appendNulls(paths, cmp.Or(path, ".")+"[]", element)
		}
	}
	return paths
}
