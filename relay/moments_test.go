package relay

import (
	"strings"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/testrun"
)

// A refund has failed only when it is known not to have happened.
func TestMomentsOfARefund(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	failed := store.Reply{Evidence: store.Failed, Status: 200, Final: true}
	happened := store.TicketAct{Do: store.ActResolve, Happened: true}
	for name, c := range map[string]struct {
		replies []store.Reply
		found   store.Knowledge
		act     *store.TicketAct
		want    string
	}{
		"done at the second try":      {[]store.Reply{timedOut, keptSuccess}, store.Unclear, nil, "done"},
		"rejected, then done":         {[]store.Reply{rejected}, store.Unclear, &retry, "failed done"},
		"failed, and a person agrees": {[]store.Reply{failed}, store.Unclear, &didNotHappen, "failed"},
		"failed":                      {[]store.Reply{failed}, store.Unclear, nil, "failed"},
		"pending":                     {[]store.Reply{accepted}, store.FoundPending, nil, ""},
		"found failed":                {[]store.Reply{accepted}, store.FoundFailed, nil, "failed"},
		"refused while in doubt":      {[]store.Reply{timedOut, rejected}, store.Unclear, nil, ""},
		"a person says no":            {[]store.Reply{accepted}, store.Unclear, &didNotHappen, "failed"},
		"a person says yes":           {[]store.Reply{accepted}, store.Unclear, &happened, "done"},
	} {
		inShop(t, name, func(s *shop) {
			write(s.T, s.db, func(tx *store.Tx) error {
				_, err := tx.SetRules([]store.Rule{{On: "refund.done", Ticket: "note"}, {On: "refund.failed", Ticket: "note"}}, "test")
				return err
			})
			setTicket(s.T, s.db, `effect_type = 'issue_refund'`, 2)
			s.change = append(s.change, func(o *Options) { o.Effects[store.TicketIssueRefund] = o.Effects["test"] })
			s.answers(c.replies...)
			s.finds(c.found)
			s.passes(4, time.Minute)
			if c.act != nil {
				s.act(*c.act)
				s.passes(1, 0)
			}
			write(s.T, s.db, func(tx *store.Tx) error {
				notes, err := tx.Tickets(store.TicketFilter{EffectType: "note", Limit: 9})
				got := ""
				for _, note := range notes {
					got = strings.TrimSpace(strings.Split(note.Key, ":")[1] + " " + got)
				}
				if got != c.want {
					s.Errorf("the moments are %q, want %q", got, c.want)
				}
				return err
			})
		})
	}
}
