package relay

import (
	"strings"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A refund has failed only when it is known not to have happened.
func TestMomentsOfARefund(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	failed := outbox.Reply{Evidence: outbox.Failed, Status: 200, Final: true}
	happened := operator.TicketAction{Do: outbox.ActResolve, Happened: true}
	for name, c := range map[string]struct {
		replies []outbox.Reply
		found   outbox.LookupResult
		act     *operator.TicketAction
		want    string
	}{
		"done at the second try":      {[]outbox.Reply{timedOut, keptSuccess}, outbox.Unclear, nil, "done"},
		"rejected, then done":         {[]outbox.Reply{rejected}, outbox.Unclear, &retry, "failed done"},
		"failed, and a person agrees": {[]outbox.Reply{failed}, outbox.Unclear, &didNotHappen, "failed"},
		"failed":                      {[]outbox.Reply{failed}, outbox.Unclear, nil, "failed"},
		"pending":                     {[]outbox.Reply{accepted}, outbox.FoundPending, nil, ""},
		"found failed":                {[]outbox.Reply{accepted}, outbox.FoundFailed, nil, "failed"},
		"refused while in doubt":      {[]outbox.Reply{timedOut, rejected}, outbox.Unclear, nil, ""},
		"a person says no":            {[]outbox.Reply{accepted}, outbox.Unclear, &didNotHappen, "failed"},
		"a person says yes":           {[]outbox.Reply{accepted}, outbox.Unclear, &happened, "done"},
	} {
		inShop(t, name, func(s *testShop) {
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				_, err := shop.In(tx).SetRules([]shop.Rule{{On: "refund.done", Ticket: "note"}, {On: "refund.failed", Ticket: "note"}}, "test")
				return err
			})
			setTicket(s.T, s.db, `effect_type = 'issue_refund'`, 2)
			s.change = append(s.change, func(o *Options) { o.Effects[outbox.TicketIssueRefund] = o.Effects["test"] })
			s.answers(c.replies...)
			s.finds(c.found)
			s.passes(4, time.Minute)
			if c.act != nil {
				s.act(*c.act)
				s.passes(1, 0)
			}
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				notes, err := tx.Tickets(outbox.TicketFilter{EffectType: "note", Limit: 9})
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
