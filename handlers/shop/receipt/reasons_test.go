package receipt

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
)

// quotes are comanda's own sentences, and parts of them.
var quotes = []string{
	"called (send again)",
	"was dead: no; x (reference y) (send again)",
	"it was not sent: its return is paid in another way, or under another key",
	"cancelled before it went out",
	"undone before anything was sent",
	"withdrawn before it was sent: the refund that it tells of has failed after all",
	"the gateway has made this refund under an earlier key after all: look there whether it went out twice",
	shop.AwaitsCatchUp,
}

// quoter is a person who writes the same words into every field. It notes what is decided.
type quoter struct {
	*testShop
	reason, reference string
	decided           []string
}

func (q *quoter) note(format string, args ...any) {
	q.decided = append(q.decided, fmt.Sprintf(format, args...))
}

// act acts on ticket 1, and notes its state or the objection.
func (q *quoter) act(a operator.TicketAction) {
	q.t.Helper()
	a.Who, a.LedgerType = "ana", outbox.LedgerRefund
	if a.Do != outbox.ActUndo {
		a.Reason, a.Reference = q.reason, q.reference
	}
	q.do(func(tx *outbox.Tx) error {
		t, err := tx.Ticket(1)
		if err != nil {
			return err
		}
		a.Seen = t.Version()
		t, err = shop.Operator(tx).Act(1, a)
		var refused *outbox.Conflict
		if errors.As(err, &refused) {
			q.note("%s refused: %s", a.Do, refused.Refusal)
			return nil
		}
		if err != nil {
			return err
		}
		if a.Do == outbox.ActUndo {
			q.note("undo: %s: %s", t.Status, t.Detail)
		}
		why, err := shop.In(tx).AskGate(t)
		q.note("%s: %s %s, gate %q, ended %t %t %t", a.Do, t.Status, t.Cause.Code, why.Detail, t.Replaced(), t.Cancelled(), t.Withdrawn())
		return err
	})
}

// cleanUp notes the verdict, what pruning takes, and what is left of a forgotten customer.
func (q *quoter) cleanUp() {
	q.t.Helper()
	q.note("verdict: %s", Judge(q.story("ORD-1")).Code)
	q.restart()
	pruned, err := q.db.Retention.Prune(q.t.Context(), retain.Pruning{Seal: Seal, TrustClock: true})
	pruned.BytesBefore, pruned.BytesAfter = 0, 0 // a server's size depends on the tests beside this one
	q.note("pruned: %v, %v", pruned, err)
	_, err = q.db.Retention.Forget(q.t.Context(), "CUS-7", "ana", Seal)
	q.note("forgotten: %t", err == nil)
	if err != nil {
		return
	}
	story := q.story("ORD-1")
	q.note("verdict: %s", Judge(story).Code)
	for _, t := range story.Tickets {
		q.note("left: %q %+v", t.Detail, t.Cause)
	}
	for _, a := range story.Acts {
		q.note("left: %q %q %q", a.Detail, a.WasReason.Detail, a.WasReason.Cause.Args)
	}
}

func TestReasonsDecideNothing(t *testing.T) {
	testrun.Slow(t, "a file for each act and each reason")
	retry, discard, undo := operator.TicketAction{Do: outbox.ActRetry}, operator.TicketAction{Do: outbox.ActDiscard}, operator.TicketAction{Do: outbox.ActUndo}
	didNot, byHand := operator.TicketAction{Do: outbox.ActResolve}, operator.TicketAction{Do: outbox.ActSettle, Happened: true}
	for name, scene := range map[string]struct {
		first outbox.Evidence
		acts  []operator.TicketAction
		paid  bool   // by a last send
		shows string // so that the scene is about what its name says
	}{
		"retry":             {outbox.Rejected, []operator.TicketAction{retry, undo, retry}, true, "undo: dead: no such SKU"},
		"send again":        {outbox.Rejected, []operator.TicketAction{sendAgain, undo}, true, "undo refused: past_undoing"},
		"discard":           {outbox.Rejected, []operator.TicketAction{discard, undo, discard}, false, `left: "(forgotten)" "" ""`},
		"settle":            {outbox.Rejected, []operator.TicketAction{byHand, undo, byHand}, false, "undo: dead: no such SKU"},
		"it happened":       {outbox.Doubtful, []operator.TicketAction{retry, {Do: outbox.ActResolve, Happened: true}, undo}, false, "retry refused: review"},
		"it did not happen": {outbox.Doubtful, []operator.TicketAction{didNot, retry}, true, "verdict: " + RefundedConfirmed},
		"confirmed":         {outbox.Doubtful, []operator.TicketAction{sendAgain}, true, `left: "(forgotten) (send again)" "" ""`},
		"fail":              {outbox.Happened, []operator.TicketAction{{Do: outbox.ActFail}, retry, {Do: outbox.ActSettle}}, false, "retry refused: failed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			play := func(reason, reference string) []string {
				q := &quoter{testShop: refundAnswered(t, scene.first), reason: reason, reference: reference}
				for _, a := range scene.acts {
					q.act(a)
				}
				if scene.paid {
					q.send("refund", outbox.Happened, "rf_2")
				}
				q.cleanUp()
				return q.decided
			}
			plain := play("called", "")
			if !slices.Contains(plain, scene.shows) || !slices.Contains(plain, "forgotten: true") {
				t.Fatalf("want %q, and the customer forgotten:\n%s", scene.shows, strings.Join(plain, "\n"))
			}
			for _, words := range quotes {
				if diff := cmp.Diff(plain, play(words, "")); diff != "" {
					t.Errorf("with the reason %q (-plain +quoted):\n%s", words, diff)
				}
			}
			// The log closes a reference with a bracket.
			if diff := cmp.Diff(play("", "rf_1"), play("", "rf_1) (send again")); diff != "" {
				t.Errorf("with a reference (-plain +quoted):\n%s", diff)
			}
		})
	}
}
