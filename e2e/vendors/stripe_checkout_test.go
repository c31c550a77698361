package vendors

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/effects"
	"comanda/store/outbox"
)

const stepKey = "comanda.step:run:session:0"

func TestOutcomeOfACheckout(t *testing.T) {
	r := newRig(t, "effect/stripe-checkout-outcome")
	r.ticket.EffectKey = stepKey
	paidBy := func(charge string) string {
		return `"status":"complete","payment_intent":{"id":"pi_1","status":"succeeded","latest_charge":{"amount_captured":8000,` + charge + `}}`
	}
	for session, want := range map[string]string{
		paidBy(`"amount_refunded":0`):                    `{"amount":8000,"payment":"pi_1","status":"paid"}`,
		paidBy(`"amount_refunded":500`):                  `{"amount":7500,"payment":"pi_1","status":"paid"}`,
		paidBy(`"amount_refunded":8000,"refunded":true`): `{"amount":0,"payment":"pi_1","status":"refunded"}`,
		paidBy(`"amount_refunded":0,"disputed":true`):    `{"amount":8000,"payment":"pi_1","status":"disputed"}`,

		`"status":"complete","amount_total":0`: `{"amount":0,"payment":null,"status":"paid"}`,
		`"status":"expired","amount_total":0`:  `{"amount":0,"payment":null,"status":"unpaid"}`,

		`"status":"expired","payment_intent":{"id":"pi_1","status":"canceled"}`:                 `{"amount":0,"payment":"pi_1","status":"unpaid"}`,
		`"status":"complete","payment_intent":{"id":"pi_1","status":"requires_payment_method"}`: `{"amount":0,"payment":"pi_1","status":"unpaid"}`,
	} {
		r.answer = `{"id":"cs_1","object":"checkout.session",` + session + `}`
		got := r.Lookup(t.Context(), r.ticket)
		if got.Lookup != outbox.Found || got.Result != want {
			t.Errorf("%s is %s with %s, want %s: %s", session, got.Lookup, got.Result, want, got.Detail)
		}
	}
}

func TestOpenSessionIsUnchanged(t *testing.T) {
	for _, preset := range []string{"effect/stripe-checkout-outcome", "effect/stripe-checkout-expire"} {
		r := newRig(t, preset)
		r.answer = `{"id":"cs_1","object":"checkout.session","status":"open"}`
		got := r.Lookup(t.Context(), r.ticket)
		if !got.IsUnchanged {
			t.Errorf("%s: %+v", preset, got)
		}
	}
}

// sessionList is an account with endless pages of sessions, as large as Stripe's. Each page is an hour older than the one before.
type sessionList struct {
	newest  int64 // in Unix seconds
	key     string
	keyPage int // the page that has the session with that key; 0 for none
	hangsAt int // the page that never comes; 0 for none
	pages   int // that were asked for
}

func (l *sessionList) RoundTrip(req *http.Request) (*http.Response, error) {
	after := req.URL.Query().Get("starting_after")
	if l.pages > 0 && after != fmt.Sprint("cs_", l.pages) {
		return nil, fmt.Errorf("page %d begins after %q", l.pages+1, after)
	}
	l.pages++
	if l.pages == l.hangsAt {
		<-req.Context().Done()
		return nil, req.Context().Err()
	}
	key := "another"
	if l.pages == l.keyPage {
		key = l.key
	}
	page := fmt.Sprintf(`{"object":"list","has_more":true,"data":[{"id":"cs_%d","created":%d,"metadata":{"comanda_key":%q}}]%s}`,
		l.pages, l.newest-int64(l.pages)*3600, key, strings.Repeat(" ", 400<<10))
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(page))}, nil
}

func lookUpSession(ctx context.Context, r *rig, list *sessionList, orderedAt any) outbox.Finding {
	list.key = r.ticket.Key
	r.ticket.EffectKey = stepKey
	r.ticket.Payload = fmt.Sprintf(`{"mode":"payment","metadata":{"ordered_at":%v}}`, orderedAt)
	settings := effects.TargetConfig{Name: r.config.Name, URL: r.config.URL, Timeout: time.Minute, Dialect: r.config.Dialect}
	return effects.NewTarget(settings, list).Lookup(ctx, r.ticket)
}

func TestSessionIsAbsentOnlyAnHourBeforeItsOrder(t *testing.T) {
	r := newRig(t, "effect/stripe-checkout")
	now := time.Now().Unix()
	for _, c := range []struct {
		orderedAt any
		keyPage   int
		want      outbox.LookupResult
		pages     int
	}{
		{now - 2*3600, 3, outbox.Found, 3},
		{now - 2*3600, 0, outbox.Absent, 4},
		{"null", 6, outbox.Found, 6},
		{`"yesterday"`, 6, outbox.Found, 6},
		{now * 1000, 0, outbox.Unclear, 50},
	} {
		list := &sessionList{newest: now, keyPage: c.keyPage}
		got := lookUpSession(t.Context(), r, list, c.orderedAt)
		hasResult := strings.Contains(got.Result, fmt.Sprintf(`"id":"cs_%d"`, c.keyPage))
		if got.Lookup != c.want || list.pages != c.pages || hasResult != (c.want == outbox.Found) {
			t.Errorf("%+v: %s after %d pages, with %q: %s", c, got.Lookup, list.pages, got.Result, got.Detail)
		}
	}
}

func TestListThatOutlastsTheTimeoutIsNoOutage(t *testing.T) {
	r := newRig(t, "effect/stripe-checkout")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		got := lookUpSession(ctx, r, &sessionList{newest: time.Now().Unix(), hangsAt: 3}, "null")
		if got.Lookup != outbox.CouldNotAsk || got.Unreachable {
			t.Errorf("%+v", got)
		}
	})
}

// The payloads are those that an earlier release has sent without an error, and one whose input lacks the order's time.
func TestCheckoutPutsItsKeyIntoAnyMetadata(t *testing.T) {
	r := newRig(t, "effect/stripe-checkout")
	for _, metadata := range []string{`null`, `""`, `[]`, `{}`, `{"ordered_at":null}`} {
		r.ticket.Payload = `{"metadata":` + metadata + `}`
		l, err := r.letter(t)
		if err != nil || string(l.Body) != "metadata%5Bcomanda_key%5D="+l.Key {
			t.Errorf("%s sends %s: %v", metadata, l.Body, err)
		}
	}
}

// A key may lack the right to read Charges or PaymentIntents, so a lookup reads either only where nothing else can tell.
func TestLookupReadsNoMoreThanItNeeds(t *testing.T) {
	const payment = `{"id":"71","object":"payment_intent","latest_charge":"ch_1","amount":1990,`
	const held, captured = payment + `"status":"requires_capture","amount_received":0}`, payment + `"status":"succeeded","amount_received":1990}`
	for _, c := range []struct{ preset, response, lastPath string }{
		{"stripe-authorize", held, "/v1/payment_intents/71"},
		{"stripe-authorize", captured, "/v1/payment_intents/71?expand[]=latest_charge"},
		{"stripe-capture", held, "/v1/payment_intents/pi_1"},
		{"stripe-capture", captured, "/v1/payment_intents/71?expand[]=latest_charge"},
		{"stripe-checkout-expire", `{"object":"list","data":[{"status":"succeeded"}]}`, "/v1/charges?limit=100&payment_intent=71"},
		{"stripe-checkout-expire", `{"object":"list","data":[]}`, "/v1/payment_intents/71"},
	} {
		r := newRig(t, "effect/"+c.preset)
		r.outcome(t, "follow", http.StatusOK, c.response)
		last := r.seen[len(r.seen)-1].Path
		if last != c.lastPath {
			t.Errorf("%+v is read by %s", c, last)
		}
	}
}
