package effects

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"

	"comanda/store"
)

// Send posts a letter once and classifies the outcome.
func (t *Target) Send(ctx context.Context, l store.Letter) store.Reply {
	r := t.send(ctx, l)
	if r.Evidence != store.Happened && r.Evidence != store.Accepted {
		t.startAfresh()
	}
	return r
}

func (t *Target) send(ctx context.Context, l store.Letter) store.Reply {
	ctx, cancel := context.WithTimeout(ctx, t.conf.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, t.conf.URL, bytes.NewReader(l.Body))
	if err != nil {
		return store.Reply{Evidence: store.NotSent, Detail: "the request can't be made for " + host(t.conf.URL), Unreachable: true}
	}
	t.header(req)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(cmp.Or(t.conf.KeyHeader, "Idempotency-Key"), t.keyHeader(l.Key))
	x := t.roundTrip(ctx, t.letters, req)
	switch {
	case x.kept && x.answer != nil && x.answer.isToAnother(l.Key):
		return store.Reply{Evidence: store.Unknown, Status: x.answer.status, Detail: "what came back is the answer to another key", Unreachable: true}
	case x.answer != nil:
		return t.weigh(x.answer, l)
	case !x.sent:
		return store.Reply{Evidence: store.NotSent, Detail: "not sent to " + host(t.conf.URL) + ": " + plain(x.err), Unreachable: true}
	}
	return store.Reply{Evidence: store.Unknown, Detail: "sent to " + host(t.conf.URL) + ": " + plain(x.err), Unreachable: true}
}

func (t *Target) header(req *http.Request) {
	req.Header.Set("Accept", "application/json")
	req.Header.Set("User-Agent", "comanda")
	if t.conf.Token != "" && sameHost(req.URL, t.conf.URL) {
		req.Header.Set("Authorization", "Bearer "+t.conf.Token)
	}
}

// sameHost reports whether u is at the host of an address, at whatever port.
func sameHost(u *url.URL, address string) bool {
	a, err := url.Parse(address)
	return err == nil && strings.EqualFold(u.Hostname(), a.Hostname())
}

// keyHeader is the key as the header's value. A wire key holds no quote and no backslash.
func (t *Target) keyHeader(key string) string {
	if t.conf.QuoteKey {
		return `"` + key + `"`
	}
	return key
}
