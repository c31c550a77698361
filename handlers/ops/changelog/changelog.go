// Package changelog tells an installation which steps of the manual's upgrade pages it needs, for `comanda upgrade --check`
// and for the first start after an upgrade.
//
// A step has two halves with one name. Its words are a row in upgrading.md or reference-upgrades.md, and its rule is an entry in
// steps.go. TestEveryRowHasItsRule fails if one half is missing.
package changelog

import (
	"context"
	"math"

	"comanda/handlers/settings"
	"comanda/store/diff"
)

// Installation is a comanda before its upgrade.
type Installation struct {
	Database string // a path or a URL
	Schema   int
	Line     *settings.CommandLine // of a server on that database
	Failures []diff.Failure        // the expressions that would stop runs like the newest ones
}

// Step is a row of the changelog that applies to an installation. Its texts are Markdown.
type Step struct {
	Name string `json:"name"`
	// IsNeeded says that the settings or the database show the case. Otherwise it is possible, and only the owner can tell.
	IsNeeded bool     `json:"needed"`
	Subjects []string `json:"subjects"` // the effects, workflows or tokens that it concerns, if it concerns single ones

	Page      string `json:"page"`    // the manual's topic
	Section   string `json:"section"` // the heading above its row, which says when to take it
	If        string `json:"if"`
	Do        string `json:"do"`
	Otherwise string `json:"otherwise,omitempty"`
}

// rule says when a step applies. A step that has neither condition is never listed.
type rule struct {
	name   string
	before int // it applies to a database with a lower schema

	needed   condition // the program sees the case
	possible condition // it can't rule the case out
}

// anySchema is for a case that outlasts the upgrade of the schema.
const anySchema = math.MaxInt

// condition reports whether a case holds, and the things for which it does.
type condition func(*facts) (subjects []string, holds bool)

// Steps lists the steps that apply, in the order of the manual. The result is not nil. What it can't read is the step "unread",
// since that must not prevent an upgrade.
func Steps(ctx context.Context, installation Installation) []Step {
	f := gather(ctx, installation)
	ruleOf := map[string]rule{}
	for _, r := range rules() {
		ruleOf[r.name] = r
	}

	steps := []Step{}
	for _, step := range rows("en") {
		r := ruleOf[step.Name]
		if f.Schema >= r.before {
			continue
		}
		subjects, applies := r.needed.on(f)
		step.IsNeeded = applies
		if !applies {
			subjects, applies = r.possible.on(f)
		}
		if applies {
			step.Subjects = append([]string{}, subjects...)
			steps = append(steps, step)
		}
	}
	return steps
}

func (c condition) on(f *facts) (subjects []string, holds bool) {
	if c == nil {
		return nil, false
	}
	return c(f)
}

func always(*facts) ([]string, bool) { return nil, true }

// when makes a condition without subjects.
func when(holds func(*facts) bool) condition {
	return func(f *facts) ([]string, bool) { return nil, holds(f) }
}

// listed makes a condition that holds if there is a subject.
func listed(list func(*facts) []string) condition {
	return func(f *facts) ([]string, bool) {
		subjects := list(f)
		return subjects, len(subjects) > 0
	}
}

// onlyIf narrows a condition.
func (c condition) onlyIf(holds func(*facts) bool) condition {
	return func(f *facts) ([]string, bool) {
		if !holds(f) {
			return nil, false
		}
		return c(f)
	}
}
