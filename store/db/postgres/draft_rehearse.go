package postgres

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
)

// Refusal says that a statement of some drafts has failed, or had another result than they were given. Nothing was written.
type Refusal struct {
	error
	Drafts []*OptimisticTx
}

func (r Refusal) Unwrap() error { return r.error }

// Overtaken reports whether the statement itself was sound, so that a new draft may succeed.
func (r Refusal) Overtaken() bool { return sqlState(r.error) == stateOvertaken }

// part is a step in a batch.
type part struct {
	draft *OptimisticTx
	*step
}

// batch is statements with the steps that each stands for.
type batch struct {
	statements []Statement
	parts      [][]part
}

func (b *batch) add(s Statement, parts ...part) {
	b.statements, b.parts = append(b.statements, s), append(b.parts, parts)
}

// blame makes a Refusal of the error that came after so many results, if a draft has caused it.
func (b *batch) blame(results int, err error) error {
	if results >= len(b.parts) || len(b.parts[results]) == 0 || sqlState(err) == "" || FaultOf(err) == Lost {
		return err
	}
	r := Refusal{error: err}
	for _, p := range b.parts[results] {
		r.Drafts = append(r.Drafts, p.draft)
		if r.Overtaken() && p.writes() {
			p.draft.guesses.distrustWrite(p.Text)
		}
	}
	return r
}

// Rehearse answers the open guesses of drafts that only read, in one call of send, which uses c.
func (c *Conn) Rehearse(drafts []*OptimisticTx, send func([]Statement) ([]Result, error)) error {
	var b batch
	b.addReads(drafts)
	return c.rehearse(&b, send)
}

// Rehearse answers open guesses in one round trip, and commits nothing. Where a draft reads what it has written, its writes
// run under the lock and are rolled back within that same round trip.
func (w *Writer) Rehearse(ctx context.Context, drafts []*OptimisticTx) error {
	var b batch
	b.addReads(drafts)
	reads := len(b.statements)
	for _, d := range drafts {
		last := len(d.steps) - 1
		for last >= 0 && (!d.steps[last].asks || d.steps[last].key.after == 0) {
			last--
		}
		for i := range d.steps[:last+1] {
			if s := &d.steps[i]; s.key.after > 0 && s.key.after <= d.settled && (s.asks || s.writes()) {
				if len(b.statements) == reads {
					w.addLock(&b, rand.Int64(), false)
				}
				b.add(s.Statement, part{d, s})
			}
		}
	}
	if len(b.statements) > reads {
		b.add(Statement{Text: `ROLLBACK`})
	}
	err := w.rehearse(&b, func(all []Statement) ([]Result, error) { return w.Send(ctx, all...) })
	if err != nil {
		w.Rollback()
	}
	return w.afterDraft(ctx, err)
}

// addReads adds the open reads that need no write before them. Equal ones are asked once.
func (b *batch) addReads(drafts []*OptimisticTx) {
	at := map[stepKey]int{}
	for _, d := range drafts {
		for i := range d.steps {
			s := &d.steps[i]
			if !s.asks || s.key.after > 0 {
				continue
			}
			if first, asked := at[s.key]; asked {
				b.parts[first] = append(b.parts[first], part{d, s})
			} else {
				at[s.key] = len(b.statements)
				b.add(s.Statement, part{d, s})
			}
		}
	}
}

func (c *Conn) rehearse(b *batch, send func([]Statement) ([]Result, error)) error {
	c.keepLines = true
	results, err := send(b.statements)
	c.keepLines = false
	if err != nil {
		return b.blame(len(results), err)
	}
	for i, parts := range b.parts {
		for n, p := range parts {
			if p.costly {
				p.draft.tried = append(p.draft.tried, p.Text)
			}
			if !p.asks {
				continue
			}
			if n == 0 {
				p.draft.guesses.learn(p.step, results[i])
			}
			p.draft.known[p.key] = results[i]
			if p.agrees(results[i]) { // if all do, the run stands
				p.open, p.asks = false, false
				p.draft.open--
			}
		}
	}
	return nil
}

// agrees reports whether the caller would have done the same with another result.
func (s *step) agrees(r Result) bool {
	if s.use == Count || s.use == Insert {
		return r.Changed == s.result.Changed
	}
	return s.inOneText(r) == s.inOneText(s.result)
}

// inOneText is rows as the server compares them. Those of a write have no order.
func (s *step) inOneText(r Result) string {
	if s.writes() {
		return strings.Join(slices.Sorted(slices.Values(r.lines)), "")
	}
	return strings.Join(r.lines, "")
}

// recordText is a row as PostgreSQL casts it to text.
func recordText(values [][]byte) string {
	text := []byte{'('}
	for i, v := range values {
		if i > 0 {
			text = append(text, ',')
		}
		if v == nil || (len(v) > 0 && !bytes.ContainsAny(v, "\"\\(), \t\n\r\v\f")) {
			text = append(text, v...)
			continue
		}
		text = append(text, '"')
		for _, c := range v {
			if c == '"' || c == '\\' {
				text = append(text, c)
			}
			text = append(text, c)
		}
		text = append(text, '"')
	}
	return string(append(text, ')'))
}
