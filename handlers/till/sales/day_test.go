package sales

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"comanda/handlers/shop/report"
	"comanda/handlers/shop/triage"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// tally has sums by their names.
type tally map[string]money.Amount

func (t tally) add(name string, amount money.Amount) { t[name] = t[name].Add(amount) }

// tillDays books acts by chance at two tills, and adds their receipts up as reports.md says.
type tillDays struct {
	*testShop
	dice            *rand.Rand
	days            map[string]tally // by date
	drawers         tally            // the cash that each open till should hold
	shifts          map[string]int64 // each till's open drawer
	sales, payments []till.Entry
}

// Each total of Day agrees with the receipts, its table, the drawers and the customer's balance.
func TestDayAddsUp(t *testing.T) {
	testrun.Slow(t, "many acts")
	t.Parallel()
	var seed uint64
	for _, cashStep := range []till.Typed{"0", "0.50", "10"} {
		for _, mode := range []string{shop.ModeAccount, shop.ModeOrder} {
			for _, costsWithTax := range []bool{false, true} {
				seed++
				dice := rand.New(rand.NewPCG(seed, 0))
				t.Run(fmt.Sprint("seed ", seed, " step ", cashStep, " ", mode, " ", costsWithTax), func(t *testing.T) {
					d := &tillDays{testShop: newShop(t), dice: dice, days: map[string]tally{}, drawers: tally{}, shifts: map[string]int64{}}
					d.update(func(tx *outbox.Tx) error {
						return errors.Join(journal.In(tx).SetCashStep(cashStep, "test"), journal.In(tx).SetCostsWithTax(costsWithTax, "test"),
							shop.In(tx).SetCustomerMode("lupe", mode, "test"))
					})
					acts := []func(){d.sellSome, d.sellSome, d.sellSome, d.returnOne, d.returnOne, d.payDebt, d.payDebt, d.takePaymentBack, d.moveCash, d.closeDrawer}
					for range 120 {
						d.now.Add(dice.Int64N(3 * time.Hour.Milliseconds()))
						oneOf(dice, acts...)()
					}
					d.checkDays()
					d.sum()
					d.update(func(tx *outbox.Tx) error { return journal.Recount(journal.In(tx)) })
					d.checkDays()
				})
			}
		}
	}
}

func oneOf[T any](dice *rand.Rand, all ...T) T { return all[dice.IntN(len(all))] }

func (d *tillDays) atSomeTill() till.Request {
	r := d.request()
	r.Till = oneOf(d.dice, "1", "2")
	return r
}

func (d *tillDays) dayOf(e till.Entry) tally {
	date := time.UnixMilli(e.At).In(d.zone).Format(time.DateOnly)
	if d.days[date] == nil {
		d.days[date] = tally{}
	}
	return d.days[date]
}

// note adds a receipt to a column of its day, and its cash to its drawer.
func (d *tillDays) note(e till.Entry, column string) {
	d.dayOf(e).add(column, e.Total)
	for _, p := range e.Payments {
		d.dayOf(e).add(column+" "+string(p.Way), p.Amount)
	}
	cash := e.By(till.Cash)
	if e.Kind.PaysOut() {
		cash = cash.Neg()
	}
	d.drawers.add(e.Till, cash)
	d.shifts[e.Till] = e.Drawer
}

// book reports false for an act that the till refuses.
func (d *tillDays) book(act func(*journal.Tx) (journal.Outcome, error)) (till.Entry, bool) {
	var out journal.Outcome
	err := d.db.Update(d.Context(), func(tx *outbox.Tx) (err error) { out, err = act(journal.In(tx)); return err })
	if _, isRefused := errors.AsType[*till.Refusal](err); isRefused {
		return till.Entry{}, false
	}
	d.check(err)
	return out.Entry, true
}

func (d *tillDays) sellSome() {
	cart := till.Cart{Request: d.atSomeTill(), CustomerID: "lupe"}
	cart.Lines = []till.CartLine{{SKU: "A", Quantity: oneOf[till.Typed](d.dice, "1", "2", "7"), Discount: oneOf[till.Typed](d.dice, "", "7%")}}
	if d.dice.IntN(3) == 0 {
		cart.Payments = []till.Offer{{Way: oneOf(d.dice, till.Cash, till.Card), Amount: "5"}}
	}
	cart.Payments = append(cart.Payments, till.Offer{Way: oneOf(d.dice, till.Cash, till.Card, till.Transfer, till.Account, till.Account)})
	out, err := (&triage.Director{DB: d.db}).Sell(d.Context(), cart, "")
	d.check(err)
	d.sales = append(d.sales, out.Entry)
	d.note(out.Entry, "sold")
}

func (d *tillDays) returnOne() {
	if len(d.sales) == 0 {
		return
	}
	back := till.Back{Request: d.atSomeTill(), Sale: oneOf(d.dice, d.sales...).OrderID, Lines: []till.BackLine{{Line: 1, Quantity: "1"}}}
	back.Way = oneOf(d.dice, "", "", till.Cash, till.Card)
	if e, isBooked := d.book(func(tx *journal.Tx) (journal.Outcome, error) { return tx.BookReturn(back, false) }); isBooked {
		d.note(e, "returned")
	}
}

func (d *tillDays) payDebt() {
	payment := till.DebtPayment{Request: d.atSomeTill(), CustomerID: "lupe", Way: oneOf(d.dice, till.Cash, till.Cash, till.Card, till.Transfer)}
	owes := d.balance()
	payment.Amount = till.Typed(oneOf(d.dice, "13.70", owes.String(), owes.Of(money.Whole(1), money.Whole(1), 0).String()))
	if e, isBooked := d.book(func(tx *journal.Tx) (journal.Outcome, error) { return tx.BookPayment(payment, false) }); isBooked {
		d.payments = append(d.payments, e)
		d.note(e, "collected")
	}
}

// takePaymentBack takes the last payment out of its day, and out of its drawer if that is still open.
func (d *tillDays) takePaymentBack() {
	if len(d.payments) == 0 {
		return
	}
	e := d.payments[len(d.payments)-1]
	d.payments = d.payments[:len(d.payments)-1]
	d.update(func(tx *outbox.Tx) error {
		_, _, err := journal.In(tx).TakeBackPayment("lupe", e.Number.String(), "", "test")
		return err
	})
	d.dayOf(e).add("collected", e.Total.Neg())
	for _, p := range e.Payments {
		d.dayOf(e).add("collected "+string(p.Way), p.Amount.Neg())
	}
	if d.shifts[e.Till] == e.Drawer {
		d.drawers.add(e.Till, e.By(till.Cash).Neg())
	} else {
		d.dayOf(e).add("cash of closed drawers taken back", e.By(till.Cash))
	}
}

func (d *tillDays) moveCash() {
	act := till.CashAction{Request: d.atSomeTill(), Kind: oneOf(d.dice, till.Float, till.CashIn, till.CashOut), Amount: "25.50", Note: "coins"}
	if e, isBooked := d.book(func(tx *journal.Tx) (journal.Outcome, error) { return tx.MoveCash(act, false) }); isBooked {
		d.note(e, string(e.Kind))
	}
}

func (d *tillDays) closeDrawer() {
	act := till.CashAction{Request: d.atSomeTill(), Kind: till.Closing, Amount: "100"}
	if e, isBooked := d.book(func(tx *journal.Tx) (journal.Outcome, error) { return tx.MoveCash(act, false) }); isBooked {
		d.equal("the cash that "+e.Number.String()+" expects", e.Closing.Expected, d.drawers[e.Till])
		d.dayOf(e)
		delete(d.drawers, e.Till)
		delete(d.shifts, e.Till)
	}
}

func (d *tillDays) amount(text string) money.Amount {
	if text == "" {
		return money.Amount{}
	}
	a, err := money.Parse(text)
	d.check(err)
	return a
}

func (d *tillDays) balance() money.Amount {
	var text string
	d.view(func(tx *outbox.Tx) (err error) { text, err = shop.In(tx).Balance("lupe", "MXN"); return err })
	return d.amount(text)
}

func (d *tillDays) equal(what string, got, want money.Amount) {
	d.Helper()
	if !got.Equal(want) {
		d.Errorf("%s is %s, want %s", what, got, want)
	}
}

// checkDays checks each day, and then what they add up to.
func (d *tillDays) checkDays() {
	var debt, cashByDay, cashByDrawers money.Amount
	for date, want := range d.days {
		var day report.Report
		d.view(func(tx *outbox.Tx) (err error) { day, err = report.Read(tx, d.period(report.Day, date)); return err })
		top, table := firstOf(day.ByCurrency), firstOf(day.Till)
		nets := d.checkDay(date, top, table, want)

		debt = debt.Add(nets["account"])
		cashByDay = cashByDay.Add(nets["cash"]).Add(table.CashIn).Sub(table.CashOut).Add(want["float"]).Add(want["cash of closed drawers taken back"])
		for _, closing := range day.Closings {
			cashByDrawers = cashByDrawers.Add(closing.Expected)
		}
	}
	var open []till.Drawer
	d.view(func(tx *outbox.Tx) (err error) { open, err = journal.In(tx).Drawers(); return err })
	d.same(len(open), fmt.Sprint(len(d.drawers)))
	for _, drawer := range open {
		d.equal("the cash of the till "+drawer.Till, drawer.Cash(), d.drawers[drawer.Till])
		cashByDrawers = cashByDrawers.Add(drawer.Cash())
	}
	d.equal("the cash of all days", cashByDay, cashByDrawers)
	d.equal("the net on account of all days", debt, d.balance())
}

func firstOf[T any](all []T) (first T) {
	if len(all) > 0 {
		return all[0]
	}
	return first
}

// checkDay returns the table's net by way of payment.
func (d *tillDays) checkDay(date string, top views.Total, table report.TillMoney, want tally) tally {
	equal := func(what, got string, want money.Amount) { d.equal(date+": "+what, d.amount(got), want) }
	net := want["sold"].Sub(want["returned"])
	equal("sold", top.Sold.Amount, want["sold"])
	equal("returned", top.Returned.Amount, want["returned"])
	equal("net", top.Net, net)
	equal("on account", top.OnCredit.Amount, want["sold account"])
	equal("off debt", top.OffDebt.Amount, want["returned account"])
	equal("payments of debt", top.Collected.Amount, want["collected"])
	equal("cash in", table.CashIn.String(), want["in"])
	equal("cash out", table.CashOut.String(), want["out"])

	want["collected account"] = want["collected"].Neg()
	rows, nets := map[till.Way]report.WayTotal{}, tally{}
	for _, row := range table.Ways {
		rows[row.Way], nets[string(row.Way)] = row, row.Net
	}
	for _, way := range till.Ways() {
		for column, got := range map[string]money.Amount{"sold": rows[way].Sold, "returned": rows[way].Returned, "collected": rows[way].Collected} {
			cell := column + " " + string(way)
			equal(cell, got.String(), want[cell])
		}
	}
	takings := nets["cash"].Add(nets["card"]).Add(nets["transfer"])
	equal("takings", top.Takings, takings)
	equal("net against the table", top.Net, takings.Add(nets["account"]).Sub(table.Rounding))
	return nets
}
