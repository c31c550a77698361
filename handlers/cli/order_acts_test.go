package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/schema/book"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// soldOrder is a file with the accepted order O of 1,000, and a way to change it.
func soldOrder(t *testing.T) (path string, update func(func(*outbox.Tx) error)) {
	t.Helper()
	path = storetest.Path(t)
	update = func(change func(*outbox.Tx) error) {
		t.Helper()
		db, err := store.Open(t.Context(), path, db.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		if err := db.Update(t.Context(), change); err != nil {
			t.Fatal(err)
		}
	}
	update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: "E", OrderID: "O", Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "O", EventID: "E", CustomerID: "C", Amount: "1000.00", Currency: "MXN", CreditOK: true, Decision: "inventory",
				LineItems: shop.JSON(`[{"sku":"MUG","quantity":5}]`)},
			Tickets: []outbox.NewTicket{{AggregateID: "O", EffectType: outbox.TicketInventorySync, Payload: `{"sku":"MUG","quantity":5}`, Key: "inventory:O:MUG"}}})
		return err
	})
	return path, update
}

func TestActsOnMoney(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	path, _ := soldOrder(t)
	run, b := commandsOn(t, path), newBench()
	statement := func() book.Statement {
		return decode[book.Statement](t, b.must(t, "order", "money", "O", "--json", "--db", path))
	}
	run(1, "there is no order", "order", "money", "P")
	run(0, "no money moves", "order", "refund", "O", "300", "--id", "R-1", "--yes")
	run(0, "return entered by", "order", "show", "O")
	run(1, "put the articles back by hand", "order", "refund", "O", "1", "--id", "R-2", "--article", "MUG=1", "--restock")
	run(2, "--id", "order", "paid-back", "O", "R-1", "--way", "cash")
	run(2, "cash, transfer or gateway", "order", "paid-back", "O", "R-1", "--way", "cheque", "--id", "a")
	run(1, "add --yes", "order", "paid-back", "O", "R-1", "--way", "cash", "--id", "a")
	if m := statement(); !m.GivenBack.IsZero() {
		t.Errorf("a preview gave back %s", m.GivenBack)
	}
	run(0, "done: 300.00 MXN counts as paid back", "order", "paid-back", "O", "R-1", "--way", "cash", "--id", "a", "--yes")
	run(0, "known already", "order", "paid-back", "O", "R-1", "--way", "cash", "--id", "a", "--yes")
	run(0, "by transfer", "order", "refund", "O", "20", "--id", "R-3", "--way", "transfer", "--reference", "T-9", "--yes")
	run(0, "50.00 MXN counts as given back", "order", "note-refund", "O", "50", "--way", "cash", "--id", "b", "--yes")
	run(0, "T-9", "order", "show", "O")
	run(0, "20.00   transfer  done", "order", "money", "O")
	noted := statement().Refunds[2]
	run(0, "50.00 MXN no longer counts", "order", "strike", "O", fmt.Sprint(noted.ID), "--id", "c", "--yes")
	run(0, "200.00 MXN is given back", "order", "cancel", "O", "--article", "MUG=1", "--amount", "200", "--id", "d", "--yes")
	run(0, "480.00 MXN is given back", "order", "cancel", "O", "--id", "e", "--yes")
	if m := statement(); m.GivenBack.String() != "320.00" || m.Owed.String() != "680.00" || !m.Cancelled {
		t.Errorf("given back %s, owed %s, cancelled %t", m.GivenBack, m.Owed, m.Cancelled)
	}
}

func TestThePrintedCommandAnswersTheQuestion(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	path, update := soldOrder(t)
	run, b := commandsOn(t, path), newBench()
	run(0, "noted", "order", "refund", "O", "300", "--id", "R-1", "--yes")
	update(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("O", "pay", book.Report{Movements: []book.Movement{{Kind: book.Refunded, Teller: book.Gateway, State: book.Done, Amount: "100", GatewayID: "re_1"}}})
	})
	run(0, "question: a refund of 100.00 MXN", "order", "show", "O")
	var yes []string
	for line := range strings.Lines(b.must(t, "order", "money", "O", "--db", path)) {
		if words := strings.Fields(strings.ReplaceAll(line, "'", "")); len(words) > 0 && words[len(words)-1] == "yes" {
			yes = append(words[1:], "--yes")
		}
	}
	if yes == nil {
		t.Fatal("no command says yes")
	}
	if db.IsURL(path) {
		yes = append(yes, "--db", path)
	}
	if said := b.must(t, yes...); !strings.Contains(said, "100.00 MXN counts as ours") {
		t.Errorf("it says %s", said)
	}
	run(0, "200.00 MXN is sent", "order", "send-rest", "O", "R-1", "--id", "rest", "--yes")
}

// printed returns the arguments of each printed command that has a word, ready to be run on a file.
func printed(output, word, path string) (all [][]string) {
	for line := range strings.Lines(output) {
		words := strings.Fields(strings.ReplaceAll(line, "'", ""))
		if !strings.HasPrefix(line, "  comanda ") || !slices.Contains(words, word) {
			continue
		}
		if db.IsURL(path) {
			words = append(words, "--db", path)
		}
		all = append(all, append(words[1:], "--yes"))
	}
	return all
}

func TestCopiesAndReportsHaveTheirOwnCommands(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	path, update := soldOrder(t)
	run, b := commandsOn(t, path), newBench()
	run(0, "noted", "order", "refund", "O", "300", "--id", "R-1", "--yes")
	update(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("O", "shop", book.Report{Movements: []book.Movement{
			{Teller: book.Gateway, State: book.Done, Amount: "100", GatewayID: "re_1"},
			{Teller: book.Shop, Amount: "100", OwnID: "7"},
			{Teller: book.Shop, Amount: "40", OwnID: "8"}}})
	})
	run(0, "(7). Is that refund", "order", "show", "O")
	run(1, "copy: The shop recorded 100.00 MXN", "order", "refund", "O", "5", "--id", "R-2")
	money := b.must(t, "order", "money", "O", "--db", path)
	yes, no, separate := printed(money, "yes", path), printed(money, "no", path), printed(money, "separate", path)
	if len(yes) != 3 || len(no) != 1 || len(separate) != 1 {
		t.Fatal(money)
	}
	if said := b.must(t, yes[1]...); !strings.Contains(said, "40.00 MXN counts as ours") {
		t.Errorf("the second yes says %s", said)
	}
	b.must(t, separate[0]...)
	if m := decode[book.Statement](t, b.must(t, "order", "money", "O", "--json", "--db", path)); m.GivenBack.String() != "240.00" {
		t.Errorf("%s are given back", m.GivenBack)
	}
}
