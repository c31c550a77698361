package signature

import (
	"bytes"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"comanda/store/testrun"
)

// largest are bodies of 1 MiB that are costly to read.
func largest() map[string][]byte {
	fill := func(before, piece, after string) []byte {
		n := (1<<20 - len(before) - len(after)) / len(piece)
		return []byte(before + strings.Repeat(piece, n) + after)
	}
	return map[string][]byte{
		"zeros":        make([]byte, 1<<20),
		"empty items":  fill(`{"notificationItems":[`, `{},`, `{}]}`),
		"nested":       fill("", `{"a":`, ""),
		"names":        fill("{", `"a":0,`, `"b":0}`),
		"escaped text": fill(`{"timestamp":"1","payload":"`, `\u00e9`, `"}`),
	}
}

// refusedWithin is for a busy machine with the race detector. BenchmarkRefuse prints what it takes.
const refusedWithin = 5 * time.Second

// A wrong signature under the most secrets that a file may hold costs the hashes of its body, and for a few vendors its
// reading.
func TestRefusedQuickly(t *testing.T) {
	for _, c := range vectors {
		v := c.verifier(t, manySecrets(c)...)
		for name, body := range largest() {
			if name != "zeros" && c.name != "adyen" && c.name != "zettle" && c.name != "mercadopago" {
				continue // the others don't read the body
			}
			r := c.request(t)
			r.Body = body
			begun := time.Now()
			err := v.Verify(r)
			if signsBody := !strings.HasPrefix(c.name, "mercadopago") && !strings.HasPrefix(c.name, "token"); err == nil && signsBody {
				t.Errorf("%s takes %s", c.name, name)
			}
			if took := time.Since(begun); took > refusedWithin {
				t.Errorf("%s: %s are refused after %s", c.name, name, took)
			}
		}
	}
}

func manySecrets(c vector) []string {
	var secrets []string
	for range mostSecrets {
		secrets = append(secrets, c.secret)
	}
	return secrets
}

// A request without its signature costs the same hashes as one with a wrong signature.
func TestSameWorkForAll(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for _, name := range []string{"shopify", "woocommerce", "square", "stripe", "paddle", "loyverse", "hmac"} {
		c := vectorOf(t, name)
		v := c.verifier(t, manySecrets(c)...)
		wrong := c.request(t)
		wrong.Body = make([]byte, 1<<20)
		none := wrong
		none.Header = http.Header{}
		with, without := fastest(v, wrong), fastest(v, none)
		for again := 0; again < 10 && without < with/4; again++ { // a busy machine may have held up all three
			with = min(with, fastest(v, wrong))
		}
		if without < with/4 {
			t.Errorf("%s: a wrong signature takes %s, none %s", name, with, without)
		}
	}
}

func fastest(v *Verifier, r Request) time.Duration {
	best := time.Hour
	for range 3 {
		begun := time.Now()
		_ = v.Verify(r)
		best = min(best, time.Since(begun))
	}
	return best
}

// FuzzSchemes holds that no request gets in without the secret, whatever is sent.
func FuzzSchemes(f *testing.F) {
	f.Add("t=1533204620,v1=", "data.id=1", []byte(`{"notificationItems":[{"NotificationRequestItem":{}}]}`))
	f.Add("ts=;h1=00", "", []byte(`{"timestamp":1,"payload":{}}`))
	f.Add("v1,AAAA", "data.id=%20", []byte(`{"data":{"id":1e400}}`))
	f.Add("Bearer ", "%zz", []byte(`{"data":[]}`))
	f.Add("sha256=", "", []byte(`null`))
	f.Add("", "", []byte(nil))
	var all []*Verifier
	headers := map[string]bool{}
	for _, c := range vectors {
		all = append(all, c.verifier(f, fileSecret(c.name), strings.Repeat("0f", 32)))
		for name := range c.request(f).Header {
			headers[name] = true
		}
	}
	f.Fuzz(func(t *testing.T, header, query string, body []byte) {
		r := Request{Header: http.Header{}, Body: bytes.Clone(body), Now: now}
		r.Query, _ = url.ParseQuery(query)
		for name := range headers {
			r.Header.Set(name, header)
		}
		for _, v := range all {
			if v.Verify(r) == nil {
				t.Errorf("%s takes the header %q, the query %q and the body %q", v.scheme.name, header, query, body)
			}
		}
	})
}

// Refusing a body of 1 MiB under one secret costs its hash. Adyen and Zettle sign what stands in it, so it is read.
func BenchmarkRefuse(b *testing.B) {
	for _, name := range []string{"shopify", "stripe", "loyverse", "adyen", "zettle"} {
		c := vectorOf(b, name)
		v := c.verifier(b, c.secret)
		for what, body := range largest() {
			if what != "zeros" && name != "adyen" && name != "zettle" {
				continue
			}
			r := c.request(b)
			r.Body = body
			b.Run(name+"-"+strings.ReplaceAll(what, " ", "-"), func(b *testing.B) {
				for b.Loop() {
					if v.Verify(r) == nil {
						b.Fatal("it is taken")
					}
				}
			})
		}
	}
}
