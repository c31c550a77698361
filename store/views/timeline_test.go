package views

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// everyMoment is the timelines of stories that have each kind of row between them.
func everyMoment() []Moment {
	rows := storyOfEveryRow()
	all := rows.timeline()
	for _, o := range []shop.Order{
		{Decision: "refund"}, {Decision: "refund", Unpaid: true}, {Decision: "refund", CreditSource: "person"},
		{Decision: "inventory", CreditOK: true}, {Decision: "inventory", CreditOK: true, CreditSource: "book"},
		{Decision: "inventory", CreditOK: true, CreditSource: "person"},
	} {
		o.Amount, o.Currency, o.CustomerID = "10.00", "MXN", "CUS-7"
		decided := Story{Order: &o}
		all = append(all, decided.timeline()...)
	}
	for _, facts := range booksOfEveryRow() {
		facts.Order = book.Order{ID: "ORD-1", Currency: "MXN", Amount: money.Whole(100), Standing: book.Accepted}
		statement := book.State(facts)
		booked := Story{Money: &statement}
		all = append(all, booked.timeline()...)
	}
	return all
}

func storyOfEveryRow() Story {
	at, done := new(int64(5)), new("done")
	return Story{
		Events: []shop.Event{
			{EventID: "E-{{.Event}}", ClockUntrusted: "it is 1970"},
			{EventID: "E-2", Outcome: "already_decided"},
			{EventID: "E-3", Outcome: "already_decided", Differs: shop.JSON(`["amount","currency"]`)},
		},
		Copies:  []shop.Copies{{EventID: "E-1", Copies: 1}, {EventID: "E-2", Copies: 1200}},
		Refused: []shop.RefusedBody{{EventID: "E-1", Problem: "no amount"}},
		Tickets: []outbox.Ticket{
			{ID: 1001, Key: "Refund:A", Status: outbox.StatusDone, ClaimedSeq: 1, ClaimedAt: at, Attempts: 2, EndedSeq: 2},
			{ID: 2, Key: "b", Status: outbox.StatusDead, Detail: "rejected: 422", EndedSeq: 2},
			{ID: 3, Key: "c", Status: outbox.StatusDiscarded, EndedSeq: 2},
			{ID: 4, Key: "d", Status: outbox.StatusReview, EndedSeq: 2},
			{ID: 5, Key: "e", Status: outbox.StatusPending, EndedSeq: 2},
		},
		Attempts: []outbox.Attempt{
			{TicketID: 1, Kind: "claim", Outcome: new("interrupted"), EndedAt: at, Receipt: "re_0"},
			{TicketID: 2, Kind: "claim"},
			{TicketID: 3, Kind: "send", Address: outbox.InCode},
			{TicketID: 4, Kind: "send", Address: "https://pay.example", Outcome: done, EndedAt: at, Receipt: "re_1"},
			{TicketID: 5, Kind: "lookup", Address: "https://pay.example", Outcome: new("found"), EndedAt: at, Detail: "200", Receipt: "re_2"},
			{TicketID: 6, Kind: "send", ClaimToken: outbox.PresumedToken, Outcome: new("unknown"), EndedAt: at, Detail: "restored"},
		},
		Retired: []outbox.RetiredKey{{TicketID: 1, WireKey: "centro_refund_A"}},
		Till: []till.Entry{
			{Kind: till.Sale, Till: "1", Who: "ana", Total: money.Whole(9), Currency: "MXN", Payments: []till.Paid{{Way: "cash", Amount: money.Whole(4)}, {Way: "card", Amount: money.Whole(5)}}},
			{Kind: till.Return, Till: "2", Total: money.Whole(9), Currency: "MXN"},
		},
		Effects: []outbox.EffectRow{
			{EffectType: outbox.LedgerInventory, EffectKey: "moved"}, {EffectType: outbox.LedgerInventory, EffectKey: "simulated"},
			{EffectType: "Mail", EffectKey: "own"}, {EffectType: outbox.LedgerRefund, EffectKey: "Refund:A"},
		},
		Ledger: []outbox.LedgerRow{
			{EffectKey: "a", How: shop.ByShop}, {EffectKey: "b", How: "local"}, {EffectKey: "moved", How: "local"},
			{EffectKey: "c", How: "remote"}, {EffectKey: "d", How: "by hand"}, {EffectKey: "e", How: outbox.Unkept},
			{EffectKey: "f", How: "remote"},
		},
		Runs:      []runs.Run{{Key: "f"}},
		Moved:     map[string]bool{"moved": true},
		Simulated: map[string]bool{"simulated": true},
		Acts:      []outbox.OperatorAction{{Action: "Retry", Who: "ana", Detail: "customer called"}},
		Pruned:    &shop.Pruned{ReceiptSHA256: "0a"},
	}
}

func booksOfEveryRow() (all []book.Facts) {
	movements := []book.Movement{
		{Kind: book.Sum, Teller: book.Shop, OwnID: book.AllBack},
		{Kind: book.Sum, Teller: book.Shop, Amount: "5.00"},
		{Kind: book.Payment, Teller: book.Shop},
		{Kind: book.Payment, Teller: book.Shop, OwnID: book.DepositID, Amount: "5.00"},
		{Kind: book.Payment, Teller: book.Gateway, State: book.Done, GatewayID: "pi_1", Amount: "5.00", Currency: "USD"},
		{Kind: book.Chargeback, Teller: book.Gateway, State: book.Pending},
		{Kind: book.Refunded, Teller: book.Shop, State: book.Reported, OwnID: "7", Amount: "5.00"},
		{Kind: book.Refunded, Teller: book.Person, State: book.Failed, OwnID: "act", Amount: "5.00"},
	}
	for _, way := range []book.Way{book.ByGateway, book.ByCash, book.ByCard, book.ByTransfer, book.ByDebt, book.Simulated} {
		movements = append(movements, book.Movement{Kind: book.Refunded, Teller: book.Person, State: book.Done, Way: way, Amount: "5.00"})
	}
	for _, m := range movements {
		m.Seq = 1
		all = append(all, book.Facts{Movements: []book.Movement{m}})
	}
	copied := []book.Movement{
		{Seq: 1, Kind: book.Refunded, Teller: book.Gateway, Source: "stripe", Way: book.ByGateway, State: book.Done, GatewayID: "re_1", Amount: "5.00"},
		{Seq: 2, Kind: book.Refunded, Teller: book.Shop, Source: "web", Way: book.ByGateway, State: book.Reported, OwnID: "7", Amount: "5.00"},
	}
	all = append(all, book.Facts{Movements: copied})
	for _, says := range []book.Says{book.NewTotal, book.Cancelled, book.Released, book.Reinstated, book.PaidUp, book.ToCollect, book.Collected,
		book.Added, book.Listed, book.Pays, book.NotPays, book.NotInstead, book.Struck, book.Parted, book.Joined, book.Seen, book.Withdrawn,
		book.Acted, book.Held, book.Ask, book.Shared, book.Closed, book.Edited, book.OnHold, book.OffHold, book.ToRecord, book.Out} {
		r := book.Remark{Seq: 1, Says: says, Return: "refund:A", Word: "word", Names: []string{"1 A", "2 B"}, Amount: money.Whole(5)}
		all = append(all, book.Facts{Remarks: []book.Remark{r}})
	}
	return append(all, book.Facts{Remarks: []book.Remark{{Seq: 1, Says: book.Held, Word: string(book.Token)}}})
}

// Commands and the API have released these texts, so a new wording for a page must not reach them.
func TestTimelineKeepsItsTexts(t *testing.T) {
	var got strings.Builder
	for _, m := range everyMoment() {
		fmt.Fprintf(&got, "%s | %s | %s %q %q\n", m.Kind, m.Text, m.Phrase, fmt.Sprintf("%v", m.Names), m.Detail)
	}
	want, err := os.ReadFile("testdata/timeline.txt")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got.String()); diff != "" {
		t.Error(diff)
	}
}

// The catalogue has nothing that no timeline says.
func TestTimelineHasNoDeadWords(t *testing.T) {
	unsaid, err := translate.Texts(words, "en")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range everyMoment() {
		delete(unsaid, m.Phrase)
		for i := 0; i < len(m.Names); i += 2 {
			delete(unsaid, fmt.Sprint(m.Names[i], ".", m.Names[i+1]))
		}
	}
	for id := range unsaid {
		t.Errorf("no moment says %q", id)
	}
}
