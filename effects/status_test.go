package effects

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"comanda/store/outbox"
)

// breaksOff at the end of a body in these tests stands for a connection that ends there.
const breaksOff = "\x01"

// answered is the reply to a request that a target answers with a status and a body.
func answered(t *testing.T, c TargetConfig, request outbox.Request, status int, contentType, body string) outbox.Reply {
	body, cut := strings.CutSuffix(body, breaksOff)
	var from io.Reader = strings.NewReader(body)
	if cut {
		from = io.MultiReader(from, iotest.ErrReader(io.ErrUnexpectedEOF))
	}
	target := NewTarget(c, failing{})
	res := &http.Response{StatusCode: status, Header: http.Header{"Content-Type": {contentType}}, Body: io.NopCloser(from)}
	return target.weigh(target.read(t.Context(), res, maxAnswer), request).Hiding(target.redact)
}

// judging is the dialect of a table with an answer, which leaves each to comanda.
type judging struct{ ownFormat }

func (judging) HasAnswer() bool { return true }

func TestStatusDecides(t *testing.T) {
	takesAny := TargetConfig{Name: "mail", AcceptAny: true}
	for _, body := range []string{`{"id":1,"status":"failed"}`, `{"ok":false}`, `{"error":"no"}`, `{"status":"pending"}`, `{"status":"parked"}`,
		`{"a":1,"a":2}`, `<html>Log in`, `Error: no`, `{"id":` + breaksOff, strings.Repeat("a", maxAnswer+1)} {
		r := answered(t, takesAny, outbox.Request{}, 200, "", body)
		if r.Evidence != outbox.Happened || r.Unreachable || strings.Contains(r.Detail, "but") {
			t.Errorf("%.40q is %+v", body, r)
		}
	}
	for _, c := range []struct {
		conf   TargetConfig
		status int
		body   string
		want   outbox.Evidence
	}{
		{TargetConfig{Name: "refund", AcceptAny: true}, 200, `{"refund":{"id":1,"status":"failed"}}`, outbox.Failed},
		{TargetConfig{Name: "refund.stripe", AcceptAny: true}, 200, `{"ok":false}`, outbox.Unknown},
		{TargetConfig{Name: "inventory", AcceptAny: true}, 200, `{"ok":false}`, outbox.Unknown},
		{TargetConfig{Name: "mail"}, 200, `{"data":{"id":1,"status":"failed"}}`, outbox.Doubtful},
		{TargetConfig{Name: "mail", AcceptAny: true, Dialect: stubborn{verdict: "failed"}}, 200, `{}`, outbox.Failed},
		{plainService, 422, strings.Repeat("a", maxAnswer+1), outbox.Rejected},
		{plainService, 422, "<html>" + strings.Repeat("a", maxAnswer), outbox.Unknown},
	} {
		if r := answered(t, c.conf, outbox.Request{}, c.status, "", c.body); r.Evidence != c.want {
			t.Errorf("%d %.40s is %s for %+v, want %s", c.status, c.body, r.Evidence, c.conf, c.want)
		}
	}
}

func TestRepeatedPayloadIsNoFailure(t *testing.T) {
	for _, c := range []struct {
		sent, answer string
		want         outbox.Evidence
	}{
		{`{"status":"canceled"}`, `{"id":7,"status":"canceled"}`, outbox.Happened},
		{`{"data":{"payment_status":"failed"}}`, `{"paymentStatus":"FAILED"}`, outbox.Happened},
		{`{"error":{"a":"\u00e9","b":1},"success":false}`, `{"success":"false","error":{"b":1,"a":"é"}}`, outbox.Happened},
		{`{"status":"pending","state":"CA"}`, `{"state":"CA","status":"pending"}`, outbox.Happened},
		{`{"text":"Error: disk full"}`, `Error: disk full`, outbox.Happened},
		{`false`, `false`, outbox.Happened},
		{`data%5Bstatus%5D=failed`, `{"status":"failed"}`, outbox.Happened},
		{`{"id":7,"status":"canceled"}`, `{"id":7,"status":"failed"}`, outbox.Failed},
		{`{"status":"canceled"}`, `{"status":"canceled","error":"no such user"}`, outbox.Unknown},
		{`{"user":{"name":"Ana","status":"failed"}}`, `{"id":7,"name":"Ana","status":"failed"}`, outbox.Happened},
		{`{"to":"Ana","prev":{"ok":false}}`, `{"ok":false}`, outbox.Unknown},
		{`{"history":[{"at":1,"status":"failed"}]}`, `{"id":7,"status":"failed"}`, outbox.Failed},
		{`{"history":[{"data":{"status":"failed"}}]}`, `{"id":7,"status":"failed"}`, outbox.Failed},
		{`{"data":[{"ok":false},{"ok":true}]}`, `{"ok":false}`, outbox.Unknown},
		{`prev%5Bok%5D=false`, `{"ok":false}`, outbox.Unknown},
		{`{"urgent":false}`, `{"ok":false}`, outbox.Unknown},
		{`{"urgent":false}`, `false`, outbox.Doubtful},
	} {
		request := outbox.Request{Body: []byte(c.sent)}
		if strings.Contains(c.sent, "=") {
			request.Header = map[string]string{"Content-Type": "application/x-www-form-urlencoded"}
		}
		if r := answered(t, plainService, request, 200, "", c.answer); r.Evidence != c.want || nestedFailureOf(r) != "" {
			t.Errorf("%s is %+v after %s, want %s", c.answer, r, c.sent, c.want)
		}
	}
}

func TestBeginningOfARefusal(t *testing.T) {
	const reason = "email is not valid"
	for _, c := range []struct{ contentType, body, want string }{
		{"", reason + "\n", reason},
		{"", `{"detail":[{"loc":["body","email"],"msg":"` + reason + `"}]}`, reason},
		{"", `{"error":"Bad Request","message":["` + reason + `"]}`, reason},
		{"", `{"code":"E1","reason":"` + reason + `"}`, reason},
		{"", `{"message":"Bad request","code":"mailbox_full"}`, "mailbox_full"},
		{"", `{"message":"Invalid","errors":{"max_length":160}}`, `"max_length":160`},
		{"", `["direcci\u00f3n"]`, "dirección"},
		{"text/xml", `<?xml version="1.0"?><e xmlns="urn:x" why="` + reason + `"/>`, `<e why="` + reason},
		{"text/html", "<html><style>" + strings.Repeat("p{}", 9000) + "</style><h1>No</h1>\n<p>" + reason + " &amp; more", "No " + reason + " & more"},
		{"text/plain; charset=Shift_JIS", "\x82\xa0", "あ"},
		{"text/plain; charset=ISO-8859-1", "direcci\xf3n", "dirección"},
		{"", "\xff\xfen\x00o\x00!\x00", "no!"},
		{"", reason + strings.Repeat(" and so on", maxAnswer), reason},
		{"", reason + breaksOff, reason + "…"},
		{"", "año \xc3" + breaksOff, "año…"},
		{"", "a\x1b[2J\r\nb\u202ec", "a [2J b c"},
	} {
		for _, conf := range []TargetConfig{{Name: "refund"}, {Name: outbox.Centre}, {Name: "mail", AcceptPlain: true}} {
			for _, status := range []int{403, 422, 500} {
				r := answered(t, conf, outbox.Request{}, status, c.contentType, c.body)
				bounded := utf8.RuneCountInString(r.Detail) < 2*shownRunes
				if !strings.Contains(r.Detail, c.want) || !bounded {
					t.Errorf("%s shows %d %.60q as %.200q, want %q in it", conf.Name, status, c.body, r.Detail, c.want)
				}
			}
		}
	}
	for _, body := range []string{"Error: " + reason, `{"ok":false,"why":"` + reason + `"}`} {
		if r := answered(t, plainService, outbox.Request{}, 200, "", body); r.Reason().Cause.Args.Get("text") != body {
			t.Errorf("200 %s is shown as %+v", body, r)
		}
	}
	if r := answered(t, TargetConfig{}, outbox.Request{}, 422, "", `{"status":422,"message":"`+reason+`"}`); r.Detail != "422 Unprocessable Entity: "+reason {
		t.Errorf("a message that says all is shown as %q", r.Detail)
	}
}

// Wherever the bound or the connection cuts an answer, and however it is escaped, no telling part of a secret is left.
func TestBeginningHoldsNoSecret(t *testing.T) {
	conf := TargetConfig{Name: "mail", AcceptPlain: true, Token: "QZXJ/KV&W9", URL: "http://127.0.0.1/in/QZXH00K1234"}
	private := outbox.Outgoing{Private: `{"name":"Qzxéñez"}`}
	for _, secret := range []string{"QZXJ/KV&W9", `QZXJ\/KV\u0026W9`, "QZXJ&#47;KV&amp;W9", "QZXJ%2fKV%26W9", "QZXH00K1234", `\nQzx\u00e9\u00f1ez`, "%20Qzx%C3%A9%C3%B1ez"} {
		var bodies []string
		for n := range len(secret) + 1 {
			bodies = append(bodies, `["`+strings.Repeat(".", shownRunes-n)+secret+`"]`, `{"message":"`+strings.Repeat(".", 200-n)+secret+`"}`)
			bodies = append(bodies, `["`+secret[:n]+breaksOff)
		}
		for _, body := range bodies {
			r := answered(t, conf, outbox.Request{}, 422, "", body).Hiding(private.Hide)
			if kept := r.Detail + string(r.Cause.Args); strings.Contains(strings.ToUpper(kept), "QZX") {
				t.Errorf("%s is kept as %s", strings.ReplaceAll(body, "..", ""), strings.ReplaceAll(kept, "..", ""))
			}
		}
	}
}
