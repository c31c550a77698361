package postgres

import "slices"

// Guesses are what earlier drafts have learnt. A guess that is trusted is not rehearsed; the commit checks it like any
// other. One goroutine uses them at a time, and the zero value is ready.
type Guesses struct {
	Wary bool // trusts no read, for drafts that no commit checks

	reads   map[string][]*memory // by text, the last used first
	doubted map[string]int       // writes by text: so many rehearsals must bear the guess out
}

// memory is the last answer to a read with certain arguments.
type memory struct {
	args   string
	result Result
	streak int
}

const (
	trustAfter    = 8 // equal answers in a row
	memoriesAText = 4
	memoryBytes   = 16 << 10 // a longer answer is not kept
)

func (g *Guesses) find(key stepKey) *memory {
	for _, m := range g.reads[key.text] {
		if m.args == key.args && key.after == 0 {
			return m
		}
	}
	return nil
}

// read guesses the last answer, or else that there are no rows.
func (g *Guesses) read(key stepKey) (guess Result, trusted bool) {
	if m := g.find(key); m != nil {
		return m.result, m.streak >= trustAfter && !g.Wary
	}
	return Result{}, false
}

// learn takes a rehearsal's answer to a step.
func (g *Guesses) learn(s *step, r Result) {
	switch {
	case s.writes() && s.agrees(r) && g.doubted[s.Text] > 0:
		g.doubted[s.Text]--
	case s.writes() && g.doubted[s.Text] > 0:
		g.distrustWrite(s.Text)
	case r.size() > memoryBytes:
		g.distrustRead(s.key)
	case s.key.after == 0:
		m := g.find(s.key)
		if m == nil || !slices.Equal(m.result.lines, r.lines) {
			m = &memory{args: s.key.args, result: r}
		}
		m.streak++
		others := slices.DeleteFunc(g.reads[s.Text], func(old *memory) bool { return old.args == m.args })
		if g.reads == nil {
			g.reads = map[string][]*memory{}
		}
		g.reads[s.Text] = slices.Insert(others[:min(len(others), memoriesAText-1)], 0, m)
	}
}

func (g *Guesses) distrustRead(key stepKey) {
	if m := g.find(key); m != nil {
		m.streak = 0
	}
}

func (g *Guesses) distrustWrite(text string) {
	if g.doubted == nil {
		g.doubted = map[string]int{}
	}
	g.doubted[text] = trustAfter
}
