package signature

import (
	"crypto/sha256"
	"errors"
	"net/http"
	"strings"
)

// stampedBody is a signature of a time and the body, both in one header. Senders sign anew at each try: Stripe says so,
// and Paddle's libraries refuse a signature older than 5 seconds.
func stampedBody(header string, l list, between string) check {
	return func(secrets [][]byte, r Request) error {
		text, there := single(r.Header, header)
		stamp, digests := l.read(text)
		fits := matches(sha256.New, secrets, digests, []byte(stamp), []byte(between), r.Body)
		at, err := unixTime(stamp)
		switch {
		case !there:
			return missing(header)
		case err != nil:
			return err
		case !fits:
			return errWrong
		}
		return fresh(at, r.Now, r.Window)
	}
}

// svixNames are the headers of Standard Webhooks as Svix and its customers name them.
var svixNames = map[string]string{HeaderID: "svix-id", HeaderTimestamp: "svix-timestamp", HeaderSignature: "svix-signature"}

// verifyNamed takes the headers of Standard Webhooks under either name, but all three under the same.
func verifyNamed(secrets [][]byte, r Request) error {
	if len(r.Header.Values(HeaderSignature)) == 0 && len(r.Header.Values(svixNames[HeaderSignature])) > 0 {
		h := http.Header{}
		for standard, svix := range svixNames {
			h[http.CanonicalHeaderKey(standard)] = r.Header.Values(svix)
		}
		r.Header = h
	}
	return verifyStandard(secrets, r)
}

// verifyMercadoPago checks "id:…;request-id:…;ts:…;", where missing parts leave their piece out, as mercadopago/sdk-nodejs
// src/utils/webhook/index.ts does. The body is not signed: a mapping must ask Mercado Pago for the payment. Its data.id
// must be the signed one all the same.
//
// Versions of that library differ in whether letters of the id are signed as small ones: both are taken. Where the
// address has no id, that of the body may have been signed.
func verifyMercadoPago(secrets [][]byte, r Request) error {
	text, there := single(r.Header, "X-Signature")
	stamp, digests := list{",", "ts", "v1"}.read(text)
	asked, told := strings.TrimSpace(r.Query.Get("data.id")), valueOf(r.Body).at("data", "id").text()
	ids := []string{asked, strings.ToLower(asked)}
	if asked == "" {
		ids = []string{told, strings.ToLower(told), ""}
	}
	fits := 0
	for _, id := range ids {
		if matches(sha256.New, secrets, digests, manifest(id, r.Header.Get("X-Request-Id"), stamp)) {
			fits++
		}
	}
	at, err := unixTime(stamp)
	switch {
	case !there:
		return missing("X-Signature")
	case err != nil:
		return err
	case fits == 0:
		return errWrong
	case asked != "" && told != "" && !strings.EqualFold(asked, told):
		return errors.New("the body names another data.id than the address, which is signed")
	}
	return fresh(at, r.Now, r.Window)
}

func manifest(id, request, stamp string) []byte {
	var b strings.Builder
	for _, piece := range [][2]string{{"id:", id}, {"request-id:", strings.TrimSpace(request)}, {"ts:", stamp}} {
		if piece[1] != "" {
			b.WriteString(piece[0] + piece[1] + ";")
		}
	}
	return []byte(b.String())
}
