//go:build integration

package simulation

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// answer is the program's. Its status is 0 if none came.
type answer struct {
	status   int
	body     []byte
	session  string // the cookie that a login has set
	repeated bool   // an earlier try may have had its effect
}

func (a answer) taken() bool    { return a.status/100 == 2 }
func (a answer) String() string { return fmt.Sprintf("%d %s", a.status, bytes.TrimSpace(a.body)) }

// try sends a request once.
func (b *box) try(method, path string, body []byte, headers map[string]string) (a answer) {
	b.wait(0)
	r, err := http.NewRequest(method, b.url()+path, bytes.NewReader(body))
	check(err)
	r.Header.Set("Content-Type", "application/json")
	_, isUser := headers["Cookie"]
	if b.token != "" && !isUser && !strings.HasPrefix(path, "/webhooks/") {
		r.Header.Set("Authorization", "Bearer "+b.token)
	}
	_, isStranger := headers["X-Forwarded-For"]
	if b.sendToken != "" && !isStranger && path == "/webhooks/orders" {
		r.Header.Set("Authorization", "Bearer "+b.sendToken)
	}
	for name, value := range headers {
		r.Header.Set(name, value)
	}
	b.w.meanwhile(func() {
		response, err := b.client.Do(r)
		if err != nil {
			return
		}
		defer response.Body.Close()
		a.session = sessionSetBy(response)
		if a.body, err = io.ReadAll(response.Body); err == nil {
			a.status = response.StatusCode
		}
	})
	b.w.history.exchange(b.name, method+" "+path, body, fmt.Sprint(a.status), a.body)
	if a.status == 0 {
		b.wait(time.Millisecond) // to learn of a kill
	}
	return a
}

// sessionSetBy looks through the redirects that have led to a response.
func sessionSetBy(response *http.Response) string {
	for ; response != nil; response = response.Request.Response {
		for _, cookie := range response.Cookies() {
			if cookie.Name == "comanda_session" && cookie.Value != "" {
				return cookie.Name + "=" + cookie.Value
			}
		}
	}
	return ""
}

// request repeats itself until it is answered, as every sender must.
func (b *box) request(method, path string, body []byte, headers map[string]string) answer {
	sound := time.Now()
	for pause, repeated := 50*time.Millisecond, false; ; pause, repeated = min(2*pause, 10*time.Minute), true {
		a := b.try(method, path, body, headers)
		a.repeated = repeated
		if a.status != 0 && a.status < http.StatusInternalServerError {
			return a
		}
		if b.impaired() || b.cut {
			sound = time.Now()
		}
		if (a.status == http.StatusInternalServerError && b.fullTill.IsZero()) || time.Since(sound) > time.Hour {
			b.w.giveUpRun(refusesWork, "%s %s %s gets %v", method, path, body, a)
		}
		b.wait(pause)
	}
}

func (b *box) send(method, path string, body object) answer {
	text, _ := json.Marshal(body)
	return b.request(method, path, text, nil)
}

func (b *box) post(path string, body object) answer { return b.send(http.MethodPost, path, body) }

// get reads a document, and reports whether there is one.
func (b *box) get(path string, into any) bool {
	a := b.read(path)
	if a.taken() {
		b.decode(a.body, into)
	}
	return a.taken()
}

// read asks for a document, unless nothing on the box has changed since it was last given.
func (b *box) read(path string) answer {
	b.wait(0)
	changes := b.machine.Changes()
	if b.documents == nil || changes != b.documentsOf {
		b.documents, b.documentsOf = map[string]answer{}, changes
	}
	a, given := b.documents[path]
	if !given {
		a = b.request(http.MethodGet, path, nil, nil)
		b.documents[path] = a
	}
	return a
}

func (b *box) decode(text []byte, into any) {
	if err := json.Unmarshal(text, into); err != nil {
		b.w.giveUpRun(viewDiffers, "%v: %s", err, text)
	}
}

// items reads all pages of a list. Its path ends in ? or &.
func items[T any](b *box, path string) (all []T) {
	for cursor := ""; ; {
		var page struct {
			Items []T
			Next  string
		}
		if !b.get(path+"limit=100"+cursor, &page) {
			b.w.giveUpRun(refusesWork, "%s is no list", path)
		}
		all, cursor = append(all, page.Items...), "&cursor="+page.Next
		if page.Next == "" {
			return all
		}
	}
}

// hook tries a webhook once, with the signatures of Stripe and WooCommerce. Adyen's is in its body, and the till has none.
func (b *box) hook(source string, body []byte) answer {
	return b.hookFrom(b.w.shop.url()+"/", source, body)
}

func (b *box) hookFrom(site, source string, body []byte) answer {
	if source == fromTill {
		return b.try(http.MethodPost, "/webhooks/orders", body, nil)
	}
	b.w.broughtAt = time.Now()
	sign := func(text string) []byte {
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	now := b.w.stripe.clock.now().Unix()
	return b.try(http.MethodPost, "/webhooks/"+source+"/orders", body, map[string]string{
		"Stripe-Signature":       fmt.Sprintf("t=%d,v1=%x", now, sign(fmt.Sprintf("%d.%s", now, body))),
		"X-WC-Webhook-Signature": base64.StdEncoding.EncodeToString(sign(string(body))),
		"X-WC-Webhook-Source":    site,
		"X-WC-Webhook-Topic":     "order.updated"})
}
