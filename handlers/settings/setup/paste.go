package setup

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"comanda/handlers/settings/tomldoc"
)

// Placeholder stands in lines to paste for an address that holds a secret.
const Placeholder = "YOUR-ADDRESS"

// Paste is a change for a person to make. It repeats no value of the file.
type Paste struct {
	Steps  []Step       // from the file's end upwards, so that the numbers of lines hold
	Files  []SecretFile // to be made beside the settings
	Masked bool         // a line holds Placeholder
}

// Step is one place in the file.
type Step struct {
	Do       string // "append", "insert", "replace" or "delete"
	From, To int    // lines, from 1 on
	Text     string
}

func stepAt(text string, s tomldoc.Span, do, lines string) Step {
	return Step{do, s.Line, 1 + strings.Count(text[:s.End], "\n"), lines}
}

// paste describes a draft as steps.
func (d *draft) paste() *Paste {
	p, all, t := &Paste{Files: d.files}, tomldoc.Spans(d.before), d.table
	var added []string
	for _, a := range d.assignments {
		if a.value != nil && holdsSecret(t.kind, a.key, plain(a.value)) {
			a.value, p.Masked = Placeholder, true
		}
		switch i := t.locate(all, a.key); {
		case i < 0:
			added = append(added, a.line())
		case a.value == nil:
			p.Steps = append(p.Steps, stepAt(d.before, all[i], "delete", ""))
		default:
			p.Steps = append(p.Steps, stepAt(d.before, all[i], "replace", d.before[all[i].Start:all[i].Value]+literal(a.value)))
		}
	}
	if s, found := t.single(d.before); found && added != nil {
		p.Steps = append(p.Steps, stepAt(d.before, s, "replace", t.header()))
	}
	switch header := t.locate(all, ""); {
	case d.removes:
		p.Steps = t.deletions(d.before)
	case added != nil && header >= 0:
		p.Steps = append(p.Steps, stepAt(d.before, all[header], "insert", strings.Join(added, "\n")))
	case added != nil:
		p.Steps = append(p.Steps, Step{Do: "append", From: math.MaxInt32, Text: t.header() + "\n" + strings.Join(added, "\n")})
	}
	slices.SortStableFunc(p.Steps, func(a, b Step) int { return cmp.Compare(b.From, a.From) })
	return p
}

// deletions has one step for each run of the table's lines.
func (t table) deletions(text string) (steps []Step) {
	within := false
	for _, s := range tomldoc.Spans(text) {
		_, ours := t.keyOf(s)
		if step, last := stepAt(text, s, "delete", ""), len(steps)-1; ours && within {
			steps[last].To = max(steps[last].To, step.To)
		} else if ours {
			steps = append(steps, step)
		}
		within = ours
	}
	return steps
}
