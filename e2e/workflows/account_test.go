package workflows

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// platform is a gateway that ignores idempotency keys, and finds a charge only in the account that a header names.
type platform struct {
	*comandatest.Box
	t *testing.T

	charges       []string // each is ACCOUNT/KEY
	reads         []string // each is PATH ACCOUNT
	losesRequest  bool
	losesResponse bool
}

const byPayload = `payload-headers = { Gateway-Account = ".account" }`

func openPlatform(t *testing.T, settings string) *platform {
	p := &platform{t: t}
	p.Box = comandatest.Open(t, p.options(settings))
	return p
}

func (p *platform) options(settings string) comandatest.Options {
	return comandatest.Options{Services: p, Settings: `[effect.charge]
url        = "https://gateway.example/charge"
key-ttl    = "0s"
lookup-url = "https://gateway.example/lookup?key={key}"
` + settings}
}

func (p *platform) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	account := r.Header.Get("Gateway-Account")
	if r.Method == http.MethodGet {
		p.reads = append(p.reads, r.URL.Path+" "+account)
		if r.URL.Path == "/lookup" && !slices.Contains(p.charges, account+"/"+r.FormValue("key")) {
			w.WriteHeader(http.StatusNotFound)
		}
		fmt.Fprint(w, `{"id":"c1"}`)
		return
	}
	if !p.losesRequest {
		p.charges = append(p.charges, account+"/"+r.Header.Get("Idempotency-Key"))
	}
	if p.losesRequest || p.losesResponse {
		p.losesRequest, p.losesResponse = false, false
		panic(http.ErrAbortHandler)
	}
	fmt.Fprint(w, `{"id":"c1"}`)
}

func (p *platform) add(cart, account string) {
	p.Add(enqueue.Ticket{Type: "charge", Key: cart, AggregateID: cart, Payload: fmt.Appendf(nil, `{"account":%q}`, account)})
}

// charge adds a ticket, and lets its lookup's grace pass.
func (p *platform) charge(cart, account string) {
	p.add(cart, account)
	p.Drain()
	p.Advance(time.Hour)
}

// hasChargedEachOnce also requires the reads that the gateway has got, without their repeats.
func (p *platform) hasChargedEachOnce(reads ...string) {
	p.t.Helper()
	tickets := p.Tickets("charge")
	isOpen := func(t outbox.Ticket) bool { return t.Status != outbox.StatusDone }
	if len(p.charges) != len(tickets) || slices.ContainsFunc(tickets, isOpen) {
		p.t.Errorf("the charges are %q for the tickets %+v", p.charges, tickets)
	}
	if got := slices.Compact(p.reads); !slices.Equal(got, reads) {
		p.t.Errorf("the reads are %q, want %q", got, reads)
	}
}

func TestLookupAsksTheAccountOfItsSend(t *testing.T) {
	t.Parallel()
	p := openPlatform(t, byPayload)
	p.charge("cart-1", "")
	p.losesResponse = true
	p.charge("cart-2", "seller-7")
	p.hasChargedEachOnce("/lookup seller-7")
}

func TestLookupKeepsItsAccountWhenTheSettingsChange(t *testing.T) {
	testrun.Slow(t, "a database for each change")
	t.Parallel()
	const fixed = `headers = { Gateway-Account = "seller-1" }`
	for _, c := range []struct{ before, after, account string }{
		{byPayload, "", "seller-7"},
		{byPayload, `payload-headers = { Gateway-Account = "[1]" }`, "seller-7"},
		{byPayload, fixed, "seller-7"},
		{"", byPayload, ""},
		{"", fixed, ""},
		{fixed, `headers = { Gateway-Account = "seller-2" }`, "seller-1"},
	} {
		p := openPlatform(t, c.before)
		p.losesResponse = true
		p.add("cart-1", "seller-7")
		p.Drain()
		p.Stop()
		p.reads = nil
		p.Start(p.options(c.after))
		p.Advance(time.Hour)
		p.hasChargedEachOnce("/lookup " + c.account)
	}
}

// A lookup that finds nothing is tested on a finished ticket, which has an account of its own.
func TestLookupIsTestedInTheAccountOfTheFinishedTicket(t *testing.T) {
	t.Parallel()
	p := openPlatform(t, byPayload)
	p.charge("cart-1", "seller-1")
	p.charge("cart-2", "seller-2")
	if output, err := p.Command("forget", "cart-2", "--yes"); err != nil { // which erases its account
		t.Fatal(output, err)
	}
	p.losesRequest = true
	p.charge("cart-3", "seller-3")
	p.hasChargedEachOnce("/lookup seller-3", "/lookup seller-1")
}

func TestAskURLHasTheAccountOfItsSend(t *testing.T) {
	t.Parallel()
	p := openPlatform(t, byPayload+"\nask-url = '/customer'")
	p.charge("cart-1", "seller-7")
	p.hasChargedEachOnce("/customer seller-7")
}
