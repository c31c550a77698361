package target

import (
	"fmt"
	"strings"
	"testing"

	"comanda/store/outbox"
)

func TestPayloadHeaders(t *testing.T) {
	d, err := New([]Config{{Verbatim: true, PayloadHeaders: map[string]string{"traceparent": ".trace.parent", "x-to": ".to"}}}, 0, "http://127.0.0.1/", "")
	if err != nil {
		t.Fatal(err)
	}
	for payload, want := range map[string]string{
		`{"trace":{"parent":"00-a-01"}}`: "map[Traceparent:00-a-01] <nil>",
		`{"to":9007199254740993}`:        "map[X-To:9007199254740993] <nil>",
		`{"trace":"flat","to":""}`:       "map[] <nil>",
		`[1]`:                            "map[] <nil>",
		`{"to":"a\r\nX-Other: b"}`:       "X-To has a line break",
		`{"to":{"a":1}}`:                 "X-To is no text",
		`{"to":"` + strings.Repeat("a", maxPayloadHeaders+1) + `"}`: "X-To is too long",
	} {
		l, err := d.Request(outbox.Outgoing{Work: outbox.Work{Payload: payload}, LedgerType: "mail"}, nil)
		if got := fmt.Sprint(l.PayloadHeader, err); !strings.Contains(got, want) {
			t.Errorf("%.60s gives %.200s, want %s", payload, got, want)
		}
	}
	const private = `{"to":"Ana"}`
	l, err := d.Request(outbox.Outgoing{Work: outbox.Work{Payload: private}, Private: private, LedgerType: "mail"}, nil)
	if err != nil || len(l.PayloadHeader) > 0 {
		t.Errorf("personal data gives %v, %v", l.PayloadHeader, err)
	}
}

func TestPayloadHeadersThatAreRefused(t *testing.T) {
	for _, name := range []string{"Authorization", "X-Auth", "idempotency_key", "Webhook-Signature", "webhook-id", "Content-Type", "Content-Length", "Host",
		"Connection", "Transfer-Encoding", "Proxy-Connection", "Cookie", "X-HTTP-Method-Override", "x-fixed", "a b"} {
		c := Config{Auth: "x-auth", Headers: map[string]string{"X-Fixed": "1"}, PayloadHeaders: map[string]string{name: ".a"}}
		if faults := c.Check(); len(faults) != 1 || !strings.Contains(faults[0].Says, name) {
			t.Errorf("%s has the faults %v", name, faults)
		}
	}
}
