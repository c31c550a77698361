package effects

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"comanda/store/outbox"
)

// PayPal reports a declined capture inside a completed order, and GraphQL reports its userErrors inside data. This file finds such
// a failure in a 2xx whose top level counts as a success.

// nestedFailure is the caveat of such a response, or nil.
func (t *Target) nestedFailure(a *answer, request outbox.Request, of role) []outbox.Caveat {
	if t.statusDecides() || !a.json {
		return nil
	}
	nested := nestedMembers(decoded(a.body))
	if nested == nil {
		return nil
	}
	s := statement{readingRules: readingRules{ownEffect: true, knownOnly: true, readsCompounds: true}}
	successWords := t.conf.SuccessWords
	if of == undoStep || !t.isOwnEffect() { // it may be a refund, and may show a voided payment or a cancelled order
		s.ownEffect = false
		successWords = slices.Concat(successWords, undoneWords)
	}
	path := s.readEveryMember(requestLeaves(request).remove(nested, "", "", ""), "", successWords)
	if s.state < stateStrange { // by these rules, only a compound failure is strange
		return nil
	}
	s.because = a.shown(s.because)
	reason := after(a.reason(), s.but(), t.remarkNestedFailure(clean(a.hide(jqPath(path)), 150)))
	return t.caveat(outbox.ReportsFailure, outbox.Doubtful, reason)
}

// nestedMembers drops the plain values of an object's top level, which have been judged, and returns nil if nothing is left. It keeps
// a compound failure, which has passed as an unknown word in a 201 or beside a success.
func nestedMembers(body any) any {
	members, isObject := body.(map[string]any)
	if !isObject {
		return body
	}
	maps.DeleteFunc(members, func(_ string, value any) bool {
		word, _ := value.(string)
		isCompound := stateOf(bare(word), nil) == stateStrange && isCompoundFailure(word)
		return !isContainer(value) && !isCompound
	})
	if len(members) == 0 {
		return nil
	}
	return members
}

func isContainer(value any) bool {
	switch value.(type) {
	case map[string]any, []any:
		return true
	}
	return false
}

// partyName matches the objects whose own state is not the effect's. A mutation such as chargeCustomer is none of them.
var partyName = regexp.MustCompile(`^(customer|payer|(billing|shipping|delivery)?address)$`)

// isUnrelated reports whether a member says nothing of the effect. parent is the name of its object.
func isUnrelated(parent, name string) bool {
	name = bare(name)
	isPartysState := (name == "status" || name == "state") && partyName.MatchString(bare(parent))
	return isPartysState || name == "metadata" || name == "refs" || name == "refunded" // that is false after a void too
}

// readEveryMember notes the states in a decoded value, at any depth. Unlike in read, no success hides the state of a related object.
// It returns the path of the member that has last raised the state, from the innermost step outwards, or nil if none has.
func (s *statement) readEveryMember(value any, parent string, more []string) (path []string) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			if inner := s.readEveryMember(item, parent, more); inner != nil {
				path = append(inner, "[]")
			}
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			if isUnrelated(parent, name) {
				continue
			}
			earlier := s.state
			m := member{name, fold(name), outline(value[name])}
			s.readMember(m, more)
			if isLikeState(m) {
				s.readLikeState(m, more, s)
			}
			if inner := s.readEveryMember(value[name], name, more); s.state > earlier {
				path = append(inner, "."+name)
			}
		}
	}
	return path
}

// jqPath writes a path of readEveryMember, such as .captures[].status.
func jqPath(steps []string) string {
	slices.Reverse(steps)
	return "." + strings.TrimPrefix(strings.Join(steps, ""), ".")
}

// outline is as much of a value as readMember looks at, as JSON. Writing each level whole would take quadratic time.
func outline(value any) []byte {
	switch whole := value.(type) {
	case []any:
		value = make([]any, min(1, len(whole)))
	case map[string]any:
		top := maps.Clone(whole)
		for name, inner := range top {
			if isContainer(inner) {
				top[name] = nil
			}
		}
		value = top
	}
	text, _ := json.Marshal(value) // it was decoded from JSON
	return text
}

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

func requestLeaves(request outbox.Request) leaves {
	all := leaves{}
	if request.Header["Content-Type"] != "application/x-www-form-urlencoded" {
		all.add(decoded(request.Body), nil, "")
		return all
	}
	form, _ := url.ParseQuery(string(request.Body)) // comanda has written it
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
