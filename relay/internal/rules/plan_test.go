package rules

import (
	"testing"
	"time"

	"comanda/store/outbox"
)

func TestPlan(t *testing.T) {
	day := 24 * time.Hour.Milliseconds()
	for _, c := range []struct {
		name   string
		ttl    time.Duration
		lookup bool
		failed int64
		past   outbox.Past
		want   ActionKind
	}{
		{"never sent", 0, false, 0, outbox.Past{}, Send},
		{"in the ledger", 0, false, 0, outbox.Past{InLedger: true, Unknown: 1}, MarkDone},
		{"unknown and fresh", 24 * time.Hour, false, 1, outbox.Past{Unknown: 1, FirstMS: day/2 - 1}, Send},
		{"unknown and older than half the time of its key", 24 * time.Hour, false, 1, outbox.Past{Unknown: 1, FirstMS: day / 2}, Park},
		{"the same with a lookup", 24 * time.Hour, true, 1, outbox.Past{Unknown: 1, FirstMS: day / 2}, Lookup},
		{"of an age that can't be proven", 24 * time.Hour, false, 1, outbox.Past{Unknown: 1, Age: outbox.AgeUnproven}, Park},
		{"the same with a lookup", 24 * time.Hour, true, 1, outbox.Past{Unknown: 1, Age: outbox.AgeUnproven}, Lookup},
		{"unknown where keys are not honoured", 0, false, 1, outbox.Past{Unknown: 1}, Park},
		{"the same with a lookup", 0, true, 1, outbox.Past{Unknown: 1}, Lookup},
		{"unknown at another address", 24 * time.Hour, true, 1, outbox.Past{Unknown: 1, Elsewhere: "https://old.example"}, Park},
		{"sent when the target was said to honour keys for an hour", 24 * time.Hour, false, 1, outbox.Past{Unknown: 1, KeyTTL: 3600_000, FirstMS: 1800_000}, Park},
		{"sent when it was said to honour none", 24 * time.Hour, false, 1, outbox.Past{Unknown: 1, KeyTTL: -1}, Park},
		{"a time-out that does not fit into the time of the key", 30 * time.Second, false, 1, outbox.Past{Unknown: 1, FirstMS: 11_000}, Park},
		{"one that does", 30 * time.Second, false, 1, outbox.Past{Unknown: 1, FirstMS: 9_000}, Send},
		{"refused the second time, and it can be asked", 24 * time.Hour, true, 2, outbox.Past{Unknown: 2, LastStatus: 409}, Lookup},
		{"refused the second time, and it can't", 24 * time.Hour, false, 2, outbox.Past{Unknown: 2, LastStatus: 409}, Send},
		{"timed out the second time", 24 * time.Hour, true, 2, outbox.Past{Unknown: 2, LastStatus: 408}, Send},
		{"budget spent", 24 * time.Hour, false, 12, outbox.Past{Unknown: 1}, Park},
		{"budget spent with a lookup", 24 * time.Hour, true, 12, outbox.Past{Unknown: 1}, Lookup},
		{"budget spent, nothing unknown", 24 * time.Hour, true, 12, outbox.Past{}, Send},
	} {
		r := Remote{KeyTTL: c.ttl, CanLookup: c.lookup, Timeout: 20 * time.Second}
		if c.past.KeyTTL == 0 {
			c.past.KeyTTL = day
		}
		got := r.Plan(outbox.Ticket{Failures: c.failed}, c.past, 12)
		if got.Do != c.want || (got.Do == Park && (got.Detail == "" || got.Cause.Code == "")) {
			t.Errorf("%s: %+v, want %s", c.name, got, c.want)
		}
	}
}

// Each of these pasts forbids a plain repeat, although the key is fresh.
func TestPlanAfterAnAnswerThatSaysMore(t *testing.T) {
	for name, c := range map[string]struct {
		past          outbox.Past
		blind, asking ActionKind // without a lookup, and with one
	}{
		"pending":          {outbox.Past{Accepted: true}, AwaitTarget, Lookup},
		"made before":      {outbox.Past{MadeBefore: true}, Park, Lookup},
		"a stored failure": {outbox.Past{LastReplayed: true}, Park, Lookup},
		"doubtful":         {outbox.Past{NeedsPerson: true}, Park, Park},
		"awaits the clock": {outbox.Past{Age: outbox.AgeAwaitsClock}, AwaitClock, Lookup},
	} {
		c.past.Unknown, c.past.KeyTTL = 1, time.Hour.Milliseconds()
		followed := c.blind
		if c.past.Accepted {
			followed = Lookup
		}
		for i, r := range []Remote{{}, {CanLookup: true}, {CanFollow: true}} {
			r.KeyTTL = time.Hour
			if got, want := r.Plan(outbox.Ticket{}, c.past, 12).Do, []ActionKind{c.blind, c.asking, followed}[i]; got != want {
				t.Errorf("%s, lookup %t, follow %t: %s, want %s", name, r.CanLookup, r.CanFollow, got, want)
			}
		}
	}
}

// Only a 4xx to a repeat, other than a time-out, is a refusal that a lookup must clear up.
func TestRefusedRepeat(t *testing.T) {
	for status, want := range map[int]bool{0: false, 200: false, 400: true, 408: false, 422: true, 500: false} {
		if refused(outbox.Past{Unknown: 2, LastStatus: status}) != want || refused(outbox.Past{Unknown: 1, LastStatus: status}) {
			t.Errorf("status %d: want %t for a repeat, and false for a first send", status, want)
		}
	}
}
