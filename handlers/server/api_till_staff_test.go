package server

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"comanda/handlers/access"
	"comanda/schema/till"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
)

// Every user of these tests has this PIN.
const staffPIN = "2580"

var staffPINHash = sync.OnceValue(func() string { return access.HashPassword(staffPIN) })

// clerk sends requests under one key.
type clerk struct {
	*rig
	key []string
}

func (k clerk) call(method, path, body string) reply {
	k.t.Helper()
	return k.do(method, "/api/"+path, body, append([]string{"Content-Type", "application/json"}, k.key...)...)
}

func (k clerk) send(path, body string) reply {
	k.t.Helper()
	return k.call("POST", path, body)
}

func (k clerk) switchTo(name, pin string) reply {
	k.t.Helper()
	return k.send("till/switch", fmt.Sprintf(`{"name":%q,"pin":%q}`, name, pin))
}

// become returns the clerk with the cookie that a switch gives.
func (k clerk) become(name string) clerk {
	k.t.Helper()
	cookie, _, _ := strings.Cut(k.switchTo(name, staffPIN).wants(200).header.Get("Set-Cookie"), ";")
	return clerk{k.rig, []string{"Cookie", cookie}}
}

// approve has a user approve the act of a refusal.
func (k clerk) approve(refusal reply, kind till.Kind, id, name, pin string) reply {
	k.t.Helper()
	var problem struct{ Refusal till.Refusal }
	refusal.wants(409).into(&problem)
	return k.send("till/approvals", fmt.Sprintf(`{"kind":%q,"id":%q,"digest":%q,"name":%q,"pin":%q}`, kind, id, problem.Refusal.Digest, name, pin))
}

// staffedCounter is a counter with those whom rig.hire makes. Its owner and its cashier have a PIN.
type staffedCounter struct {
	*counter
	owner, eva, tablet clerk
}

func newStaffedCounter(t *testing.T) staffedCounter {
	testrun.Slow(t, "hashes PINs")
	t.Parallel()
	c := newCounter(t)
	c.act("articles/A/stock", `"kind":"received","quantity":"1","cost":"77.77"`).wants(201)
	c.hireWithPINs()
	return staffedCounter{
		counter: c,
		owner:   clerk{c.rig, []string{"Cookie", "comanda_session=owner-session"}},
		eva:     clerk{c.rig, []string{"Cookie", "comanda_session=cashier-session"}},
		tablet:  clerk{c.rig, bearer(cashierToken)},
	}
}

func (r *rig) hireWithPINs() {
	r.t.Helper()
	r.hire()
	r.logInAs("owner")
	for _, name := range []string{"owner", "eva"} {
		r.update(func(tx *outbox.Tx) error {
			_, err := login.In(tx).SetPIN(name, staffPINHash(), "test")
			return err
		})
	}
}

// logInAs opens the session NAME-session.
func (r *rig) logInAs(name string) {
	r.t.Helper()
	r.update(func(tx *outbox.Tx) error {
		_, err := login.In(tx).BeginSession(login.NewSession{Secret: sha256.Sum256([]byte(name + "-session")), Account: name, Password: "$argon2id$", Who: "test"})
		return err
	})
}

func (c staffedCounter) limit(who, rights string) {
	c.t.Helper()
	c.owner.call("PUT", "till/rights", `{`+who+`,`+rights+`}`).wants(200)
}

const (
	userEva  = `"user":"eva"`
	noRights = `"max_discount":"0","granted":[]`
)

// cheapSale sells A, whose price is 120, at another.
func cheapSale(id, price string) string {
	return `{"id":"` + id + `",` + cartOf("cash", `{"sku":"A","price":"`+price+`"}`) + `}`
}

func TestRightsOfCashiersAndTokens(t *testing.T) {
	c := newStaffedCounter(t)
	sale := c.eva.send("till/sales", `{"id":"many",`+cartOf("cash", "B 50")+`}`).entry()
	acts := []struct{ right, path, fields string }{
		{"discount", "till/sales", cartOf("cash", `{"sku":"B","discount":"100%"}`)},
		{"price", "till/sales", cartOf("cash", `{"sku":"B","price":"21"}`)},
		{"free_line", "till/sales", cartOf("cash", `{"name":"Flete","price":"5"}`)},
		{"return", "till/returns", fmt.Sprintf(`"sale":%q,"line_items":[{"line":1,"quantity":"1"}]`, sale.Number)},
		{"cash_out", "till/drawer", `"kind":"out","amount":"1","note":"gas"`},
		{"receive", "till/deliveries", `"line_items":[{"sku":"B","quantity":"1"}]`},
		{"open_drawer", "till/drawer", `"kind":"no_sale","amount":""`},
	}
	// lacks tries every act, and checks which are refused.
	lacks := func(k clerk, want string) {
		t.Helper()
		var refused []string
		for _, act := range acts {
			c.acts++
			body := fmt.Sprintf(`{"id":"act-%d",%s}`, c.acts, act.fields)
			k.send(act.path+"?preview=1", body).wants(200)
			if got := k.send(act.path, body); got.status != 201 {
				got.refused(till.NeedsApproval, `"lacks":["`+act.right+`"]`)
				refused = append(refused, act.right)
			}
		}
		reads(t, strings.Join(refused, " "), want)
	}
	const byDefault = "receive open_drawer"
	lacks(c.owner, "")
	for who, k := range map[string]clerk{userEva: c.eva, `"token":"tablet"`: c.tablet} {
		lacks(k, byDefault)
		c.limit(who, noRights)
		lacks(k, "discount price free_line return cash_out receive open_drawer")
		k.send("till/sales", `{"id":"plain `+k.key[0]+`",`+cartOf("cash", "B 1")+`}`).wants(201)
		c.limit(who, `"max_discount":"99.5","granted":["price","return","receive","open_drawer"]`)
		lacks(k, "discount free_line cash_out")
	}
	c.eva.call("PUT", "till/rights", `{`+userEva+`,"max_discount":"100"}`).wants(403)
	for _, bad := range []string{`"max_discount":"101"`, `"granted":[]`, `"max_discount":"5","granted":["discount"]`, `"max_discount":"5","token":"tablet"`} {
		c.owner.call("PUT", "till/rights", `{`+userEva+`,`+bad+`}`).wants(400)
	}

	c.update(func(tx *outbox.Tx) error {
		_, userErr := login.In(tx).RemoveAccount("eva", "test")
		_, tokenErr := login.In(tx).RevokeToken("tablet", "test")
		return errors.Join(userErr, tokenErr)
	})
	c.hire()
	lacks(c.eva, byDefault)
	lacks(c.tablet, byDefault)
}

func TestApprovalCoversOneAct(t *testing.T) {
	c := newStaffedCounter(t)
	c.limit(userEva, `"max_discount":"10","granted":["price"]`)
	c.limit(`"token":"tablet"`, noRights)
	sale := cheapSale("cart", "100")
	refusal := c.eva.send("till/sales", sale)
	refusal.refused(till.NeedsApproval, `"amount":"10"`, `"lacks":["discount"]`)

	c.eva.approve(refusal, till.Sale, "cart", "eva", staffPIN).refused(till.NoPIN)
	c.eva.approve(refusal, till.Sale, "cart", "owner", "1111").refused(till.WrongPIN, `"amount":"9"`)
	c.tablet.approve(refusal, till.Sale, "cart", "owner", staffPIN).wants(403)
	c.eva.send("till/sales", sale).refused(till.NeedsApproval)
	c.eva.approve(refusal, till.Sale, "cart", "owner", staffPIN).wants(200)

	c.eva.send("till/sales", cheapSale("another cart", "100")).refused(till.NeedsApproval)
	c.eva.send("till/sales", cheapSale("cart", "1")).refused(till.ApprovalDiffers, "ask for a new one")
	c.eva.send("till/sales", strings.Replace(sale, "{", `{"till":"2",`, 1)).refused(till.ApprovalDiffers)
	c.tablet.send("till/sales", sale).refused(till.ApprovalDiffers)
	c.holds(0, 0, 0)

	booked := c.eva.send("till/sales", sale).entry()
	reads(t, []any{booked.Who, booked.Approver, booked.Number.N}, "[eva owner 1]")
	c.tablet.send("till/sales", sale).wants(200, `"repeat":true`, `"who":"eva","approver":"owner"`)
	c.holds(1, 1, 1)
}

func TestSwitchByPIN(t *testing.T) {
	c := newStaffedCounter(t)
	c.update(func(tx *outbox.Tx) error {
		return login.In(tx).SetAccount("rosa", login.RoleView, "$argon2id$", "test")
	})
	c.logInAs("rosa")
	clerk{rig: c.rig}.switchTo("owner", staffPIN).wants(401)
	clerk{c.rig, []string{"Cookie", "comanda_session=rosa-session"}}.switchTo("eva", staffPIN).wants(403)
	c.tablet.switchTo("owner", staffPIN).wants(403)
	c.eva.switchTo("rosa", staffPIN).refused(till.NoPIN)
	c.eva.switchTo("\u00a0", staffPIN).refused(till.NoPIN)
	c.eva.switchTo("owner", "7501055300075").refused(till.BadPIN)

	c.limit(userEva, noRights)
	sale := `{"id":"pending",` + cartOf("cash", "B 1") + `}`
	c.eva.send("till/sales", sale).wants(201)
	owner := c.eva.become("owner")
	c.eva.call("GET", "till", "").wants(401)
	owner.send("till/sales", sale).wants(200, `"repeat":true`, `"who":"eva"`)
	booked := owner.send("till/sales", cheapSale("hers", "1")).entry()
	reads(t, []any{booked.Who, booked.Approver}, "[owner ]")
	owner.call("GET", "stats", "").wants(403)
	if article := owner.call("GET", "articles/A", "").wants(200); strings.Contains(article.body, "77.77") {
		t.Errorf("a PIN shows a cost: %s", article.body)
	}

	eva := c.owner.become("eva")
	c.owner.call("GET", "stats", "").wants(401)
	eva.send("till/sales", cheapSale("evas", "1")).refused(till.NeedsApproval)
}

// Tries are counted before they are checked, and for switches and approvals together.
func TestParallelGuessesLockAPIN(t *testing.T) {
	c := newStaffedCounter(t)
	refusal := c.eva.send("till/drawer", `{"id":"peek","kind":"no_sale"}`)
	var guessers sync.WaitGroup
	var wrong atomic.Int64
	for range 2 { // as many as hash at once, so that none waits
		guessers.Go(func() {
			for range 4 {
				for _, got := range []reply{c.eva.switchTo("owner", "1111"), c.eva.approve(refusal, till.DrawerOpened, "peek", "owner", "1111")} {
					if strings.Contains(got.body, string(till.WrongPIN)) {
						wrong.Add(1)
					}
				}
			}
		})
	}
	guessers.Wait()
	reads(t, []any{wrong.Load(), c.count(`SELECT count(*) FROM operator_log WHERE action = 'wrong PIN'`)}, "[9 10]")
	c.eva.switchTo("owner", staffPIN).refused(till.PINLocked)
	c.eva.call("GET", "till/staff", "").wants(200, `{"name":"owner","owner":true,"locked":true}`)
}

func TestCashierReceivesADelivery(t *testing.T) {
	c := newStaffedCounter(t)
	c.owner.call("PUT", "articles/U", `{"name":"Recarga","price":"10","untracked":true}`).wants(201)
	delivery := func(second string) string {
		return `{"id":"truck","note":"Lala","line_items":[{"sku":"A","quantity":"24"},` + second + `]}`
	}
	for second, code := range map[string]till.Code{
		`{"sku":"Z","quantity":"1"}`:            till.NoArticle,
		`{"sku":"U","quantity":"1"}`:            till.NoStockKept,
		`{"sku":"B","quantity":"1.5"}`:          till.WholePieces,
		`{"sku":"B","quantity":"-1"}`:           till.BadQuantity,
		`{"sku":"B","quantity":"012345678905"}`: till.Scanned,
	} {
		c.owner.send("till/deliveries", delivery(second)).refused(code, `"line":2`)
	}
	c.eva.send("till/deliveries", delivery(`{"sku":"B","quantity":"1","cost":"1"}`)).wants(400, "cost")

	whole := delivery(`{"sku":"K","quantity":"2,5"},{"sku":"A","quantity":"24"}`)
	refusal := c.eva.send("till/deliveries", whole)
	c.eva.approve(refusal, till.Delivery, "truck", "owner", staffPIN).wants(200)
	first := c.eva.send("till/deliveries", whole).wants(201, `"who":"eva","approver":"owner"`)
	number := first.entry().Number.String()
	for _, seen := range []reply{refusal, first, c.eva.send("till/deliveries", whole).wants(200), c.eva.call("GET", "till/journal/"+number, "").wants(200)} {
		if strings.Contains(seen.body, "77.77") {
			t.Errorf("a cashier is shown a cost: %s", seen.body)
		}
	}
	c.owner.call("GET", "articles/A", "").wants(200, `"stock":"59"`, `"cost":"77.77"`)
	c.owner.call("GET", "articles/K/stock", "").wants(200, `"change":"2.5"`, `"note":"`+number+` · Lala"`, `"who":"eva"`)
	c.owner.call("GET", "till", "").wants(200, `"drawers":[]`)

	c.limit(userEva, `"max_discount":"0","granted":["receive"]`)
	c.eva.send("articles/A/stock", `{"id":"1","kind":"received","quantity":"1"}`).wants(403)
}

// staff asks for each response of the routes of PINs, rights and deliveries.
func (a answered) staff() {
	a.do("PUT", "/api/articles/A", `{"price":"10","currency":"MXN"}`, 201)
	a.r.hireWithPINs()
	asOwner := func(method, path, body string, status int) {
		a.do(method, "/api/till/"+path, body, status, "Content-Type", "application/json", "Cookie", "comanda_session=owner-session")
	}
	asOwner("POST", "deliveries", `{"id":"1","line_items":[{"sku":"A","quantity":"1"}]}`, 201)
	asOwner("POST", "deliveries", `{"id":"1","line_items":[{"sku":"A","quantity":"1"}]}`, 200)
	asOwner("POST", "deliveries", `{"id":"1","line_items":[]}`, 409)
	asOwner("PUT", "rights", `{"user":"eva",`+noRights+`}`, 200)
	asOwner("PUT", "rights", `{"user":"owner",`+noRights+`}`, 404)
	asOwner("GET", "rights", "", 200)
	asOwner("GET", "staff", "", 200)
	act := `"kind":"sale","id":"1","digest":"` + strings.Repeat("0", 32) + `",`
	asOwner("POST", "approvals", `{`+act+`"name":"eva","pin":"`+staffPIN+`"}`, 409)
	asOwner("POST", "approvals", `{`+act+`"name":"owner","pin":"`+staffPIN+`"}`, 200)
	asOwner("POST", "switch", `{"name":"nobody","pin":"`+staffPIN+`"}`, 409)
	asOwner("POST", "switch", `{"name":"eva","pin":"`+staffPIN+`"}`, 200)
}
