//go:build integration

package simulation

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// The shop of --staff has cashiers with logins and limited rights, and an owner who approves by her PIN.

var staffSteps = []step{
	{"the shift changes", 14, inGap, (*walk).changeShift},
	{"cash leaves a drawer unbooked", 8, inGap, (*walk).steal},
	{"a cashier moves cash", 8, inGap, (*walk).moveRealCash},
	{"cash is corrected", 16, inGap, (*walk).correctCash},
	{"the owner notes a charge", 3, inGap, (*walk).noteCharge},
	{"a charge is corrected", 6, inGap, (*walk).correctCharge},
	{"goods are rung up and not sold", 8, inGap, (*walk).voidGoods},
	{"a drawer opens without a sale", 10, inGap, (*walk).openWithoutSale},
	{"a cashier's rights change", 3, ordinary, (*walk).changeRights}, // a restore keeps those of the replaced file, if it can
	{"a cashier sells near her limit", 6, inGap, (*walk).sellNearLimit},
	{"a delivery comes to the till", 5, inGap, (*walk).receiveAtTill},
	{"a valued tin is sold", 10, inGap, (*walk).sellValuedTin},
	{"a valued tin is received or lost", 10, inGap, (*walk).moveValuedTin},
	{"a valued tin is counted", 8, inGap, (*walk).countValuedTin},
	{"a cost is corrected", 7, inGap, (*walk).correctCost},
	{"a quantity is corrected", 8, inGap, (*walk).correctQuantity},
	{"the owner reads the stock in money", 4, inGap, (*walk).readStockInMoney},
	{"the owner reads the cashiers' report", 2, ordinary, (*walk).readCashiersReport},
}

// People, by the names that their acts bear.
const (
	ownerUser = "owner"
	office    = "token office" // the owner's, for all requests that name nobody
	tablet    = "token tablet"
)

var limitedCashiers = []string{"morning", "evening", tablet}

const (
	staffPassword = "a made-up password"
	ownerPIN      = "2580"
)

// staff is what no restore takes back.
type staff struct {
	keys   map[string]map[string]string // the headers of each person's requests
	rights map[string]rights            // of the limited cashiers

	// Tries of the PIN that may have counted as wrong ones, which a kill in the middle of a right one does too.
	doubtfulTries int
}

type rights struct {
	maxDiscount grams // per cent
	granted     []string
}

var (
	grantable     = []string{"price", "free_line", "return", "cash_out", "receive", "open_drawer"}
	defaultRights = rights{100, grantable[:4]}
	rightOfKind   = map[string]string{"return": "return", "out": "cash_out", "delivery": "receive", "no_sale": "open_drawer"}
)

func isToken(who string) bool { return strings.HasPrefix(who, "token ") }

// hireStaff comes last in the opening, since a shop with a cashier asks everybody for a login.
func (w *walk) hireStaff() {
	w.staff = &staff{keys: map[string]map[string]string{}, rights: map[string]rights{}}
	w.box.save("password", staffPassword)
	w.box.mustRun("passwd", ownerUser, "--password-file", w.box.path("password"))
	w.box.token = w.addToken(office, "operate")
	var sender struct{ Token string }
	w.box.decode([]byte(w.box.mustRun("token", "add", "orders", "--role", "send", "--no-hold-refunds", "--json")), &sender)
	w.box.sendToken = sender.Token
	w.addToken(tablet, "cashier")
	for _, who := range limitedCashiers {
		w.staff.rights[who] = defaultRights
		if !isToken(who) {
			w.box.mustRun("passwd", who, "--role", "cashier", "--password-file", w.box.path("password"))
		}
	}
	w.setPIN()
	w.limitRights(limitedCashiers[0])
	w.setRights(limitedCashiers[1], rights{10, defaultRights.granted})
	w.addValuedTins()
}

func (w *walk) addToken(who, role string) string {
	var made struct{ Token string }
	w.box.decode([]byte(w.box.mustRun("token", "add", strings.TrimPrefix(who, "token "), "--role", role, "--json")), &made)
	w.staff.keys[who] = map[string]string{"Authorization": "Bearer " + made.Token}
	return made.Token
}

const formType = "application/x-www-form-urlencoded"

func (w *walk) logIn(user string) {
	form := url.Values{"name": {user}, "password": {staffPassword}}
	a := w.box.request(http.MethodPost, "/login", []byte(form.Encode()), map[string]string{"Content-Type": formType, "Cookie": ""})
	if a.session == "" {
		w.tillFault(refusesWork, "the login of %s gets %.300v", user, a)
	}
	w.staff.keys[user] = map[string]string{"Cookie": a.session}
}

// insistAs is insist under a person's key. A user logs in again when a reboot or a restore has ended her session.
func (w *walk) insistAs(who, path string, body []byte, lost int) (first, last answer) {
	headers := func() map[string]string {
		all := maps.Clone(w.staff.keys[who])
		if !strings.HasPrefix(path, "/api/") {
			all["Content-Type"] = formType
		}
		return all
	}
	if w.staff.keys[who] == nil {
		w.logIn(who)
	}
	w.tellTill("%s acts", who)
	first, last = w.insist(path, body, headers(), lost)
	for logins := 0; last.status == http.StatusUnauthorized && !isToken(who) && logins < 3; logins++ {
		w.logIn(who)
		repeated := last.repeated
		_, last = w.insist(path, body, headers(), 0)
		last.repeated = last.repeated || repeated
	}
	return first, last
}

// confirm posts a form that asks for the owner's password, if the shop has users.
func (w *walk) confirm(path string, form url.Values) answer {
	if w.staff == nil {
		return w.box.request(http.MethodPost, path, []byte(form.Encode()), map[string]string{"Content-Type": formType})
	}
	form.Set("you", ownerUser)
	form.Set("yours", staffPassword)
	_, a := w.insistAs(ownerUser, path, []byte(form.Encode()), 0)
	return a
}

func (w *walk) setPIN() {
	w.must(w.confirm("/cashiers/pin", url.Values{"user": {ownerUser}, "pin": {ownerPIN}}))
	if w.gap == nil { // else the backup may bring its wrong tries back
		w.staff.doubtfulTries = 0
	}
}

// personAt is mostly the cashier whose shift it is.
func (w *walk) personAt(till string) string {
	if w.chance(25) {
		return oneOf(w, office, tablet, limitedCashiers[0], limitedCashiers[1])
	}
	return limitedCashiers[len(w.till.shifts(till))%2]
}

func (w *walk) changeRights() bool {
	w.limitRights(oneOf(w, limitedCashiers...))
	return true
}

func (w *walk) limitRights(who string) {
	r := rights{maxDiscount: oneOf[grams](w, 0, 10, 25, 33), granted: []string{}}
	for _, right := range grantable {
		if w.chance(55) {
			r.granted = append(r.granted, right)
		}
	}
	w.setRights(who, r)
}

func (w *walk) setRights(who string, r rights) {
	body := object{"max_discount": r.maxDiscount * piece, "granted": r.granted}
	if isToken(who) {
		body["token"] = strings.TrimPrefix(who, "token ")
	} else {
		body["user"] = who
	}
	w.tellTill("the rights are now %v", body)
	w.must(w.box.send(http.MethodPut, "/api/till/rights", body))
	w.staff.rights[who] = r
}

// lacking lists the rights that a person would need for a deed, by name.
func (s *staff) lacking(who string, d *deed) []string {
	r, isLimited := s.rights[who]
	if !isLimited || d.toCount {
		return nil
	}
	needs := map[string]bool{}
	if right := rightOfKind[d.kind]; right != "" {
		needs[right] = true
	}
	if d.kind == "sale" {
		for _, it := range d.items {
			least := share(it.listed, it.quantity*(100-r.maxDiscount), piece*100)
			needs["discount"] = needs["discount"] || it.total < least
			needs["free_line"] = needs["free_line"] || it.ware == freeLine
			needs["price"] = needs["price"] || it.repriced
		}
	}
	return those(slices.Sorted(maps.Keys(needs)), func(right string) bool { return needs[right] && !slices.Contains(r.granted, right) })
}

// sellNearLimit lowers a price and gives a discount. Each is within the cashier's limit, and both together may not be.
func (w *walk) sellNearLimit() bool {
	who, code := oneOf(w, limitedCashiers...), valuedTins[0]
	tin, limit := w.till.tins[code], w.staff.rights[who].maxDiscount
	if limit == 0 || limit == 100 {
		return false
	}
	lower, off := oneOf(w, limit/3, limit-1), oneOf(w, limit/3, limit-1)
	it := w.till.tinItem(code, piece*oneOf[grams](w, 1, 3))
	it.listed = tin.price
	it.each = share(tin.price, 100-lower, 100)
	it.repriced = true
	it.priceChange = share(it.listed-it.each, it.quantity, piece)
	it.total = share(it.each, it.quantity*(100-off), piece*100)
	it.discount = share(it.each, it.quantity, piece) - it.total
	d := saleByCard(it, object{"sku": code, "quantity": it.quantity, "price": it.each, "discount": (off * piece).String() + "%"})
	d.who = who
	w.note(beyondOnlyTogether, slices.Contains(w.staff.lacking(who, d), "discount"))
	w.enterSale(d)
	return true
}

// sendAsStaff sends a deed under its person's key, and has the owner approve it if it is beyond that person's rights.
// It returns the refusal that the deed must get after that.
func (w *walk) sendAsStaff(d *deed, text []byte, refusal string) (first, last answer, mustGet string) {
	lacks := w.staff.lacking(d.who, d)
	first, last = w.insistAs(d.who, d.path, text, 10)
	if len(lacks) == 0 {
		if last.refusesAs("needs_approval") {
			w.tillFault(refusesWork, "%v is within the rights of %s, and gets %v", d.body["id"], d.who, last)
		}
		return first, last, refusal
	}
	if last.taken() {
		w.tillFault(falselyDone, "%s lacks %v, and gets %v", d.who, lacks, last)
	}
	if !last.refusesAs("needs_approval") {
		return first, last, refusal
	}
	var problem struct {
		Refusal struct {
			Lacks  []string
			Digest string
		}
	}
	w.box.decode(last.body, &problem)
	slices.Sort(problem.Refusal.Lacks)
	if !slices.Equal(problem.Refusal.Lacks, lacks) {
		w.tillFault(viewDiffers, "%s lacks %v, and is told %v", d.who, lacks, last)
	}
	if isToken(d.who) || w.chance(20) { // a token can't ask, and the owner may be away
		return first, last, "needs_approval"
	}
	d.approver = ownerUser
	first, last = w.sendApproved(d, text, problem.Refusal.Digest, refusal == "")
	return first, last, refusal
}

const (
	approvalLife = 5 * time.Minute
	powerCut     = "the power is cut" // as the run counts it
)

// sendApproved asks the owner again if her approval has expired, for which only time or a reboot is a cause.
func (w *walk) sendApproved(d *deed, text []byte, digest string, isSound bool) (first, last answer) {
	for {
		askedAt, cuts := time.Now(), w.counts.Of[powerCut]
		w.approve(d, digest)
		if isSound && w.chance(40) {
			w.misuseApproval(d)
		}
		dawdles := d.is("out", "no_sale", "delivery") && !w.calm && w.chance(30)
		if dawdles {
			w.pass(approvalLife)
		}
		first, last = w.insistAs(d.who, d.path, text, 20)
		if dawdles && last.taken() {
			w.tillFault(falselyDone, "%v is booked by an approval of %v ago", d.body["id"], time.Since(askedAt))
		}
		if last.refusesAs("needs_approval") || last.refusesAs("approval_differs") {
			w.tillFault(lostAcknowledged, "%v is approved, and gets %v", d.body["id"], last)
		}
		if !last.refusesAs("approval_expired") {
			w.note(actApproved, last.taken())
			return first, last
		}
		if time.Since(askedAt) < approvalLife && w.counts.Of[powerCut] == cuts {
			w.tillFault(refusesWork, "the approval of %v has expired after %v", d.body["id"], time.Since(askedAt))
		}
		w.note(approvalExpired, true)
	}
}

func (w *walk) approve(d *deed, digest string) {
	if w.staff.doubtfulTries >= 4 {
		w.setPIN()
	}
	try := func(pin string) answer {
		text, _ := json.Marshal(object{"kind": d.kind, "id": d.body["id"], "digest": digest, "name": ownerUser, "pin": pin})
		first, a := w.insistAs(d.who, "/api/till/approvals", text, 10)
		if first.repeated || a.repeated || pin != ownerPIN {
			w.staff.doubtfulTries++
		}
		return a
	}
	if w.chance(8) {
		a := try("1397")
		if !a.refusesAs("wrong_pin") {
			w.tillFault(falselyDone, "a wrong PIN gets %v", a)
		}
	}
	a := try(ownerPIN)
	if !a.taken() {
		w.tillFault(refusesWork, "the owner's PIN gets %v", a)
	}
}

// misuseApproval sends an approved id with other content, or as another cashier.
func (w *walk) misuseApproval(d *deed) {
	who, body := d.who, maps.Clone(d.body)
	others := those(limitedCashiers, func(other string) bool { return other != d.who && len(w.staff.lacking(other, d)) > 0 })
	switch {
	case len(others) > 0 && w.chance(30):
		who = oneOf(w, others...)
	case d.kind == "sale":
		lines := body["line_items"].([]object)
		body["line_items"] = slices.Concat(lines, lines)
		body["payments"] = []object{{"way": "cash"}}
		delete(body, "total")
	case d.kind == "out":
		body["amount"] = d.total + 100*peso
	case d.kind == "return":
		body["till"] = "third"
	default:
		body["note"] = "another"
	}
	text, _ := json.Marshal(body)
	_, a := w.insistAs(who, d.path, text, 0)
	if !a.refusesAs("approval_differs") {
		w.tillFault(falselyDone, "the approval of %v is used for another act, which gets %v", d.body["id"], a)
	}
	w.note(approvalMisused, true)
}

// judgeNames holds that the journal has each act once, with its person and its approver.
func (w *walk) judgeNames() {
	kinds := []string{"sale", "return", "payment", "unpayment", "float", "in", "out", "closing", "no_sale", "void", "delivery", "correction"}
	journal := w.readJournal(kinds...)
	for _, d := range those(w.till.deeds, func(d *deed) bool { return d.number != "" }) {
		e, exists := journal[d.number]
		if !exists {
			w.tillFault(lostAcknowledged, "the journal lacks %s", d.number)
		}
		f := figures{}
		d.compareNames(&f, e)
		f.same("the id", e.ID, d.body["id"])
		w.tillAgrees(d.number, f)
		delete(journal, d.number)
	}
	if len(journal) > 0 {
		w.tillFault(doubled, "nobody has booked %v", slices.Sorted(maps.Keys(journal)))
	}
}

func (d *deed) compareNames(f *figures, e entry) {
	f.same("its person", fmt.Sprintf("%q", e.Who), fmt.Sprintf("%q", d.who))
	f.same("its approver", cmp.Or(e.Approver, "nobody"), cmp.Or(d.approver, "nobody"))
}

// judgeStaff holds once the faults have stopped and the drawers are closed. The audit then compares the report.
func (w *walk) judgeStaff() {
	w.correctAll()
	for _, till := range tills {
		w.judgeShifts(till)
	}
	w.judgeNames()
	w.readStockInMoney()
}
