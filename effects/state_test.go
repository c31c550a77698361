package effects

import (
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/schema/retryafter"
	"comanda/store/outbox"
)

// weighed classifies an answer such as `200 {"id":1}` to a refund of 21.50.
func weighed(t *testing.T, c TargetConfig, text string, h http.Header) outbox.Reply {
	status, body, _ := strings.Cut(text, " ")
	code, _ := strconv.Atoi(status)
	target := NewTarget(c, failing{})
	a := target.read(t.Context(), &http.Response{StatusCode: code, Header: h, Body: io.NopCloser(strings.NewReader(body))}, maxAnswer)
	return target.weigh(a, outbox.Request{Body: []byte(`{"amount":21.50}`)})
}

func TestStatesInASuccess(t *testing.T) {
	for _, c := range []struct {
		conf    TargetConfig
		want    outbox.Evidence
		answers []string
	}{
		{TargetConfig{}, outbox.Happened, []string{`200 {"error":false}`, `200 {"error":""}`, `200 {"error":0}`, `200 {"error":{ }}`, `200 {"error":[]}`,
			`200 {"id":1,"billing_address":{"state":"CA"},"metadata":{"status":"vip"}}`, `200 {"id":1,"status":"succeeded","order":{"status":"cancelled"}}`,
			`200 {"result":"re_1"}`, `200 {"status":200}`, `200 {"status":null}`}},
		{TargetConfig{}, outbox.Accepted, []string{`201 {"status":"received"}`, `202 {"status":"ok"}`, `200 {"State":"IN-PROCESS"}`, `200 {"pending":true}`,
			`200 {"status":"ok","data":{"refund":{"status":"requires_action"}}}`, `200 {"status":"ok","payment":{"status":"pending"}}`}},
		{TargetConfig{}, outbox.Failed, []string{`200 {"pspReference":"p","resultCode":"Refused"}`, `200 {"id":1,"approved":false}`, `200 {"id":1,"status":{"code":"DECLINED"}}`,
			`200 {"id":1,"status":"ok","refunds":[{"status":"failed"}]}`, `202 {"id":1,"result":"denied"}`, `200 {"id":1,"payment_status":"failed"}`,
			`200 {"id":1,"status":"ok","paymentState":"failed"}`}},
		{TargetConfig{}, outbox.Unknown, []string{`200 {"data":{"refundCreate":{"userErrors":[{"message":"no"}]}}}`, `200 {"data":{"success":false}}`, `202 <html>`,
			`200 {"statusCode":402}`, `200 {"isSuccess":false}`, `200 {"failure_reason":"lost_card"}`, `200 {"ACK":"Failure"}`}},
		{TargetConfig{}, outbox.Doubtful, []string{`200 {"status":3}`, `200 {"status":["failed"]}`, `200 {"estado":"rechazado"}`, `200 {"id":1,"result":"insufficient_funds"}`, `200 {"refund":{"state":"hecho"}}`}},
		{TargetConfig{SuccessWords: []string{"Hecho", "received"}}, outbox.Happened, []string{`200 {"refund":{"state":"HECHO"}}`, `201 {"status":"received"}`}},
		{TargetConfig{AcceptAny: true}, outbox.Happened, []string{`202`, `200 {"status":"pending"}`, `200 {"status":"hecho"}`}},
		{TargetConfig{Done202: true}, outbox.Happened, []string{`202 {}`, `202 {"status":"queued"}`}},
		{TargetConfig{RejectCodes: []string{"no_sku"}}, outbox.Rejected, []string{`404 {"code":"no_sku"}`, `405 {"error":{"code":"no_sku"}}`}},
	} {
		for _, text := range c.answers {
			if r := weighed(t, c.conf, text, nil); r.Evidence != c.want {
				t.Errorf("%s is %+v, want %s", text, r, c.want)
			}
		}
	}
}

func TestStoredAnswers(t *testing.T) {
	for text, want := range map[string]outbox.Reply{
		`500 {}`: {Evidence: outbox.Unknown, Final: true}, `403 {}`: {Evidence: outbox.Unknown, Final: true}, `409 {}`: {Evidence: outbox.Unknown},
		`202 {}`: {Evidence: outbox.Accepted}, `200 {"amount":2150}`: {Evidence: outbox.Happened}, `200 {"amount":"215.00"}`: {Evidence: outbox.Doubtful, Final: true},
	} {
		r := weighed(t, TargetConfig{}, text, http.Header{"Idempotent-Replayed": {"true"}})
		if r.Evidence != want.Evidence || r.Final != want.Final || !r.Replayed || r.Unreachable {
			t.Errorf("%s is %+v, want %+v", text, r, want)
		}
	}
	if r := weighed(t, TargetConfig{}, `500 {}`, http.Header{"Idempotent-Replayed": {"false"}}); r.Replayed || r.Final {
		t.Errorf("an answer that is marked as new is %+v", r)
	}
}

// Every example in the manual's table has its row's outcome, every status with a meaning stands there, and so does every word.
func TestOutcomesInTheManual(t *testing.T) {
	for _, page := range []string{"services.md", "services.es.md"} {
		text, err := os.ReadFile("../handlers/manual/" + page)
		if err != nil {
			t.Fatal(err)
		}
		listed, outcomes := map[string]bool{}, map[string]bool{}
		for _, row := range regexp.MustCompile("(?m)^\\| `([a-z ]+)` \\|(.*)").FindAllStringSubmatch(string(text), -1) {
			for _, example := range regexp.MustCompile("`(([1-5][0-9][0-9])( [^`]*)?)`").FindAllStringSubmatch(row[2], -1) {
				answer := example[1]
				if example[3] == "" {
					answer += " {}"
				}
				listed[example[2]], outcomes[row[1]] = true, true
				if r := weighed(t, TargetConfig{}, answer, nil); string(r.Evidence) != row[1] {
					t.Errorf("%s says that %s is %s, and it is %s", page, answer, row[1], r.Evidence)
				}
			}
		}
		for status := 300; status < 600; status++ {
			if r := weighed(t, TargetConfig{}, strconv.Itoa(status)+" {}", nil); r.Evidence != outbox.Unknown && !listed[strconv.Itoa(status)] {
				t.Errorf("%s does not say that %d is %s", page, status, r.Evidence)
			}
		}
		if len(outcomes) != 9 {
			t.Errorf("%s has examples for %v, want all nine outcomes of an answer", page, outcomes)
		}
		for _, words := range [][]string{doneWords, slices.Concat(receivedWords, pendingWords), failedWords, stateNames} {
			if list := strings.Join(words, ","); !strings.Contains(bare(string(text)), list) {
				t.Errorf("%s does not list %s", page, list)
			}
		}
	}
}

func TestKeysOnTheWire(t *testing.T) {
	o := outbox.Outgoing{Work: outbox.Work{EffectKey: "refund:ORD-1"}}
	if key := plainKey(o); key != "refund:ORD-1" {
		t.Errorf("a file from before names sends %s", key)
	}
	o.Shop = "centro"
	if got := plainKey(o) + " " + uuidKey(o); got != "centro_refund_ORD-1 dd5a4dfe-1f4e-8437-98a7-db6221e90bbd" {
		t.Errorf("the keys of a named shop have changed: %s", got)
	}
	taken := regexp.MustCompile(`^[A-Za-z0-9_-]{1,255}$`)
	random, of := rand.New(rand.NewPCG(1, 2)), map[string]outbox.Outgoing{}
	for range 5000 {
		o = outbox.Outgoing{Shop: []string{"a", "a-b", "b"}[random.IntN(3)], Retired: random.IntN(3)}
		for range 1 + random.IntN(4) {
			o.EffectKey += []string{"b", "-", "_", ":", "/", "ñ", strings.Repeat("x", 130)}[random.IntN(7)]
		}
		for _, key := range []string{plainKey(o), uuidKey(o)} {
			if other, twice := of[key]; (twice && other != o) || !taken.MatchString(key) {
				t.Fatalf("%q is the key of %+v and of %+v", key, o, other)
			}
			of[key] = o
		}
	}
	e := rawGateway(t, answers(200, `{}`))
	NewTarget(TargetConfig{URL: e.url, Timeout: time.Minute, KeyHeader: "PayPal-Request-Id"}, nil).Send(t.Context(), outbox.Request{Key: "k"})
	if h := e.last.Header; h.Get("PayPal-Request-Id") != "k" || h.Get("Idempotency-Key") != "" {
		t.Errorf("with a header of its own: %v", h)
	}
}

func TestRetryAfterCountsFromTheAnswersDate(t *testing.T) {
	h := http.Header{"Date": {"Fri, 25 Dec 2026 10:00:00 GMT"}, "Retry-After": {"Fri, 25 Dec 2026 10:00:02 GMT"}}
	for _, year := range []int{1970, 2030} {
		if wait := retryafter.Read(h, time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)); wait != 2*time.Second {
			t.Errorf("a box in %d waits %s", year, wait)
		}
	}
}
