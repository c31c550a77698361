package workflow

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"comanda/schema/ident"
	"comanda/schema/jq"
)

// jq gives null for a member that is absent, so a renamed total would skip an approval, or go out as a null amount. An expression
// therefore fails if one of its plain paths finds no member, unless it allows for that. comanda try has the same rule.

// AbsentError says that a plain path finds no member.
type AbsentError struct {
	Path    jq.Path
	Depth   int            // the index of the absent name in Path.Names
	members map[string]any // that are there in its place; nil if the path leads through null
}

// LeadsThroughNull reports whether the path has met a null in place of an object.
func (e *AbsentError) LeadsThroughNull() bool { return e.members == nil }

// Error advises no ? for a path that is compared, since the comparison would still get null.
func (e *AbsentError) Error() string {
	names := e.Path.Names
	path := jq.PathText(names)
	says := fmt.Sprintf("%s is null, since %s has no member %s", path, jq.PathText(names[:e.Depth]), jq.NameText(names[e.Depth]))
	nearest := ident.Nearest(names[e.Depth], slices.Collect(maps.Keys(e.members)))
	if nearest != "" {
		says += fmt.Sprintf(": did you mean %q?", nearest)
	} else {
		says += "."
	}
	if e.Path.IsCompared {
		return says + " " + jq.DefaultAdvice(path)
	}
	return says + " If it is optional, write " + path + "?"
}

// isOfMember reports whether an expression has failed by an absent member, or by comparing one that has no fitting value.
func isOfMember(err error) bool {
	return errors.As(err, new(*AbsentError)) || errors.As(err, new(*jq.OrderError))
}

// FindAbsent follows a path into the scope of an expression, and returns nil unless a member is absent. The result of a step that
// has not succeeded needs no members, and neither does .errors.
func FindAbsent(path jq.Path, scope map[string]any, hasSucceeded func(step string) bool) *AbsentError {
	root := path.Names[0]
	value, isInScope := scope[root]
	if !isInScope || root == "errors" {
		return nil
	}
	for i, name := range path.Names[1:] {
		members, isObject := value.(map[string]any)
		if !isObject && value != nil { // jq itself fails here
			return nil
		}
		var isPresent bool
		value, isPresent = members[name]
		if isPresent {
			continue
		}
		if root == "steps" && (i == 0 || !hasSucceeded(path.Names[1])) {
			return nil
		}
		return &AbsentError{Path: path, Depth: i + 1, members: members}
	}
	return nil
}

// checkMembers returns an *AbsentError for the first required path of an expression that finds no member.
func (p *planner) checkMembers(e *expression, scope map[string]any) error {
	for _, path := range e.required {
		absent := FindAbsent(path, scope, p.hasSucceeded)
		if absent != nil && !p.isHidden(e, absent) {
			return absent
		}
	}
	return nil
}

// HasSucceeded reports whether a ticket of the step has a result in which expressions may expect members. That of a signal which
// only wakes is null, whether it has come or not.
func (s Step) HasSucceeded(status Status, verdict Verdict) bool {
	return status == Done && verdict != Fails && !s.OnlyWakes
}

func (p *planner) hasSucceeded(name string) bool {
	s := p.workflow.definition.step(name)
	return slices.ContainsFunc(p.tickets[name], func(t Ticket) bool { return s.HasSucceeded(t.Status, t.Verdict) })
}

// isHidden reports whether a member is absent only because the expression may not see personal data.
func (p *planner) isHidden(e *expression, absent *AbsentError) bool {
	w, names := p.workflow, absent.Path.Names
	isOfWholeRun := e == w.output || e == w.again || e == w.maxRunsBy
	return isOfWholeRun && !p.endSeesPrivate && names[0] == "input" && slices.Contains(p.run.PrivateMembers, names[1])
}
