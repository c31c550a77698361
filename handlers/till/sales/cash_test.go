package sales

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/shop/report"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/journal"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func tallied(c Cashier) string {
	var all []string
	for _, t := range c.Exceptions {
		line := fmt.Sprint(t.Kind, " ", t.Amount)
		if !t.Shared.IsZero() {
			line += fmt.Sprintf(" (%s shared)", t.Shared)
		}
		all = append(all, line)
	}
	return strings.Join(all, ", ")
}

// did checks a person's exceptions on a day, in the backlog, in the sums, and after a recount.
func (s *testShop) did(who, date, want string) {
	s.Helper()
	for range 2 {
		var got string
		for _, c := range s.report(report.Day, date).Cashiers {
			if c.Who == who {
				got = tallied(c)
			}
		}
		s.same(who+": "+got, who+": "+want)
		s.update(func(tx *outbox.Tx) error { return views.In(tx).DropIndex() })
	}
	s.sum()
}

// try sends the JSON members of a request in a person's name. The id is a new one unless they have it.
func try[R any](s *testShop, who, members string, act func(*journal.Tx, R, bool) (journal.Outcome, error)) (out journal.Outcome, err error) {
	s.Helper()
	var asked R
	s.check(json.Unmarshal([]byte(fmt.Sprintf(`{"id":%q,%s}`, s.request().ID, members)), &asked))
	switch r := any(&asked).(type) {
	case *till.CashAction:
		r.Who = who
	case *till.CashCorrection:
		r.Who = who
	case *till.VoidNotice:
		r.Who = who
	case *till.DebtPayment:
		r.Who = who
	case *till.Back:
		r.Who = who
	}
	err = s.db.AtTill(s.Context(), func(tx *outbox.Tx) (err error) {
		out, err = act(journal.In(tx), asked, false)
		return err
	})
	return out, err
}

func (s *testShop) booked(out journal.Outcome, err error) till.Entry {
	s.Helper()
	s.check(err)
	return out.Entry
}

func (s *testShop) atDrawer(who, members string) till.Entry {
	s.Helper()
	return s.booked(try(s, who, members, (*journal.Tx).MoveCash))
}

func (s *testShop) sellFor(who, price string) till.Entry {
	s.Helper()
	s.article("for "+price, till.Typed(price), "", "0")
	s.who = who
	return s.sell(till.Cash, `{"sku":"for `+price+`"}`)
}

func (s *testShop) correct(wrong till.Entry, members string) (journal.Outcome, error) {
	s.Helper()
	return try(s, "owner", fmt.Sprintf(`"entry":%q,"note":"slip",%s`, wrong.Number, members), (*journal.Tx).CorrectCash)
}

func (s *testShop) reread(e till.Entry) (again till.Entry) {
	s.Helper()
	s.view(func(tx *outbox.Tx) (err error) {
		again, _, err = journal.In(tx).TillEntry(e.Number.String())
		return err
	})
	return again
}

func (s *testShop) holds(want string) {
	s.Helper()
	var drawers []till.Drawer
	s.view(func(tx *outbox.Tx) (err error) { drawers, err = journal.In(tx).Drawers(); return err })
	s.same(drawers[0].Cash(), want)
}

func (s *testShop) money(date string) (r report.Report) {
	s.Helper()
	s.view(func(tx *outbox.Tx) (err error) { r, err = report.Read(tx, s.period(report.Day, date)); return err })
	return r
}

func (s *testShop) doctorPasses() {
	s.Helper()
	checks, err := s.db.Doctor.Checks(s.Context())
	s.check(err)
	for _, c := range checks {
		isAboutRows := strings.Contains(c.SQL, "SELECT")
		if isAboutRows && c.Level == doctor.LevelWrong {
			s.Errorf("%s: %s", c.Name, c.Answer)
		}
	}
}

func refusalCode(_ journal.Outcome, err error) any {
	if refusal, is := errors.AsType[*till.Refusal](err); is {
		return refusal.Code
	}
	return err
}

// Ana leaves 862.50. Beto types a float of 700, and 83.00 go missing in his shift.
func TestFloatIsComparedWithWhatStayed(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sellFor("ana", "1000")
	s.same(refusalCode(try(s, "ana", `"kind":"closing","amount":"1000","stays":"1000.01"`, (*journal.Tx).MoveCash)), "bad_stays")
	s.atDrawer("ana", `"kind":"closing","amount":"1000","stays":"862.50"`)
	float := s.atDrawer("beto", `"kind":"float","amount":"700"`)
	s.same(fmt.Sprint(float.Handover.LeftBy, " ", float.Handover.Difference), "ana -162.50")
	s.sellFor("beto", "300")
	closing := s.atDrawer("beto", `"kind":"closing","amount":"1079.50","stays":"1079.50"`)
	s.same(fmt.Sprint(closing.Closing.Difference, closing.Handover.Difference), "79.50 -162.50")
	s.did("ana", monday, "float_short 81.25 (81.25 shared), closing_out 137.50")
	s.did("beto", monday, "cash_over 79.50, float_short 81.25 (81.25 shared)")

	s.pass(1)
	s.booked(s.correct(float, `"was":"700","amount":"862.50"`))
	s.did("ana", monday, "closing_out 137.50")
	s.did("beto", monday, "cash_missing 83.00, corrected 162.50")
	closing = s.reread(closing)
	s.same(fmt.Sprint(closing.Closing.Difference, closing.Current().Closing.Difference, closing.Current().Handover.Difference), "79.50 -83.00 0.00")
	s.same(s.read(Query{Period: s.period(report.Day, tuesday)}).Sales[0].CashierDays, "[]")
}

func TestCashStaysInSightWithoutAFloatAndWithTwo(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sellFor("ana", "500")
	first := s.atDrawer("ana", `"kind":"closing","amount":"500","stays":"500"`)
	s.sellFor("beto", "100")
	s.holds("600.00")
	second := s.atDrawer("beto", `"kind":"closing","amount":"400","stays":"400"`)
	s.same(second.Closing.Difference, "-200.00")

	float := s.atDrawer("caro", `"kind":"float","amount":"300"`)
	s.atDrawer("caro", `"kind":"float","amount":"100"`)
	s.did("caro", monday, "float_short 50.00 (50.00 shared), further_float 100.00")

	// What stayed was mistyped twice: once before a shift without a float, and once before the open one.
	s.booked(s.correct(first, `"was":"500","amount":"500","stays_was":"500","stays":"300"`))
	s.booked(s.correct(second, `"was":"400","amount":"400","stays_was":"400","stays":"300"`))
	s.same(fmt.Sprint(s.reread(second).Current().Closing.Difference, s.reread(float).Current().Handover.Difference), "0.00 0.00")
	s.did("beto", monday, "closing_out 100.00, corrected 100.00")

	// A closing that does not say what stays takes all, and ends the chain.
	s.atDrawer("caro", `"kind":"closing","amount":"400"`)
	s.did("caro", monday, "further_float 100.00, closing_out 400.00")
	s.sellFor("ana", "100")
	s.holds("100.00")
	s.same(s.atDrawer("ana", `"kind":"float","amount":"7"`).Handover, "<nil>")
}

// The owner brings change in a shift that began without a float. That is no count of what Ana has left.
func TestFloatInMidShiftAddsCash(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sellFor("ana", "800")
	left := s.atDrawer("ana", `"kind":"closing","amount":"800","stays":"800"`)
	s.sellFor("beto", "100")
	float := s.atDrawer("owner", `"kind":"float","amount":"200"`)
	s.holds("1100.00")
	closing := s.atDrawer("beto", `"kind":"closing","amount":"1100","stays":"1100"`)
	s.same(closing.Closing.Difference, "0.00")
	s.did("ana", monday, "")
	s.did("owner", monday, "further_float 200.00")

	s.booked(s.correct(left, `"was":"800","amount":"800","stays_was":"800","stays":"700"`))
	s.booked(s.correct(float, `"was":"200","amount":"300"`))
	s.same(s.reread(closing).Current().Closing.Difference, "0.00")
	s.same(len(s.reread(float).Restated.By), "1")
}

func TestDifferenceStandsWithThoseWhoWorked(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.atDrawer("owner", `"kind":"float","amount":"50"`)
	for _, who := range []string{"ana", "beto", "caro", "ana"} {
		s.sellFor(who, "100")
	}
	s.atDrawer("owner", `"kind":"out","amount":"50","note":"bank"`)
	s.atDrawer("owner", `"kind":"closing","amount":"300"`)
	s.did("owner", monday, "cash_out 50.00")
	s.did("ana", monday, "cash_missing 33.33 (33.33 shared)")
	s.did("beto", monday, "cash_missing 33.34 (33.34 shared)")

	day := s.period(report.Day, monday)
	all := s.read(Query{Period: day}).ExceptionFilter(day, nil, till.CashMissing)
	table, err := Exceptions(s.Context(), s.db, all, s.zone, func(name string) string { return name })
	s.check(err)
	s.same(len(table.Rows), "3")
}

func TestEveryWayOutOfTheDrawerIsMarked(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.article("bottle", "260", "", "0")
	s.who = "beto"
	byCard := s.sell(till.Card, `{"sku":"bottle"}`)
	inCash := s.sell(till.Cash, `{"sku":"A"}`)
	s.sell(till.Transfer, `{"sku":"A"}`)
	s.sell(till.Account, `{"sku":"bottle"}`)
	s.takeBack(inCash, true)
	s.booked(try(s, "beto", `"sale":"`+byCard.OrderID+`","all":true,"way":"cash"`, (*journal.Tx).BookReturn))
	s.booked(try(s, "beto", `"customer_id":"lupe","amount":"90","way":"transfer"`, (*journal.Tx).BookPayment))
	payment := s.pay("40")
	s.update(func(tx *outbox.Tx) error {
		_, _, err := journal.In(tx).TakeBackPayment("lupe", payment, "", "console owner")
		return err
	})
	s.atDrawer("beto", `"kind":"no_sale"`)
	s.atDrawer("beto", `"kind":"in","amount":"0.01","note":"coins"`)
	void := func(sender, members string) (journal.Outcome, error) {
		return try(s, sender, members, (*journal.Tx).BookVoid)
	}
	for range 2 {
		s.booked(void("beto", `"id":"once","cause":"emptied","was_shown":true,"line_items":[{"sku":"bottle","price":"1","discount":"100%"}]`))
	}
	s.booked(void("beto", `"cause":"lowered","was_shown":true,"line_items":[{"sku":"bottle","quantity":"3","kept":{"sku":"bottle","price":"100"}}]`))
	s.booked(void("beto", `"cause":"lowered","line_items":[{"sku":"gone","name":"Hielo","list_price":"9"}]`))
	s.booked(void("ana", `"cause":"abandoned","cashier":"beto","cart":"left","line_items":[{"sku":"A","quantity":"2"}]`))
	s.same(refusalCode(void("ana", `"cause":"abandoned","cart":"`+inCash.ID+`","line_items":[{"sku":"A"}]`)), "cart_sold")
	s.same(refusalCode(void("ana", `"cause":"lost","line_items":[{"sku":"A"}]`)), "bad_request")

	s.did("beto", monday, "return 277.40, cart_emptied 260.00, cart_abandoned 34.80, cart_lowered 680.00, line_removed 9.00, no_sale 0.00, "+
		"sale_transfer 17.40, debt_no_cash 90.00, unpayment 40.00, return_other_way 260.00, cash_in 0.01, sale_account 260.00")
	s.same(s.report(report.Day, monday).Total, "277.40")
}

func TestAnotherCurrencyGivesNoFreeOpening(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sellFor("ana", "100")
	for _, members := range []string{`"kind":"no_sale","to_count":true`, `"kind":"float","amount":"0"`, `"kind":"closing","amount":"0","stays":"0"`} {
		usual := s.atDrawer("ana", members+`,"currency":"MXN"`)
		other := s.atDrawer("beto", members+`,"currency":"USD"`)
		opensIdly := func(e till.Entry) bool {
			return slices.ContainsFunc(e.Exceptions(), func(x till.Exception) bool { return x.Kind == till.OpenedNoSale })
		}
		s.same(fmt.Sprint(members, opensIdly(usual), opensIdly(other)), members+"false true")
	}
}

func TestCorrectionsOfCash(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	sale := s.sellFor("ana", "1000")
	out := s.atDrawer("ana", `"kind":"out","amount":"3780","note":"gas"`)
	s.pass(1)
	first := s.booked(s.correct(out, `"id":"once","was":"3780.00","amount":"37.80"`))
	again, err := s.correct(out, `"id":"once","was":"3780","amount":"37.8"`)
	s.same(fmt.Sprint(again.Repeat, again.Number == first.Number, err), "true true <nil>")
	s.holds("962.20")
	s.booked(s.correct(first, `"was":"37.80","amount":"378"`))
	s.holds("622.00")
	s.doctorPasses()

	closing := s.atDrawer("ana", `"kind":"closing","amount":"62200","stays":"500"`)
	for members, code := range map[string]string{
		`"was":"622","amount":"620"`:                                "figure_changed",
		`"was":"62200","amount":"622","stays_was":"50","stays":"5"`: "figure_changed",
		`"was":"62200","amount":"622","stays":"5"`:                  "bad_request",
		`"was":"62200","amount":"62200"`:                            "same_figure",
		`"was":"62200","amount":"62.20"`:                            "bad_stays",
		`"was":"62200","amount":"-622"`:                             "bad_amount",
		`"amount":"622"`:                                            "bad_amount",
		`"was":"62200","amount":"622","note":" "`:                   "no_reason",
		`"was":"62200","amount":"622","entry":"x"`:                  "no_entry",
		`"was":"62200","amount":"622","id":"once"`:                  "id_reused",
	} {
		s.same(fmt.Sprint(members, " ", refusalCode(s.correct(closing, members))), members+" "+code)
	}
	s.same(refusalCode(s.correct(sale, `"was":"1000","amount":"100"`)), "not_correctable")
	s.pass(1)
	s.atDrawer("beto", `"kind":"in","amount":"10","note":"coins"`)
	s.booked(s.correct(closing, `"was":"62200","amount":"622"`))
	s.did("ana", tuesday, "closing_out 122.00, corrected 61578.00")
	s.booked(s.correct(out, `"was":"378","amount":"370"`))
	s.did("ana", monday, "cash_out 370.00, corrected 3410.00")
	s.did("ana", tuesday, "cash_missing 8.00, closing_out 122.00, corrected 61578.00")
	s.holds("510.00")

	s.same(s.money(monday).Till[0].CashOut, "370.00")
	s.same(s.money("").Till[0].CashOut, "0.00")
	counted := s.money(tuesday).Closings[0]
	s.same(fmt.Sprint(counted.Counted, counted.Difference, counted.AsBooked.Counted), "622.00 -8.00 62200.00")
	sheets := s.money(tuesday).Sheets(func(name string) string { return name })
	closings := sheets[len(sheets)-1]
	s.same(closings.Header[:9], "[date number till cashier currency expected counted difference worked_by]")
	s.same(len(closings.Rows[0]), fmt.Sprint(len(closings.Header)))
	s.doctorPasses()
}

func TestCorrectionOfAnOldDebt(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	var charge shop.Entry
	s.update(func(tx *outbox.Tx) (err error) {
		charge, _, err = shop.In(tx).NoteEntry("notebook", shop.Entry{Kind: shop.EntryCharge, CustomerID: "lupe", Amount: "2300.00", Currency: "MXN"})
		return err
	})
	s.pass(1)
	sale := s.sell(till.Account, `{"sku":"A"}`)
	s.pass(1)
	correct := func(seq int64, members string) (journal.Outcome, error) {
		return try(s, "owner", fmt.Sprintf(`"charge":%d,"note":"Lupe says so",%s`, seq, members), (*journal.Tx).CorrectCash)
	}
	for range 2 {
		s.booked(correct(charge.Seq, `"id":"once","was":"2300","amount":"23"`))
	}
	s.same(refusalCode(correct(charge.Seq, `"was":"2300","amount":"230"`)), "figure_changed")
	correction := s.booked(correct(charge.Seq, `"was":"23","amount":"230"`))
	s.same(s.reread(correction).Note, "")

	var history []shop.Entry
	var debtors []shop.Debtor
	var open []shop.OpenOrder
	s.view(func(tx *outbox.Tx) (err error) {
		history, err = shop.In(tx).Entries("lupe", 0, 10)
		if err != nil {
			return err
		}
		debtors, err = shop.In(tx).Debtors()
		return err
	})
	s.same(fmt.Sprint(len(history), " ", history[0].Balance, " ", history[3].Amount, " ", history[3].Corrected), "4 247.40 2300.00 230.00")
	s.same(debtors[0].Debts, fmt.Sprintf("[{%d 230.00 true} {%d 17.40 false}]", charge.At, sale.At))
	s.same(debtors[0].PaidAt, "0")
	s.same(refusalCode(correct(history[2].Seq, `"was":"17.40","amount":"1"`)), "not_correctable")
	s.same(text(s.money("").Totals), text(s.money("2026-01-01").Totals))
	s.same(s.money("").Till, "[]")

	// A payment goes to the corrected debt first, and the rest to the sale.
	s.pay("240")
	s.view(func(tx *outbox.Tx) error {
		credit, err := views.In(tx).CreditOf(shop.Customer{ID: "lupe", Mode: shop.ModeAccount})
		if err != nil {
			return err
		}
		open, err = shop.In(tx).OpenOrders(credit, 10)
		return err
	})
	s.same(len(open) == 1 && open[0].Amount == "7.40", "true")
	s.doctorPasses()
}

func TestCorrectedDebtMakesNoTill(t *testing.T) {
	t.Parallel()
	s := &testShop{TB: t, db: storetest.New(t, db.Options{Synchronous: "OFF"})}
	var charge shop.Entry
	s.update(func(tx *outbox.Tx) error {
		err := errors.Join(shop.In(tx).SetCredit(shop.Credit{CustomerID: "lupe", Currency: "MXN", Limit: "100.00"}, "test"), shop.In(tx).SetCustomerMode("lupe", shop.ModeAccount, "test"))
		if err != nil {
			return err
		}
		charge, _, err = shop.In(tx).NoteEntry("notebook", shop.Entry{Kind: shop.EntryCharge, CustomerID: "lupe", Amount: "2300.00", Currency: "MXN"})
		return err
	})
	s.booked(try(s, "owner", fmt.Sprintf(`"charge":%d,"note":"one zero","was":"2300","amount":"230"`, charge.Seq), (*journal.Tx).CorrectCash))
	var usesTill bool
	s.view(func(tx *outbox.Tx) (err error) {
		usesTill, err = journal.In(tx).UsesTill()
		return err
	})
	s.same(usesTill, "false")
}
