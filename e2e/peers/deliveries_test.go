package main

import (
	"errors"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/store/lab/pglab"
)

// A request that is doubled, missing or unknown ends the run, and so does a database that tells another story.
func TestReceiverSees(t *testing.T) {
	for name, c := range map[string]struct {
		sent   []string
		stored states
		want   string
	}{
		"all is well":        {[]string{"A", "B"}, states{done: 2}, ""},
		"cut short":          {[]string{"A"}, states{done: 1, waiting: 1}, ""},
		"doubled":            {[]string{"A", "B", "A"}, states{done: 2}, "A arrived twice"},
		"unknown":            {[]string{"A", "B", "C"}, states{done: 2}, "nobody has committed"},
		"done without a try": {[]string{"A"}, states{done: 2}, "the database has 2 done"},
		"lost":               {[]string{"A"}, states{done: 1}, "0 waiting"},
	} {
		for _, e := range []errand{hook{}, refund{}} {
			r := newReceiver(e, 0)
			r.expect([]string{"A", "B"})
			for _, ticket := range c.sent {
				if err := e.send(t.Context(), r.server.Client(), r.server.URL, newJob(ticket)); err != nil {
					t.Fatal(err)
				}
			}
			r.server.Close()
			got := ""
			if err := agree(r, c.stored); err != nil {
				got = err.Error()
			}
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("%s, %T: got %q, want %q", name, e, got, c.want)
			}
			if err := r.await(t.Context(), time.Time{}); errors.Is(err, errMissing) != (len(c.sent) < 2) {
				t.Errorf("%s, %T: the wait ends with %v", name, e, err)
			}
		}
	}
}

func TestUnsignedRequestEndsTheRun(t *testing.T) {
	r := newReceiver(hook{}, 0)
	defer r.server.Close()
	r.expect([]string{"A"})
	if err := request(t.Context(), r.server.Client(), http.MethodPost, r.server.URL, newJob("A").Body, nil); err == nil {
		t.Error("it was answered with 200")
	}
	if err := agree(r, states{waiting: 1}); err == nil {
		t.Error("it was not seen")
	}
}

// The copies in a large database are as real ones: each has its attempt and its ledger row, and the doctor finds no fault.
func TestFilledTicketsAreAsRealOnes(t *testing.T) {
	exe := filepath.Join(t.TempDir(), "comanda")
	if err := build(t.Context(), exe); err != nil {
		t.Fatal(err)
	}
	for _, at := range []distance{inFile, near} {
		t.Run(at.database(), func(t *testing.T) {
			if _, err := pglab.Programs(); err != nil && at != inFile {
				t.Skip(err)
			}
			l := newLab(full.short(), t.TempDir())
			defer l.close()
			s, err := l.largeSite(t.Context(), at, exe)
			if err != nil {
				t.Fatal(err)
			}
			const whole = `outbox AS t JOIN attempts AS a ON a.ticket_id = t.id JOIN ledger ON effect_key = idempotency_key
				WHERE t.status = 'done' AND outcome = 'done' AND wire_body IS NOT NULL`
			if err := errors.Join(bench{site: s}.has(t.Context(), whole, l.done), (&comanda{exe: exe, site: s}).doctor()); err != nil {
				t.Error(err)
			}
		})
	}
}
