package effects

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"comanda/store"
)

// The plain reading takes only the top level of a 2xx. But PayPal reports a declined capture inside a completed order, and
// GraphQL reports its userErrors inside data. This file finds such a failure, and the relay decides whether it counts.

// nestedFailure is store.Reply.NestedFailure for a response that counts as a success, or the zero value.
func (t *Target) nestedFailure(a *answer, l store.Letter) store.Why {
	settingsDecide := !t.conf.AcceptPlain || t.atLeastOnce() || t.statusDecides(a) || t.hasAnswer()
	if settingsDecide || l.IsUndo || !a.json {
		return store.Why{}
	}
	body := bytes.TrimSpace(a.body)
	isFlat := !bytes.ContainsAny(body[1:], "{[")
	topIsUnjudged := t.showsNewResource(a) // any unknown state has passed there, also a compound failure
	if isFlat && !topIsUnjudged {
		return store.Why{}
	}
	rest := requestLeaves(l).remove(nestedMembers(decoded(body), topIsUnjudged), "", "", "")
	restAsJSON, _ := json.Marshal(rest) // it was decoded from JSON
	s := readFailure(restAsJSON)
	if !s.isFailure() {
		return store.Why{}
	}
	s.because = a.shown(s.because)
	setting := t.setting("answer")
	advice := ". That stands below the top level of the response: ask the service and resolve it. " +
		"To have comanda decide, give the step a fail-when, or set " + setting
	remark := store.NewWhy(advice, store.CauseAnswered, "kind", "nested_failure", "setting", setting)
	return after(a.why(), s.but(), remark).Hiding(t.veil)
}

// nestedMembers drops the plain values of an object's top level, which have been judged. A success there would also hide the
// state of a related object, such as a payment.
func nestedMembers(body any, keepsCompounds bool) any {
	members, isObject := body.(map[string]any)
	if !isObject {
		return body
	}
	nested := map[string]any{}
	for name, value := range members {
		switch value := value.(type) {
		case map[string]any, []any:
			nested[name] = value
		case string:
			if keepsCompounds && isCompoundFailure(value) {
				nested[name] = value
			}
		}
	}
	return nested
}

func readFailure(body []byte) statement {
	s := statement{readingRules: readingRules{ownEffect: true, knownOnly: true, readsCompounds: true}}
	s.read(body, nil, stateDepth)
	return s
}

// isFailure includes stateStrange, since readFailure keeps no such word but a compound failure.
func (s statement) isFailure() bool { return s.state >= stateStrange }

// leaf is a plain value of a body, with its own name, and the name and the id of its object. Lists add no name.
type leaf struct{ parent, id, name, value string }

// newLeaf ignores letter case and a value's type, since a service may change both.
func newLeaf(parent, id, name string, value any) leaf {
	return leaf{bare(parent), id, bare(name), strings.ToLower(fmt.Sprint(value))}
}

func idOf(object map[string]any) string {
	if object["id"] == nil {
		return ""
	}
	return fmt.Sprint(object["id"])
}

// leaves counts those of a request. The leaves of its main record have no parent, since a response may wrap that under any name.
type leaves map[leaf]int

func requestLeaves(l store.Letter) leaves {
	all := leaves{}
	if l.Header["Content-Type"] != "application/x-www-form-urlencoded" {
		all.add(decoded(l.Body), nil, "")
		return all
	}
	form, _ := url.ParseQuery(string(l.Body)) // comanda has written it
	for field, values := range form {
		idField := "id"
		last := strings.LastIndex(field, "[")
		if last >= 0 {
			idField = field[:last] + "[id]"
		}
		path := strings.FieldsFunc(field, func(r rune) bool { return r == '[' || r == ']' })
		all.add(values[0], slices.DeleteFunc(path, isListIndex), form.Get(idField))
	}
	return all
}

func isListIndex(name string) bool {
	_, err := strconv.Atoi(name)
	return err == nil
}

// add adds the leaves of a value, which lies at a path of names in the object with an id.
func (all leaves) add(value any, path []string, id string) {
	switch value := value.(type) {
	case map[string]any:
		for name, inner := range value {
			all.add(inner, append(path, name), idOf(value))
		}
	case []any:
		for _, item := range value {
			all.add(item, path, id)
		}
	default:
		if len(path) == 0 {
			return
		}
		name, above := path[len(path)-1], path[:len(path)-1]
		isOfMainRecord := !slices.ContainsFunc(above, func(name string) bool { return !isWrapper(name) })
		if isOfMainRecord {
			all[newLeaf("", id, name, value)]++
		} else {
			all[newLeaf(above[len(above)-1], id, name, value)]++
		}
	}
}

// remove returns a value of a response without these leaves, or nil if nothing else is left of it.
func (all leaves) remove(value any, parent, id, name string) any {
	switch value := value.(type) {
	case map[string]any:
		rest := map[string]any{}
		for innerName, inner := range value {
			kept := all.remove(inner, name, idOf(value), innerName)
			if kept != nil {
				rest[innerName] = kept
			}
		}
		if len(rest) == 0 {
			return nil
		}
		return rest
	case []any:
		var rest []any
		for _, item := range value {
			kept := all.remove(item, parent, id, name)
			if kept != nil {
				rest = append(rest, kept)
			}
		}
		if len(rest) == 0 {
			return nil
		}
		return rest
	}
	if all.take(newLeaf(parent, id, name, value)) {
		return nil
	}
	return value
}

// take reports whether a leaf of a response echoes one of the request. An object with another id is no echo, and neither is a
// second element where the request had one. A service may give an id to an object that had none.
func (all leaves) take(l leaf) bool {
	for _, id := range []string{l.id, ""} {
		l.id = id
		if all[leaf{"", id, l.name, l.value}] > 0 { // the main record may be shown twice
			return true
		}
		if all[l] > 0 {
			all[l]--
			return true
		}
	}
	return false
}
