package world

import (
	"testing"
	"time"
)

// A repeat gets the first answer, marked as replayed. Lookups by either key tell the truth.
func TestKeptAnswersAndLookups(t *testing.T) {
	for _, c := range []struct {
		fault         string
		sent, asked   int
		first, second string // in the answers to two lookups
		effects       int
	}{
		{"kept-500", 500, 404, "not_found", "not_found", 0},
		{"perform-then-kept-500", 500, 200, "done", "done", 1},
		{"kept-402", 402, 404, "not_found", "not_found", 0},
		{"pending-then-done", 200, 200, "pending", "done", 1},
		{"pending-then-failed", 200, 200, "pending", "failed", 0},
	} {
		t.Run(c.fault, func(t *testing.T) {
			s := open(t, Options{KeyTTL: time.Hour, Faults: []string{"all:" + c.fault + ":*"}})
			for _, replayed := range []string{"", "true"} {
				status, text, header, err := s.do("POST", "/refunds", "centro_refund_O-1", refundBody)
				if err != nil || status != c.sent || header.Get("Idempotent-Replayed") != replayed {
					t.Errorf("%d %s %v (%v), want %d and replayed %q", status, text, header, err, c.sent, replayed)
				}
			}
			s.want("GET", "/refunds?key=centro_refund_O-1", "", "", c.asked, c.first)
			s.want("GET", "/refunds?key=refund:O-1", "", "", c.asked, c.second)
			s.want("GET", "/refunds?key=norte_refund_O-1", "", "", 404, "not_found")
			if n := s.effects(); n != c.effects {
				t.Errorf("%d effects, want %d", n, c.effects)
			}
		})
	}
}

func TestFileFromBeforeRecords(t *testing.T) {
	s := open(t, Options{})
	s.want("POST", "/refunds", "refund:O-1", refundBody, 200, "refund_000001")
	s.want("POST", "/refunds", "refund:O-1", refundBody, 200, "refund_000002")
	if _, err := s.w.db.Exec(`DROP TABLE records`); err != nil {
		t.Fatal(err)
	}
	for _, next := range []string{"refund_000003", "refund_000004"} {
		s = open(t, s.w.opt)
		s.want("GET", "/refunds?key=refund:O-1", "", "", 200, "refund_000001")
		s.want("POST", "/refunds", "k", refundBody, 200, next)
	}
}
