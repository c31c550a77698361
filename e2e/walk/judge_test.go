package walk

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// counter is a kind of fault.
type counter string

const (
	paidTwice        counter = "paid twice without a person's word"
	neverPaid        counter = "never paid without a notice"
	viewDiffers      counter = "a view that differs"
	needlessQuestion counter = "questions on an ordinary refund"
)

// fault counts once for an order and a counter. It may be called while the world answers.
func (w *walk) fault(o *order, c counter, format string, args ...any) {
	if o.faults[c] {
		return
	}
	o.faults[c] = true
	w.counts.add(string(c))
	w.t.Errorf("%s: %s: %s\n%s\nagain: COMANDA_WALK=%d go test ./e2e/walk", c, o.id, fmt.Sprintf(format, args...), strings.Join(o.story, "\n"), w.seed)
}

func (o *order) spoilt() bool { return o.faults[paidTwice] || o.faults[neverPaid] }

// send is a refund that the program has asked the gateway for.
type send struct {
	order  *order
	refund *payout
	before []payout // that stood at that moment
}

func (w *walk) noteSend(orderID string, r *payout) {
	s := send{order: w.named(orderID), refund: r}
	for _, other := range those(s.order.payment.payouts, (*payout).stands) {
		then := *other
		if other.dispute && !other.counted {
			continue // the gateway lists no disputes beside its refunds, and refuses what they have taken
		}
		if then.unknown == "" && other.id == "" && other.act == "" && s.order.misleading() &&
			!slices.ContainsFunc(s.order.records(), func(rec *record) bool { return rec.money == other && rec.later }) {
			then.unknown = lookalike
		}
		s.before = append(s.before, then)
	}
	for _, rec := range those(s.order.records(), func(rec *record) bool { return rec.told }) {
		rec.apart = append(rec.apart, r)
	}
	w.sends = append(w.sends, s)
	w.tell(s.order, "  the program sends %d", r.amount)
	if w.restored {
		w.fault(s.order, paidTwice, "a refund that the gateway does not know is sent after a restore, before a person has caught up")
	}
}

// judgeSends weighs each send against what the customer had got by then. It counts even if the gateway has refused it.
func (w *walk) judgeSends() {
	for _, s := range w.sends {
		s.refund.pays = s.order.paidUnder(s.refund.key)
	}
	for _, s := range w.sends {
		w.judgeSend(s)
	}
	w.sends = nil
}

// paidUnder finds the promise of a key on the wire.
func (o *order) paidUnder(wireKey string) *promise {
	if i := slices.IndexFunc(o.tickets, func(t ticket) bool { return t.WireKey == wireKey }); i >= 0 {
		return o.promiseOf(o.tickets[i].Key)
	}
	return nil
}

func (w *walk) judgeSend(s send) {
	o, p := s.order, s.refund.pays
	if p == nil && (s.refund.id != "" || o.twin) { // a key that was refused may have been replaced since
		w.fault(o, paidTwice, "%d are sent that nobody has promised", s.refund.amount)
		return
	}
	tooMuch := func(before []payout) bool {
		all, own := s.refund.amount, s.refund.amount
		for _, r := range before {
			if all += r.amount; r.pays == p {
				own += r.amount
			}
		}
		return all > o.payment.charged || p != nil && p != o.whole && own > p.amount-p.dropped
	}
	switch {
	case !tooMuch(s.before):
	case tooMuch(those(s.before, func(r payout) bool { return r.unknown == "" })):
		w.fault(o, paidTwice, "%d are sent although the customer has them", s.refund.amount)
	case s.refund.id != "":
		why := those(s.before, func(r payout) bool { return r.unknown != "" })[0].unknown
		w.tell(o, "paid twice, because of %s", why)
		w.counts.add(string(why))
	}
}

// judgeMove is called as mugs leave the warehouse, or come back.
func (w *walk) judgeMove(orderID string, count int) {
	o := w.named(orderID)
	w.tell(o, "  the warehouse counts %+d mugs out", count)
	o.taken = true
	switch {
	case count > 0 && (o.stopped || o.twin || o.standing != accepted):
		w.fault(o, paidTwice, "goods leave that are not paid for")
	case w.warehouse.out[orderID] < 0:
		w.fault(o, viewDiffers, "more mugs come back than have left")
	}
}

// asks reports whether a person is shown the order.
func (o *order) asks() bool {
	return o.listed.OrderID != "" || slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.refund() && t.stopped() })
}

func (o *order) waits() bool {
	return slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.refund() && t.onRail() && t.AcceptedAt == 0 })
}

func (w *walk) judge(o *order) {
	if o.spoilt() || o.twin {
		return
	}
	w.judgeQuestions(o)
	if !w.told(o) {
		return
	}
	for _, r := range o.payment.payouts {
		r.counted, r.buried = r.counted || r.stands(), !r.stands()
	}
	for _, rec := range o.records() {
		rec.vouched = rec.vouched || rec.money != nil && rec.money.stands()
	}
	if o.misleading() && w.correction(o) != nil {
		return
	}
	if o.mustAsk != "" {
		w.fault(o, neverPaid, "no person is told that %s", o.mustAsk)
	}
	if o.owed() > 0 && !o.asks() && !o.waits() && o.statement.Simulated == 0 {
		w.fault(o, neverPaid, "the customer lacks %d, and nothing is open", o.owed())
	}
	if o.payment.sale != nil && o.payment.sale.cancelled || o.payment.back(func(r *payout) bool { return r.key == "" && r.pays == nil && r.state == "succeeded" }) >= price {
		o.stopped = true
	} else if !o.cancelled {
		o.stopped = false
	}
	if o.stopped && o.standing == held && o.listed.State == "held" {
		w.fault(o, viewDiffers, "it waits to be accepted, although all its money has gone back")
	}
	w.judgeStatement(o)
	w.judgeStock(o)
}

func (w *walk) judgeQuestions(o *order) {
	questions := o.statement.Questions
	if o.asks() {
		o.mustAsk = ""
	}
	if len(questions) > 0 && o.standing != held && o.listed.OrderID == "" {
		w.fault(o, viewDiffers, "%q is not among the notices", questions[0].Text)
	}
	for _, t := range o.tickets {
		if o.made(t) != nil && slices.ContainsFunc(questions, func(q question) bool { return q.Topic == "instead" && q.TicketID == t.ID }) {
			w.fault(o, viewDiffers, "Yes and No are offered for %s, which the gateway has made", t.Key)
		}
	}
	if o.eventful || o.standing == held {
		return
	}
	if len(questions) > 0 || o.listed.Notice != "" {
		w.fault(o, needlessQuestion, "%s", o.listed.Notice)
	}
	// While a send's answer is missing, its echo can't be told from a refund by hand. Other refunds then wait, unasked.
	unanswered := w.down && slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.onRail() && o.made(t) != nil })
	for _, t := range o.tickets {
		if t.stopped() && t.target() != "inventory" && !(unanswered && t.refund()) {
			w.fault(o, needlessQuestion, "%s is in %s: %s", t.Key, t.Status, t.Detail)
		}
	}
}

// figures compares what a view says with what is true.
type figures []string

func (f *figures) compare(name string, said pesos, truth int) {
	if int(said) != truth {
		*f = append(*f, fmt.Sprintf("%s is %d, not %d", name, said, truth))
	}
}

func (o *order) inState(state string) int {
	return o.payment.back(func(r *payout) bool { return r.state == state && r.unknown != untold })
}

// saidToBeMade reports whether a person or the shop has called a pending refund made. A refund's state never goes back.
func (o *order) saidToBeMade(r *payout) bool {
	return r.state == "pending" && (r.act != "" || slices.ContainsFunc(o.records(), func(rec *record) bool { return rec.money == r && rec.sent }))
}

// judgeStatement holds for an order of which the program has heard everything.
func (w *walk) judgeStatement(o *order) {
	s, f := o.statement, figures{}
	if !o.stated {
		if o.standing != held {
			w.fault(o, viewDiffers, "it has no statement")
		}
		return
	}
	f.compare("given_back with under_way", s.GivenBack-s.Simulated+s.UnderWay, o.got())
	if !slices.ContainsFunc(o.payment.payouts, o.saidToBeMade) {
		f.compare("under_way", s.UnderWay, o.inState("pending"))
	}
	f.compare("off_debt", s.OffDebt, o.offDebt())
	if o.account == nil {
		f.compare("paid", s.Paid, o.payment.charged)
		f.compare("overpaid", s.Overpaid, max(0, o.got()-o.payment.charged))
	} else if !o.account.inFavour() {
		f.compare("owed_by_customer", s.Owes, o.account.open()[o])
	}
	// While a ticket is open, only a person can tell goodwill from a refund in its place.
	plain := len(s.Questions) == 0 && (o.payment.back(func(r *payout) bool { return r.key == "" }) == 0 ||
		!slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.refund() && (t.stopped() || t.onRail() && t.AcceptedAt == 0) }) && s.Simulated == 0)
	if plain {
		f.compare("owed_to_customer", s.Owed+s.Simulated, o.owed())
		if o.account == nil && o.whole == nil {
			f.compare("left", s.Left, o.free())
		}
	}
	var released struct{ Total, Left pesos }
	if o.standing != held && w.box.get(o.path("/refunds"), &released) {
		if o.whole == nil {
			f.compare("left of /refunds", released.Left, int(s.Left))
		}
		if plain {
			f.compare("total of /refunds", released.Total, o.got()+o.owed()+o.offDebt())
		}
	}
	if len(f) > 0 {
		w.fault(o, viewDiffers, "%s\n%s", strings.Join(f, "; "), w.box.request(http.MethodGet, o.path("/statement"), nil, nil))
	}
}

// goodsWait reports whether the program has had a reason to stop the order's lines, and has left them to a person.
func (o *order) goodsWait() bool {
	return o.eventful && slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.target() == "inventory" && t.stopped() })
}

func (w *walk) judgeStock(o *order) {
	if slices.ContainsFunc(o.tickets, func(t ticket) bool {
		return t.target() == "inventory" && t.onRail() || t.target() == "release" && (t.onRail() || t.stopped())
	}) {
		return
	}
	right := mugs - o.mugsBack
	if o.standing != accepted || o.soldOut && o.whole != nil || !o.taken && o.goodsWait() {
		right = 0
	}
	if out := w.warehouse.out[o.id]; out != right {
		w.fault(o, viewDiffers, "%d mugs are out, not %d", out, right)
	}
}

// judgeBooks compares the views of the whole shop, once the program has heard everything.
func (w *walk) judgeBooks() {
	if slices.ContainsFunc(w.orders, func(o *order) bool { return len(o.faults) > 0 }) {
		return
	}
	f := figures{}
	w.compareReport(&f)
	for _, a := range w.accounts {
		var account struct{ Credit []struct{ Balance pesos } }
		w.box.get("/api/customers/"+a.id+"/account", &account)
		f.compare("the balance of "+a.id, account.Credit[0].Balance, a.balance())
	}
	overpaid := slices.ContainsFunc(w.orders, func(o *order) bool { return o.statement.Overpaid > 0 })
	var doctor struct {
		Checks []struct{ Name, Level, Answer, Detail string }
	}
	said, _ := w.box.run("doctor", "--json")
	w.box.decode([]byte(said), &doctor)
	for _, c := range doctor.Checks {
		if c.Level == "wrong" && !overpaid {
			f = append(f, fmt.Sprintf("the doctor says %+v", c))
		}
	}
	if len(f) > 0 {
		w.counts.add(string(viewDiffers))
		w.t.Errorf("%s: %s\nagain: COMANDA_WALK=%d go test ./e2e/walk", viewDiffers, strings.Join(f, "; "), w.seed)
	}
	for _, o := range w.orders {
		w.judgeReceipt(o)
	}
}

// compareReport adds up today and the day on which the walk began.
func (w *walk) compareReport(f *figures) {
	var sold, returned, collected pesos
	for _, day := range w.box.days() {
		var report struct {
			ByCurrency []struct{ Sold, Returned, Collected tally } `json:"by_currency"`
		}
		w.box.decode([]byte(w.box.mustRun("report", "day", day, "--json")), &report)
		for _, c := range report.ByCurrency {
			sold, returned, collected = sold+c.Sold.Amount, returned+c.Returned.Amount, collected+c.Collected.Amount
		}
	}
	var right struct{ sold, returned, collected int }
	for _, o := range those(w.orders, func(o *order) bool { return o.standing != held || o.twin }) {
		if right.sold += price; !o.twin {
			right.returned += o.inState("succeeded") + int(o.statement.Simulated) + o.offDebt()
		}
	}
	for _, a := range w.accounts {
		for _, i := range a.instalments {
			right.collected += i.amount
		}
	}
	f.compare("sold in the day's report", sold, right.sold)
	f.compare("returned in the day's report", returned, right.returned)
	f.compare("collected in the day's report", collected, right.collected)
}

var (
	tags      = regexp.MustCompile(`(<[^>]*>|\s)+`)
	backSoFar = regexp.MustCompile(`Given back so far MXN.([\d,.]+)`)
)

// judgeReceipt reads the customer's receipt.
func (w *walk) judgeReceipt(o *order) {
	if o.standing == held || o.twin {
		return
	}
	page := w.box.request(http.MethodGet, "/orders/"+url.PathEscape(o.id)+"/slip?lang=en", nil, nil)
	text := html.UnescapeString(tags.ReplaceAllString(string(page.body), " "))
	var said pesos
	if m := backSoFar.FindStringSubmatch(text); m != nil {
		w.box.decode([]byte(strings.ReplaceAll(m[1], ",", "")), &said)
	} else if page.taken() && len(those(o.payment.payouts, (*payout).stands)) <= 1 {
		return // a single refund has no sum
	}
	right := o.inState("succeeded") + o.offDebt()
	if o.whole != nil && !o.cancelled { // the receipt of an order that was not completed says that its rest was never charged
		right -= o.whole.offDebt
	}
	if int(said) != right {
		w.fault(o, viewDiffers, "its receipt says that %d were given back, not %d: %s", said, right, text)
	}
}
