package signature

import (
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"hash"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpguts"

	"comanda/schema/translate"
)

// bodySignature is the signature of a body in a header of its own.
type bodySignature struct {
	header string
	hash   func() hash.Hash
	read   func(text string) (digests [][]byte)
	before string // signed before the body
}

func signedBody(b bodySignature) check {
	return func(secrets [][]byte, r Request) error {
		text, there := single(r.Header, b.header)
		fits := matches(b.hash, secrets, b.read(text), []byte(b.before), r.Body)
		switch {
		case !there:
			return missing(b.header)
		case !fits:
			return errWrong
		}
		return nil
	}
}

// openSquare checks the address and the body, as square/square-nodejs-sdk src/wrapper/WebhooksHelper.ts does.
func openSquare(o SchemeOptions) (check, error) {
	if u, err := url.Parse(o.WebhookURL); err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http") {
		return nil, translate.Errorf("webhook-url must be the address that Square calls, letter for letter as in Square's Developer Console: Square signs it")
	}
	verify := signedBody(bodySignature{header: "X-Square-HmacSha256-Signature", hash: sha256.New, read: fromBase64, before: o.WebhookURL})
	return func(secrets [][]byte, r Request) error {
		err := verify(secrets, r)
		if errors.Is(err, errWrong) {
			return fmt.Errorf("%w; webhook-url must be letter for letter the one at Square, with or without a / at its end", err)
		}
		return err
	}, nil
}

// verifyLoyverse takes hex and base64: Loyverse's documents name neither, and receivers report both.
var verifyLoyverse = signedBody(bodySignature{header: "X-Loyverse-Signature", hash: sha1.New, read: func(text string) [][]byte {
	return append(fromHex(text), fromBase64(text)...)
}})

var hashes = map[string]func() hash.Hash{"sha1": sha1.New, "sha256": sha256.New, "sha512": sha512.New}

// openHMAC is for senders that no other scheme knows. "sha256=" before the signature, as GitHub writes it, is taken.
func openHMAC(o SchemeOptions) (check, error) {
	b := bodySignature{header: o.Header, hash: hashes[o.Hash]}
	decode := map[string]func(string) [][]byte{"hex": fromHex, "base64": fromBase64}[o.Encoding]
	switch {
	case !isHeader(o.Header):
		return nil, errors.New(`signature "hmac" needs header: the name of the header with the signature`)
	case b.hash == nil:
		return nil, fmt.Errorf(`signature "hmac" needs hash: sha1, sha256 or sha512, not %q`, o.Hash)
	case decode == nil:
		return nil, fmt.Errorf(`signature "hmac" needs encoding: hex or base64, not %q`, o.Encoding)
	}
	b.read = func(text string) [][]byte { return decode(strings.TrimPrefix(text, o.Hash+"=")) }
	return signedBody(b), nil
}

// isHeader reports whether a header can have this name.
func isHeader(name string) bool { return httpguts.ValidHeaderFieldName(name) }
