package inbox

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/schema/book"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/views"
)

// mugs are the members of an order with so many mugs at 100.
func mugs(n int) string {
	return fmt.Sprintf(`"total": "%d00.00", "line_items": [{"id": 1, "product_id": 5, "sku": "MUG", "name": "Mug", "quantity": %[1]d,
		"subtotal": "%[1]d00.00", "subtotal_tax": "0", "total": "%[1]d00.00", "total_tax": "0"}]`, n)
}

// version is the message of the order's next change, which is not delivered yet.
func (w *wooShop) version(members string) string {
	w.t.Helper()
	w.at = w.at.Add(time.Minute)
	w.order["date_modified_gmt"] = w.now()
	var changed map[string]any
	if err := json.Unmarshal([]byte("{"+members+"}"), &changed); err != nil {
		w.t.Fatal(err)
	}
	maps.Copy(w.order, changed)
	body, _ := json.Marshal(w.order)
	return string(body)
}

// reads compares what is left of the articles, how the order stands at its shop, and all that waits for a person.
func (w *wooShop) reads(want string) {
	w.t.Helper()
	if got := w.standing(); got != want {
		w.t.Errorf("got  %s\nwant %s\n%s", got, want, w.outcome())
	}
}

func (w *wooShop) standing() string {
	s := w.statement()
	all := []string{w.articles()}
	switch {
	case s.Trashed:
		all = append(all, "trashed")
	case s.Cancelled:
		all = append(all, "cancelled")
	case s.OnHold:
		all = append(all, "on hold")
	}
	for _, q := range s.Questions {
		all = append(all, fmt.Sprint(q.Topic, " ", q.Amount, "?"))
	}
	if w.count(`SELECT count(*) FROM events WHERE differs <> '[]' AND settled_seq IS NULL`) > 0 {
		all = append(all, "differs?")
	}
	return strings.Join(all, "; ")
}

var oneMug = shop.PartLine{SKU: "MUG", Quantity: "1"}

func TestAnEditAsksOnlyAboutItsMoney(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(mugs(3))
	w.change(mugs(2))
	w.reads("MUG 2; cheaper 100.00?")
	w.update(func(tx *outbox.Tx) error {
		back, err := shop.In(tx).GivenBackOf("shop/1")
		if a := back.Articles[0]; a.Quantity != "2" || a.Total != "200.00" {
			t.Errorf("a return is offered %+v", a)
		}
		return err
	})
	w.giveBack("100")
	w.reads("MUG 2")
	w.change(`"line_items": [{"id": 2, "product_id": 6, "sku": "CUP", "quantity": 4}]`)
	w.reads("MUG 0, CUP 4")
	w.change(`"total": "350.00"`)
	w.reads("MUG 0, CUP 4; dearer 50.00?")
	if decided := w.value(`SELECT amount || ' ' || line_items FROM orders`).(string); !strings.HasPrefix(decided, `300.00 [{"sku":"MUG","quantity":3`) {
		t.Errorf("the decision is now %s", decided)
	}
	w.change(`"currency": "USD"`)
	w.reads("MUG 0, CUP 4; dearer 50.00?; differs?")
}

func TestAnUnpaidOrderMovesOnWithoutAQuestion(t *testing.T) {
	onCredit := func(c *source.Config) { c.With, c.Unknown = map[string]string{"unpaid": "cheque"}, UnknownAccept }
	for _, way := range []string{"cod", "cheque"} {
		unpaid := `"payment_method": "` + way + `", "transaction_id": "", "date_paid_gmt": null, `
		w := newWooShop(t, "woocommerce", onCredit)
		w.change(unpaid + mugs(3))
		w.change(mugs(2))
		w.reads("MUG 2")
		w.change(`"status": "cancelled"`)
		w.reads("MUG 2; cancelled")

		w = newWooShop(t, "woocommerce", onCredit) // staff may only have tidied up, and the customer still has to pay
		w.change(unpaid + mugs(3))
		w.change(`"status": "trash"`)
		w.reads("MUG 3; trashed; stopped 0.00?")
	}
	w := newWooShop(t, "woocommerce", onCredit)
	w.change(`"payment_method": "cheque", "transaction_id": "", "date_paid_gmt": null, ` + mugs(3))
	w.change(mugs(2))
	w.change(mugs(3))
	w.reads("MUG 3; dearer 100.00?") // a debt does not rise again
}

func TestAnEditAfterAReturn(t *testing.T) {
	w := newWooShop(t, "woocommerce") // the shop knows nothing of the return, and staff take that mug out
	w.change(mugs(3))
	w.giveBack("100", oneMug)
	w.change(mugs(2))
	w.reads("MUG 2")
	if a := w.statement().Articles[0]; !a.Removed.IsZero() {
		t.Errorf("the mug has come back twice: %+v", a)
	}
	w.change(mugs(1))
	w.reads("MUG 1; cheaper 100.00?")

	w = newWooShop(t, "woocommerce") // the shop has the return, so the edit is a further mug
	w.change(mugs(3))
	w.answer = `[{"id": 9, "refunded_payment": true, "line_items": [{"sku": "MUG", "quantity": -1}]}]`
	w.change(`"refunds": [{"id": 9, "total": "-100.00"}]`)
	w.change(mugs(2))
	w.reads("MUG 1; cheaper 100.00?")
	w.change(`"total": "0.00", "line_items": []`)
	if a := w.statement().Articles[0]; a.Back.String() != "1" || a.Removed.String() != "2" || !a.Left.IsZero() {
		t.Errorf("without its line the article is %+v", a)
	}

	w = newWooShop(t, "woocommerce") // and so is a return after the edit
	w.change(mugs(3))
	w.change(mugs(2))
	w.giveBack("200", oneMug)
	w.reads("MUG 1")
}

func TestARefundedOrderComesOutOfTheTrash(t *testing.T) {
	for status, staysCancelled := range map[string]bool{"trash": false, "cancelled": true} {
		w := newWooShop(t, "woocommerce")
		w.change(mugs(3))
		w.change(`"status": "` + status + `"`)
		w.change(`"status": "refunded", "refunds": [{"id": 9, "total": "-300.00"}]`)
		if w.statement().Cancelled != staysCancelled {
			t.Errorf("refunded after the status %s, it is: %s", status, w.standing())
		}
	}
}

func TestNetLinesCountARefundOnce(t *testing.T) {
	w := &wooShop{rig: newRig(t, shopSource(t, func(c *source.Config) {
		c.Map = `{ order_id: 1, customer_id: null, amount: "300.00", currency: "MXN", line_items_net: true, line_items: [{ sku: "MUG", quantity: .mugs }],
			refunds: [ .refunds[]? | { id: ., is: "done", amount: "100.00", line_items: [{ sku: "MUG", quantity: "1" }] } ] }`
	}))}
	for _, step := range [][2]string{{`{"mugs":3}`, "MUG 3"}, {`{"mugs":2,"refunds":[1]}`, "MUG 2"}, {`{"mugs":4,"refunds":[1]}`, "MUG 4"}, {`{"mugs":1,"refunds":[1]}`, "MUG 1"}} {
		w.deliver(step[0])
		w.reads(step[1])
	}
}

// everyOrderOf calls try with each permutation of some messages.
func everyOrderOf(done, rest []string, try func([]string)) {
	if len(rest) == 0 {
		try(done)
	}
	for i := range rest {
		others := append(append([]string{}, rest[:i]...), rest[i+1:]...)
		everyOrderOf(append(done[:len(done):len(done)], rest[i]), others, try)
	}
}

func TestVersionsInAnyOrder(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	const goesOn = `"status": "processing"`
	for name, c := range map[string]struct {
		changes []string
		want    string
	}{
		"two edits":             {[]string{mugs(2), mugs(1)}, "MUG 1; cheaper 200.00?"},
		"an edit is undone":     {[]string{mugs(2), mugs(3)}, "MUG 3"},
		"out of the trash":      {[]string{`"status": "trash"`, goesOn}, "MUG 3"},
		"into the trash":        {[]string{`"status": "on-hold"`, `"status": "trash"`}, "MUG 3; trashed; stopped 300.00?"},
		"from trash to hold":    {[]string{`"status": "trash"`, `"status": "on-hold"`}, "MUG 3; on hold"},
		"edited during a hold":  {[]string{`"status": "pending"`, mugs(2), goesOn}, "MUG 2; cheaper 100.00?"},
		"cancelled twice":       {[]string{`"status": "cancelled"`, goesOn, `"status": "cancelled"`}, "MUG 3; cancelled; stopped 300.00?"},
		"cancelled and trashed": {[]string{`"status": "cancelled"`, `"status": "trash"`}, "MUG 3; cancelled; stopped 300.00?"},
	} {
		t.Run(name, func(t *testing.T) {
			shop := newWooShop(t, "woocommerce")
			first := shop.version(mugs(3))
			var later []string
			for _, members := range c.changes {
				later = append(later, shop.version(members))
			}
			everyOrderOf(nil, later, func(bodies []string) {
				w := newWooShop(t, "woocommerce")
				w.deliver(first)
				for _, body := range bodies {
					w.deliver(body)
				}
				w.reads(c.want)
			})
		})
	}
}

func TestTheListDatesAVersionThatChangesNothing(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(mugs(3))
	edited, undone := w.version(mugs(2)), w.version(mugs(3))
	shop := w.inbox.sources["shop"]
	if _, err := w.inbox.keepPulled(t.Context(), shop, turn{start: time.Now(), from: time.Now().UnixMilli()}, []byte(undone), nil); err != nil {
		t.Fatal(err)
	}
	w.settle()
	w.deliver(edited)
	w.reads("MUG 3")
}

func TestAHoldThatOvertakesThePayment(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	paid, held := w.version(mugs(3)), w.version(`"status": "on-hold"`)
	w.deliver(held)
	w.wants("skipped shop/1 not paid: on-hold | ")
	w.deliver(paid)
	w.settle()
	w.reads("MUG 3; on hold")

	w = newWooShop(t, "woocommerce") // a bank transfer begins on hold
	awaited, paid := w.version(`"status": "on-hold", "date_paid_gmt": null`), w.version(`"status": "processing", "date_paid_gmt": "`+w.now()+`"`)
	w.deliver(awaited)
	w.deliver(paid)
	w.settle()
	w.wants("skipped shop/1 not paid: on-hold; decided shop/1 | inventory:shop/1:A")
	w.reads("A 2")
}

func TestAHoldCollectsNothing(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(`"payment_method": "other", "transaction_id": "", "date_paid_gmt": null`)
	w.change(`"status": "on-hold"`)
	if s := w.statement(); !s.OnHold || !s.Paid.IsZero() {
		t.Errorf("on hold %v, paid %s", s.OnHold, s.Paid)
	}
}

func TestAnotherSKUAtTheShopIsNoEdit(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(mugs(3))
	w.answer = `[{"id": 9, "refunded_payment": true, "line_items": [{"sku": "MUG-2", "quantity": -1}]}]`
	w.change(strings.Replace(mugs(3), "MUG", "MUG-2", 1) + `, "refunds": [{"id": 9, "total": "-100.00"}]`)
	w.reads("MUG 2")
}

// twoLines are the members of an order of a mug for 100 and two cups for 200. Each gets the JSON that names its product.
func twoLines(mug, cup string) string {
	return `"total": "300.00", "line_items": [{"id": 1, "quantity": 1, ` + mug + `}, {"id": 2, "quantity": 2, ` + cup + `}]`
}

const (
	aMug           = `"product_id": 5, "sku": "MUG"`
	aCup           = `"product_id": 6, "sku": "CUP"`
	deletedProduct = `"product_id": 0, "variation_id": 0, "sku": null`
)

func TestDeletedProductsStayApart(t *testing.T) {
	const refundOfCup = `[{"id": 9, "refunded_payment": true, "line_items": [{"id": 50, ` + deletedProduct + `, "quantity": -1,
		"meta_data": [{"key": "_refunded_item_id", "value": "2"}]}]}]`
	for first, want := range map[string]string{
		twoLines(aMug, aCup):                     "MUG 1, CUP 1",
		twoLines(deletedProduct, aCup):           "line-1 1, CUP 1",
		twoLines(deletedProduct, deletedProduct): "line-1 1, line-2 1",
		twoLines(`"product_id": 5, "variation_id": 7`, `"product_id": 5, "variation_id": 8`): "variation-7 1, variation-8 1",
	} {
		w := newWooShop(t, "woocommerce")
		w.change(first)
		sold := w.value(`SELECT CAST(sale AS TEXT) FROM sales`)
		w.change(twoLines(deletedProduct, deletedProduct))
		if now := w.value(`SELECT CAST(sale AS TEXT) FROM sales`); now != sold {
			t.Errorf("the deletion has changed\n%s to\n%s", sold, now)
		}
		w.answer = refundOfCup
		w.change(`"refunds": [{"id": 9, "total": "-100.00"}]`)
		w.reads(want)
	}

	twice := newWooShop(t, "woocommerce") // one article stands in both lines
	twice.change(twoLines(aMug+`, "name": "Mug"`, aMug+`, "name": "Mug"`))
	twice.change(twoLines(deletedProduct+`, "name": "Mug"`, deletedProduct+`, "name": "Mug"`))
	twice.reads("MUG 3")

	w := newWooShop(t, "woocommerce") // two variations go, and their product stays
	w.change(twoLines(`"product_id": 5, "variation_id": 7`, `"product_id": 5, "variation_id": 8`))
	w.change(twoLines(`"product_id": 5, "variation_id": 0`, `"product_id": 5, "variation_id": 0`))
	w.reads("variation-7 1, variation-8 2")
	w.change(twoLines(aCup, `"product_id": 5, "variation_id": 0`)) // but another product in a line is an edit
	w.reads("variation-7 0, variation-8 2, CUP 1")
}

func TestARefundedLineThatIsRemovedOwesNothing(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(twoLines(aMug, aCup))
	w.answer = `[{"id": 9, "refunded_payment": true, "line_items": [{"sku": "MUG", "quantity": -1}]}]`
	w.change(`"refunds": [{"id": 9, "total": "-100.00"}]`)
	w.change(`"total": "200.00", "line_items": [{"id": 2, "quantity": 2, ` + aCup + `}]`)
	w.reads("MUG 0, CUP 2")

	w = newWooShop(t, "woocommerce") // one of two refunded mugs is still listed, so the customer keeps none
	w.change(mugs(3))
	w.answer = `[{"id": 9, "refunded_payment": true, "line_items": [{"sku": "MUG", "quantity": -2}]}]`
	w.change(`"refunds": [{"id": 9, "total": "-200.00"}]`)
	w.change(mugs(1))
	w.reads("MUG 0; cheaper 100.00?")
}

// list has the shop's list show an item.
func (w *wooShop) list(item string) finding {
	w.t.Helper()
	is, err := w.inbox.keepPulled(w.t.Context(), w.inbox.sources["shop"], turn{start: time.Now(), from: time.Now().UnixMilli()}, []byte(item), nil)
	if err != nil {
		w.t.Fatal(err)
	}
	return is
}

func TestTheListHasTheLastWordOnOneSecond(t *testing.T) {
	for _, older := range []string{`"status": "trash"`, `"status": "cancelled"`, `"status": "on-hold"`, mugs(5)} {
		w := newWooShop(t, "woocommerce")
		w.change(mugs(3))
		late := w.version(older)
		w.at = w.at.Add(-time.Minute)
		standing := w.version(`"status": "processing", ` + mugs(3))
		w.list(standing)
		w.settle()
		w.deliver(late)
		w.list(standing)
		w.settle()
		w.reads("MUG 3")
		if w.list(standing) != nothingNew {
			t.Errorf("after %s the list's order is news for ever", older)
		}
	}

	w := newWooShop(t, "woocommerce") // the list was read just before the cancellation, which is settled first
	w.change(mugs(3))
	listed := w.version(`"customer_note": "ring twice"`)
	w.at = w.at.Add(-time.Minute)
	w.list(listed)
	w.change(`"status": "cancelled"`)
	w.reads("MUG 3; cancelled; stopped 300.00?")

	reopened := w.version(`"status": "processing"`) // and a reopening of one second with the next cancellation comes last
	w.at = w.at.Add(-time.Minute)
	cancelled := w.version(`"status": "cancelled"`)
	w.list(cancelled)
	w.settle()
	w.deliver(reopened)
	w.list(cancelled)
	w.settle()
	w.reads("MUG 3; cancelled; stopped 300.00?")
}

func TestARaisedOrderWithCashOnDeliveryIsSoldForMore(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	hasTotals := func(want string) {
		t.Helper()
		w.update(func(tx *outbox.Tx) error {
			all, err := views.In(tx).Totals(0, time.Now().Add(day).UnixMilli())
			if err != nil {
				return err
			}
			total := all.ByCurrency[0]
			if got := fmt.Sprint(total.Sold.N, " sold for ", total.Sold.Amount, ", net ", total.Net); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			return nil
		})
	}
	w.change(onDelivery + ", " + mugs(3))
	w.change(mugs(4))
	w.change(w.completed())
	hasTotals("1 sold for 400.00, net 400.00")
	w.change(`"status": "cancelled"`)
	hasTotals("1 sold for 300.00, net 0.00")
	w.change(`"refunds": [{"id": 9, "total": "-400.00"}]`)
	hasTotals("1 sold for 400.00, net 0.00")
}

func TestAnotherMappingIsNoEdit(t *testing.T) {
	mappedBy := func(fields string) *Source {
		return shopSource(t, func(c *source.Config) {
			c.Map, c.Unknown = `{ order_id: 1, customer_id: null, currency: "MXN", `+fields+` }`, UnknownAccept
		})
	}
	const before = `amount: .net, unpaid: true, line_items: [{ sku: "old", quantity: .n }]`
	const after = `amount: .gross, unpaid: (.paid | not), line_items: [{ sku: "new", quantity: .n }]`
	w := &wooShop{rig: newRig(t, mappedBy(before))}
	w.deliver(`{"net":"300.00","gross":"348.00","n":3,"paid":true}`)
	w.restart(mappedBy(after))
	w.deliver(`{"net":"300.00","gross":"348.00","n":3,"paid":true,"again":1}`)
	w.wants("decided shop/1; known shop/1 | inventory:shop/1:old")
	w.reads("old 3")
	if s := w.statement(); s.Owes.String() != "300.00" || len(s.Facts().Remarks) > 0 {
		t.Errorf("it owes %s, with %+v", s.Owes, s.Facts().Remarks)
	}
	w.deliver(`{"net":"300.00","gross":"348.00","n":2,"paid":true}`)
	w.reads("old 2")

	// Without the earlier message, only the mapping can say what it read before.
	for now, want := range map[string]string{
		`amount: .gross, line_items: [{ sku: "new", quantity: .n }]`:                                    "old 0, new 3; dearer 48.00?",
		`amount: .gross, former_amount: .net, line_items: [{ sku: "new", alias: "old", quantity: .n }]`: "old 3",
	} {
		w = &wooShop{rig: newRig(t, mappedBy(`amount: .net, line_items: [{ sku: "old", quantity: .n }]`))}
		w.deliver(`{"net":"300.00","gross":"348.00","n":3}`)
		w.update(func(tx *outbox.Tx) error { return retain.In(tx).DropBody(1) })
		w.restart(mappedBy(now))
		w.deliver(`{"net":"300.00","gross":"348.00","n":3,"again":1}`)
		w.reads(want)
	}
}

func TestOthersHearOfTwoRefundsOnlyOnceTheyAreTwo(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(mugs(2))
	w.giveBack("100", oneMug)
	w.answer = `[{"id": 9, "refunded_payment": true, "line_items": [{"sku": "MUG", "quantity": -1}]}]`
	w.change(`"refunds": [{"id": 9, "total": "-100.00"}]`)
	told := func(s book.Statement) string {
		return fmt.Sprint(s.Back(), " back, ", s.Wanted()[0].Left, " to send", s.Ended())
	}
	s := w.statement()
	if got := told(s); got != "100.00 back, 1 to send" {
		t.Errorf("while it is open: %s", got)
	}
	w.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "shop/1", ID: "a", Do: book.ActNo, Question: s.Questions[0].ID, Who: "ana"})
		return err
	})
	if got := told(w.statement()); got != "200.00 back, 0 to sendrefunded" {
		t.Errorf("after a No: %s", got)
	}
}

func TestAHoldDoesNotDecideAnOrderFromBeforeTheGoLive(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	lastWeek := w.at.Add(-7 * day).Format("2006-01-02T15:04:05")
	w.change(fmt.Sprintf(`"status": "on-hold", "date_created_gmt": %q, "date_paid_gmt": %[1]q`, lastWeek))
	w.change(`"status": "completed"`)
	w.wants("skipped not paid: on-hold; held shop/1 before go-live | ")
}

func TestAnEndTellsOfTheEditBeforeIt(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(mugs(3))
	edited := w.version(mugs(4))
	w.version(mugs(2))
	w.change(`"status": "trash"`)
	w.deliver(edited)
	if w.articles() != "MUG 2" {
		t.Errorf("in the trash it has %s", w.articles())
	}
	w.change(`"status": "processing", ` + mugs(3))
	w.reads("MUG 3")
}

func TestTheLastRefundMayNameANewSKU(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(mugs(3))
	w.answer = `[{"id": 9, "refunded_payment": true, "line_items": [{"sku": "MUG-2", "quantity": -3}]}]`
	w.change(strings.Replace(mugs(3), "MUG", "MUG-2", 1) + `, "status": "refunded", "refunds": [{"id": 9, "total": "-300.00"}]`)
	if w.articles() != "MUG 0" {
		t.Errorf("it has %s", w.articles())
	}
}

func TestTheTrashTellsOfTheCancellationBeforeIt(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(mugs(3))
	w.change(`"status": "trash", "meta_data": [{"key": "_wp_trash_meta_status", "value": "wc-cancelled"}]`)
	w.reads("MUG 3; cancelled; stopped 300.00?")
	if !w.statement().ShopsStock().None {
		t.Error("its pieces are still out")
	}
}

func TestAReopeningThatComesAfterTheNextCancellation(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(`"status": "cancelled"`)
	reopened := w.version(`"status": "processing"`)
	w.change(`"status": "cancelled"`)
	w.deliver(reopened)
	if state := w.value(`SELECT state FROM sales`); state != shop.SaleGone {
		t.Errorf("it is %v", state)
	}
}

func TestTheListFindsAnUndecidedOrderThatIsReopened(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	shop := w.inbox.sources["shop"]
	shop.Signature, shop.TokenFile = "", "x" // it has no webhook
	paid, cancelled, reopened := w.version(mugs(3)), w.version(`"status": "cancelled"`), w.version(`"status": "processing"`)
	for _, message := range []string{cancelled, paid, reopened} {
		if _, err := w.inbox.keepPulled(t.Context(), shop, turn{start: time.Now(), from: time.Now().UnixMilli()}, []byte(message), nil); err != nil {
			t.Fatal(err)
		}
		w.settle()
	}
	if got := w.value(`SELECT state || ': ' || cause FROM sales`); !shop.ByList() || got != "held: "+CauseCameBack {
		t.Errorf("it is %v; by list: %v", got, shop.ByList())
	}
}
