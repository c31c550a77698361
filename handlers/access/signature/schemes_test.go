package signature

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// vectorOf is the first one of a scheme.
func vectorOf(t testing.TB, name string) vector {
	t.Helper()
	i := slices.IndexFunc(vectors, func(c vector) bool { return c.name == name })
	if i < 0 {
		t.Fatalf("there is no vector of %s", name)
	}
	return vectors[i]
}

// Settings and secrets that can't work are refused with what to do, and without the secret.
func TestOpenScheme(t *testing.T) {
	long := strings.Repeat("hunter2", 4)
	file := func(scheme string) SchemeOptions { return SchemeOptions{Scheme: scheme} }
	for _, c := range []struct {
		options      SchemeOptions
		secret, want string // no secret is no file; "" is none to complain of
	}{
		{file("shopfy"), long, "take one of standard-webhooks, shopify"},
		{file(""), long, "take one of"},
		{file("shopify"), long, ""},
		{file("shopify"), "", "needs a secret-file that holds the client secret"},
		{file("shopify"), "shpat_" + long, "line 1 begins with shpat_"},
		{file("shopify"), "hunter2", "can be guessed"},
		{file("shopify"), "# hunter2\n", "no secret in it"},
		{file("shopify"), strings.Repeat(long+"\n", 9), "9 secrets"},
		{SchemeOptions{Scheme: "shopify", WebhookURL: "https://a.example"}, long, "webhook-url does not count"},
		{SchemeOptions{Scheme: "stripe", Hash: "sha1"}, "whsec_" + long, "hash does not count"},
		{file("stripe"), "whsec_" + long, ""},
		{file("stripe"), "sk_live_" + long, "does not begin with whsec_"},
		{file("square"), long, "webhook-url must be"},
		{SchemeOptions{Scheme: "square", WebhookURL: "a.example/orders"}, long, "webhook-url must be"},
		{SchemeOptions{Scheme: "square", WebhookURL: "https://a.example/orders"}, "EAAA" + long, "line 1 begins with EAAA"},
		{file("adyen"), long, "no key of hex digits"},
		{file("adyen"), "0f0f", "no key of hex digits"},
		{file("mercadopago"), "APP_USR-" + long, "Your integrations"},
		{file("paddle"), "pdl_live_apikey_" + long, "pdl_ntfset_"},
		{file("hmac"), long, "needs header"},
		{SchemeOptions{Scheme: "hmac", Header: "X Sig", Hash: "sha1", Encoding: "hex"}, long, "needs header"},
		{SchemeOptions{Scheme: "hmac", Header: "X-Sig", Hash: "md5", Encoding: "hex"}, long, "needs hash"},
		{SchemeOptions{Scheme: "hmac", Header: "X-Sig", Hash: "sha1"}, long, "needs encoding"},
		{SchemeOptions{Scheme: "token", Header: "X-Key: "}, long, "the name of the header"},
		{file("none"), "", ""},
		{file("none"), long, "leave secret-file out"},
	} {
		path := ""
		if c.secret != "" {
			path = filepath.Join(t.TempDir(), "secret")
			if err := os.WriteFile(path, []byte(c.secret), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		v, err := OpenScheme(c.options, "source shop", path)
		switch {
		case err == nil && c.want == "":
			if v.Open() != (c.options.Scheme == "none") || v.Problems().String() != "" {
				t.Errorf("%+v: open: %t, trouble: %q", c.options, v.Open(), v.Problems().String())
			}
		case err == nil || c.want == "" || !strings.Contains(err.Error(), c.want) || !strings.HasPrefix(err.Error(), "source shop"):
			t.Errorf("%+v, %.20q: %v, want %q", c.options, c.secret, err, c.want)
		case strings.Contains(err.Error(), "hunter2"):
			t.Errorf("the error tells the secret: %v", err)
		}
	}
}

// Every scheme but none has a vector, and none takes everything.
func TestSchemes(t *testing.T) {
	for _, name := range Schemes() {
		if name != "none" {
			vectorOf(t, name)
		}
	}
	v, err := OpenScheme(SchemeOptions{Scheme: "none"}, "shop", "")
	if err != nil || v.Verify(Request{}) != nil || v.Warning() != "" {
		t.Errorf("none: %v, %v, %q", err, v.Verify(Request{}), v.Warning())
	}
}

// An old signature is refused where a time is signed, unless the window is 0; Zettle's is the event's and does not count.
func TestWindow(t *testing.T) {
	for _, c := range vectors {
		v := c.verifier(t, c.secret)
		for _, late := range []time.Duration{-5*time.Minute - time.Second, -4 * time.Minute, 4 * time.Minute, 5*time.Minute + time.Second} {
			r := c.request(t)
			r.Now = r.Now.Add(late)
			if err := v.Verify(r); (err != nil) != (c.at != 0 && late.Abs() > r.Window) {
				t.Errorf("%s, %s late: %v", c.name, late, err)
			}
			r.Window = 0
			if v.Verify(r) != nil {
				t.Errorf("%s, %s late, without a window: %v", c.name, late, v.Verify(r))
			}
		}
	}
}

// Secrets that may be Stripe's are warned of, and those of the Stripe scheme are not.
func TestWarning(t *testing.T) {
	stripes := "whsec_" + strings.Repeat("aB3x", 8)
	for _, c := range []struct {
		scheme, secret string
		warned         bool
	}{
		{"standard-webhooks", stripes, true},
		{"standard-webhooks", oldSecret, false},
		{"standard-webhooks", "whsec_" + strings.Repeat("aB3+", 8), false},
		{"stripe", stripes, false},
	} {
		v := vectorOf(t, c.scheme).verifier(t, oldSecret, c.secret)
		if got := v.Warning(); strings.Contains(got, `signature = "stripe"`) != c.warned || strings.Contains(got, "aB3") {
			t.Errorf("%s, %s: %q", c.scheme, c.secret, got)
		}
	}
}

// A changed file comes into force without a restart; one that can't be used does not, and that is told.
func TestSchemeReread(t *testing.T) {
	c := vectorOf(t, "shopify")
	path := filepath.Join(t.TempDir(), "secret")
	write := func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("the secret of before")
	v, err := OpenScheme(SchemeOptions{Scheme: "shopify"}, "shop", path)
	if err != nil || v.Verify(c.request(t)) == nil {
		t.Fatalf("%v, or taken under another secret", err)
	}
	write("# new\n" + c.secret + "\nthe secret of before\n")
	v.ring.file.Reread(slog.New(slog.DiscardHandler))
	if err := v.Verify(c.request(t)); err != nil || v.Problems().String() != "" {
		t.Errorf("after the change: %v, trouble %q", err, v.Problems().String())
	}
	write("shpat_1")
	v.ring.file.Reread(slog.New(slog.DiscardHandler))
	if err := v.Verify(c.request(t)); err != nil || !strings.Contains(v.Problems().String(), "shpat_") {
		t.Errorf("after a bad change: %v, trouble %q", err, v.Problems().String())
	}
}

// Only the vendors' own unsigned greetings are pings.
func TestPing(t *testing.T) {
	for _, c := range []struct {
		scheme, body string
		ping         bool
	}{
		{"woocommerce", "webhook_id=2", true},
		{"woocommerce", "webhook_id=2&id=3", false},
		{"woocommerce", `{"id":727}`, false},
		{"woocommerce", "", false},
		{"zettle", `{"eventName" : "TestMessage", "payload" : { "data" : "payload" }}`, true},
		{"zettle", zettle, false},
		{"shopify", "webhook_id=2", false},
	} {
		if got := vectorOf(t, c.scheme).verifier(t).Ping(Request{Body: []byte(c.body)}); got != c.ping {
			t.Errorf("%s, %s: %t", c.scheme, c.body, got)
		}
	}
}

// macOf signs as Mercado Pago and Adyen do.
func macOf(key []byte, content string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(content))
	return mac.Sum(nil)
}

// Parts that are missing leave their piece out of what Mercado Pago signs.
func TestMercadoPago(t *testing.T) {
	c := vectorOf(t, "mercadopago")
	for _, e := range []struct {
		name, signed, query, id, request, ts string
		fits                                 bool
	}{
		{"all parts", "id:12;request-id:r;ts:1742505638;", "12", "12", "r", "1742505638", true},
		{"in milliseconds", "id:12;request-id:r;ts:1742505638683;", "12", "12", "r", "1742505638683", true},
		{"no request", "id:12;ts:1742505638;", "12", "12", "", "1742505638", true},
		{"no id", "request-id:r;ts:1742505638;", "", "", "r", "1742505638", true},
		{"an id in the body", "id:12;request-id:r;ts:1742505638;", "", "12", "r", "1742505638", true},
		{"an id in the body, not signed", "request-id:r;ts:1742505638;", "", "12", "r", "1742505638", true},
		{"an id in the address, not signed", "request-id:r;ts:1742505638;", "12", "12", "r", "1742505638", false},
		{"another id in the body", "id:12;request-id:r;ts:1742505638;", "12", "13", "r", "1742505638", false},
		{"another id", "id:12;request-id:r;ts:1742505638;", "13", "13", "r", "1742505638", false},
		{"an empty piece", "id:12;request-id:;ts:1742505638;", "12", "12", "", "1742505638", false},
		{"no number", "id:12;request-id:r;ts:now;", "12", "12", "r", "now", false},
	} {
		c.query, c.body = "data.id="+e.query, fmt.Sprintf(`{"data":{"id":%q}}`, e.id)
		c.headers = fmt.Sprintf("x-request-id: %s\nx-signature: ts=%s,v1=%x", e.request, e.ts, macOf([]byte(c.secret), e.signed))
		if err := c.verifier(t, c.secret).Verify(c.request(t)); (err == nil) != e.fits {
			t.Errorf("%s: %v", e.name, err)
		}
	}
}

// adyenOf is a notification whose signature is of the given content.
func adyenOf(t testing.TB, psp, reference, amount, content string) string {
	t.Helper()
	key, err := hex.DecodeString(vectorOf(t, "adyen").secret)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf(`{"NotificationRequestItem":{"pspReference":%q,"merchantAccountCode":"M","merchantReference":%q,"amount":%s,"eventCode":"AUTHORISATION","success":"true","additionalData":{"hmacSignature":%q}}}`,
		psp, reference, amount, base64.StdEncoding.EncodeToString(macOf(key, content)))
}

// One wrong notification makes a batch wrong, and a signature holds for exactly the fields that a mapping reads.
func TestAdyenBatch(t *testing.T) {
	c := vectorOf(t, "adyen")
	const content = "p::M:shop:12:1000:EUR:AUTHORISATION:true"
	good := adyenOf(t, "p", "shop:12", `{"value":1000,"currency":"EUR"}`, content)
	for name, e := range map[string]struct {
		items string
		fits  bool
	}{
		"one":                     {good, true},
		"two":                     {good + "," + adyenItem, true},
		"a hundred":               {good + strings.Repeat(","+good, 99), true},
		"a hundred and one":       {good + strings.Repeat(","+good, 100), false},
		"none":                    {"", false},
		"a wrong one among good":  {good + "," + strings.Replace(good, "1000", "1001", 1) + "," + good, false},
		"one that is none":        {good + ",{}", false},
		"no object":               {good + ",1", false},
		"another amount":          {adyenOf(t, "p", "shop:12", `{"value":9000,"currency":"EUR"}`, content), false},
		"one amount for mappings": {adyenOf(t, "p", "shop:12", `{"value":9000,"currency":"EUR"},"Amount":{"value":1000,"currency":"EUR"}`, content), false},
		"the last amount counts":  {adyenOf(t, "p", "shop:12", `{"value":9000,"currency":"EUR"},"amount":{"value":1000,"currency":"EUR"}`, content), true},
		"no signature":            {strings.Replace(good, "hmacSignature", "x", 1), false},
		"a part of the reference": {strings.NewReplacer(`"p"`, `"p:"`, `"M"`, `"shop"`, `"shop:12"`, `"12"`, `"eventCode"`, `"originalReference":"M","eventCode"`).Replace(good), false},
	} {
		c.body = `{"live":"true","notificationItems":[` + e.items + `]}`
		if err := c.verifier(t, c.secret).Verify(c.request(t)); (err == nil) != e.fits {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Of Zettle's body nothing but the signed fields can be changed, and where one of them ends is certain.
func TestZettle(t *testing.T) {
	c := vectorOf(t, "zettle")
	for name, e := range map[string]struct {
		old, new string
		fits     bool
	}{
		"in other spaces":         {`,"timestamp":`, ` , "timestamp" : `, true},
		"another amount":          {"35300", "35301", false},
		"another time":            {"40.812Z", "40.813Z", false},
		"a payload for others":    {`"timestamp"`, `"Payload":"{}","timestamp"`, true},
		"a payload of its own":    {`"timestamp"`, `"payload":"{}","timestamp"`, false},
		"two bodies":              {`.812Z"}`, `.812Z"}{}`, false},
		"a time that ends before": {`"payload":"`, `"payload":"812Z.`, false},
	} {
		r := c.request(t)
		r.Body = bytes.Replace(r.Body, []byte(e.old), []byte(e.new), 1)
		if err := c.verifier(t, c.secret).Verify(r); (err == nil) != e.fits {
			t.Errorf("%s: %v", name, err)
		}
	}
	shifted := Request{Body: []byte(`{"timestamp":"1.{\"sku\":\"a","payload":"{\"amount\":1}"}`), Header: http.Header{}}
	shifted.Header.Set("X-iZettle-Signature", hex.EncodeToString(macOf([]byte(c.secret), `1.{"sku":"a.{"amount":1}`)))
	if c.verifier(t, c.secret).Verify(shifted) == nil {
		t.Error("a part of the payload is taken for the payload")
	}
}
