//go:build integration

package simulation

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// sums are those of a shop's whole life.
type sums struct{ sold, returned, collected cents }

// trueSums takes the program's word for an order that has broken a rule, or whose book has lost rows.
func (w *walk) trueSums() sums {
	var right struct{ sold, returned, collected int }
	for _, o := range slices.Concat(w.past, w.orders) {
		if o.standing == held && !o.twin {
			continue
		}
		right.sold += price
		if o.faulty || w.lostBook(o.id) {
			right.returned += int(o.statement.GivenBack + o.statement.OffDebt)
		} else if !o.twin {
			right.returned += o.asShown().inState(succeeded) + o.offDebt()
		}
		if o.account != nil && o.account.orders[0] == o {
			for _, i := range o.account.instalments {
				right.collected += i.amount
			}
		}
	}
	till := w.till.sums()
	return sums{till.sold + cents(right.sold)*peso, till.returned + cents(right.returned)*peso, till.collected + cents(right.collected)*peso}
}

// months has a day of each month in which the box's clock can have been.
func (w *walk) months() (days []string) {
	for at := w.began.AddDate(0, -1, 14-w.began.Day()); at.Before(time.Now().Add(45 * day)); at = at.AddDate(0, 1, 0) {
		days = append(days, at.Format(time.DateOnly))
	}
	return days
}

// audit compares the views of the whole shop. The last one also looks for every order that the shop has ever had.
func (w *walk) audit(last bool) {
	w.judgeJournal()
	f, right := figures{}, w.trueSums()
	var sold, returned, collected cents
	reported := cashierSums{}
	for _, month := range w.months() {
		var report struct {
			ByCurrency []struct{ Sold, Returned, Collected tally } `json:"by_currency"`
			Sales      []reportedSales
		}
		w.box.decode([]byte(w.box.mustRun("report", "month", month, "--json")), &report)
		reported.addReport(report.Sales)
		for _, c := range report.ByCurrency {
			sold, returned, collected = sold+c.Sold.Amount, returned+c.Returned.Amount, collected+c.Collected.Amount
		}
	}
	f.same("sold in the reports", sold, right.sold)
	f.same("returned in the reports", returned, right.returned)
	f.within("collected in the reports", collected, bounds{right.collected, right.collected + cents(w.doubtfulDebts())*peso})
	reported.compare(&f, w.till.cashierSums())
	var doctor struct {
		Checks []struct{ Name, Level, Answer, Detail string }
	}
	said, _ := w.box.run("doctor", "--json")
	w.box.decode([]byte(said), &doctor)
	overpaid := slices.ContainsFunc(slices.Concat(w.past, w.orders), func(o *order) bool { return o.asShown().got() > o.payment.charged || o.faulty })
	for _, c := range doctor.Checks {
		if c.Level == "wrong" && !w.reportsLostRows(c.Name, c.Answer) && !(overpaid && strings.Contains(c.Name, "no more is given back than was paid")) {
			f = append(f, fmt.Sprintf("the doctor says %+v", c))
		}
	}
	for _, o := range w.past {
		if last || len(f) > 0 {
			w.look(o)
			w.judge(o)
		}
	}
	if len(f) > 0 {
		w.giveUpRun(viewDiffers, "%s", strings.Join(f, "; "))
	}
	w.judgeAgreement()
	w.counts.add("audit")
}

func (w *walk) judgeAccount(a *account) {
	if len(a.orders) == 0 || slices.ContainsFunc(a.orders, func(o *order) bool { return !o.judged() }) {
		return
	}
	var said struct{ Credit []struct{ Balance pesos } }
	w.box.get("/api/customers/"+a.id+"/account", &said)
	if int(said.Credit[0].Balance) != a.balance() {
		w.fault(a.orders[0], viewDiffers, "the balance of %s is %d, not %d", a.id, said.Credit[0].Balance, a.balance())
	}
}

var (
	tags      = regexp.MustCompile(`(<[^>]*>|\s)+`)
	backSoFar = regexp.MustCompile(`Given back so far (?:MXN.|\$)([\d,.]+)`)
)

// judgeReceipt reads the customer's receipt.
func (w *walk) judgeReceipt(o *order) {
	if o.standing == held || w.lostBook(o.id) {
		return
	}
	page := w.box.request(http.MethodGet, "/orders/"+url.PathEscape(o.id)+"/slip?lang=en", nil, nil)
	text := html.UnescapeString(tags.ReplaceAllString(string(page.body), " "))
	if !page.taken() {
		w.fault(o, viewDiffers, "its receipt gets %.200v", page)
	}
	var said pesos
	if m := backSoFar.FindStringSubmatch(text); m != nil {
		w.box.decode([]byte(strings.ReplaceAll(m[1], ",", "")), &said)
	} else if len(those(o.payment.payouts, (*payout).stands)) <= 1 || o.misread < 0 {
		return // a single refund has no sum
	}
	right := o.asShown().inState(succeeded) + o.offDebt()
	if o.whole != nil && !o.cancelled { // the receipt of an order that was not completed says that its rest was never charged
		right -= o.whole.offDebt
	}
	if int(said) != right {
		w.fault(o, viewDiffers, "its receipt says that %d were given back, not %d: %s", said, right, text)
	}
}
