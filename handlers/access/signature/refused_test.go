package signature

import (
	"bytes"
	"crypto/hmac"
	"hash"
	"net/http"
	"net/url"
	"strings"
	"testing"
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

func manySecrets(c vector) []string {
	var secrets []string
	for range mostSecrets {
		secrets = append(secrets, c.secret)
	}
	return secrets
}

// A request without its signature costs the same hashes as one with a wrong signature.
func TestSameWorkForAll(t *testing.T) {
	for _, name := range []string{"shopify", "woocommerce", "square", "stripe", "paddle", "loyverse", "hmac"} {
		c := vectorOf(t, name)
		v := c.verifier(t, manySecrets(c)...)
		wrong := c.request(t)
		wrong.Body = make([]byte, 64<<10)
		none := wrong
		none.Header = http.Header{}
		with := hashedBytes(func() { _ = v.Verify(wrong) }) / len(wrong.Body)
		without := hashedBytes(func() { _ = v.Verify(none) }) / len(none.Body)
		if with < mostSecrets || without != with {
			t.Errorf("%s: the body is hashed %d times with a wrong signature, and %d times with none", name, with, without)
		}
	}
}

// hashedBytes is how many bytes go into HMACs during a call. A parallel test must not use it.
func hashedBytes(call func()) (n int) {
	defer func() { newMAC = hmac.New }()
	newMAC = func(h func() hash.Hash, key []byte) hash.Hash { return countingHash{hmac.New(h, key), &n} }
	call()
	return n
}

type countingHash struct {
	hash.Hash
	written *int
}

func (h countingHash) Write(p []byte) (int, error) {
	*h.written += len(p)
	return h.Hash.Write(p)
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
