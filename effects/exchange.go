package effects

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/store/outbox"
)

// Tokens returns a token that expires: the one in force, or a new one if that was refused. An error with a method
// Later() bool that is false says that the client's id or secret is wrong.
type Tokens func(ctx context.Context, refused string) (string, error)

// exchange makes one request with the target's credential, within its timeout. A 401 has done nothing, so a token that
// expires is then renewed and the request made once more.
func (t *Target) exchange(ctx context.Context, by channel, request outbox.Request) exchange {
	ctx, cancel := context.WithTimeout(ctx, t.conf.Timeout)
	defer cancel()
	if t.conf.CurrentToken != nil {
		return t.exchangeWith(ctx, by, request, t.conf.CurrentToken())
	}
	if t.conf.Tokens == nil {
		return t.exchangeWith(ctx, by, request, t.conf.Token)
	}
	token, err := t.conf.Tokens(ctx, "")
	if err != nil {
		return exchange{err: err}
	}
	x := t.exchangeWith(ctx, by, request, token)
	tokenRefused := x.answer != nil && x.answer.status == http.StatusUnauthorized
	if !tokenRefused {
		return x
	}
	renewed, err := t.conf.Tokens(ctx, token)
	if err != nil {
		return exchange{err: err}
	}
	return t.exchangeWith(ctx, by, request, renewed)
}

// exchangeWith makes one request. The token and the signature go only to the host of the target's own address.
func (t *Target) exchangeWith(ctx context.Context, by channel, request outbox.Request, token string) exchange {
	req, err := http.NewRequestWithContext(ctx, request.Method, request.URL, bytes.NewReader(request.Body))
	if err != nil {
		return exchange{err: errors.New("its address can't be read")}
	}
	req.Header.Set("Accept", "application/json")
	req.Header.Set("User-Agent", "comanda")
	if request.Traceparent != "" {
		req.Header.Set("Traceparent", request.Traceparent)
	}
	for name, value := range request.PayloadHeader {
		req.Header.Set(name, value)
	}
	for name, value := range request.Header { // last, since the settings may have taken a name after the request was frozen
		req.Header.Set(name, value)
	}
	if !sameHost(req.URL, t.conf.URL) {
		return t.roundTrip(ctx, by, req)
	}
	var secrets []string
	if token != "" {
		secrets = t.authorize(req, token)
	}
	if t.conf.Sign != nil {
		t.conf.Sign(req.Header, messageID(request.Key), t.now(), request.Body)
		secrets = append(secrets, strings.Fields(req.Header.Get(signatureHeader))...)
	}
	if t.conf.SignsWith != nil {
		secrets = append(secrets, t.conf.SignsWith()...)
	}
	x := t.roundTrip(ctx, by, req)
	if x.answer != nil {
		x.answer.secrets = slices.Concat(x.answer.secrets, secrets)
		x.answer.credentials = slices.Concat(x.answer.credentials, withoutUserName(secrets, token))
	}
	return x
}

const signatureHeader = "Webhook-Signature"

// messageID is a request's webhook-id. That of a send lasts as long as its key, which may itself hold the dot that a signature
// uses as a separator. A question has no key, and gets a new id, so that no receiver takes it for a repeat.
func messageID(key string) string {
	sum := sha256.Sum256([]byte(cmp.Or(key, rand.Text())))
	return "msg_" + hex.EncodeToString(sum[:16])
}

// authorize adds a token to a request, and returns the forms in which an answer might repeat it.
func (t *Target) authorize(req *http.Request, token string) []string {
	switch strings.ToLower(t.conf.Auth) {
	case "", "bearer":
		req.Header.Set("Authorization", "Bearer "+token)
	case "basic":
		encoded := base64.StdEncoding.EncodeToString([]byte(token))
		req.Header.Set("Authorization", "Basic "+encoded)
		parts := slices.DeleteFunc(append(strings.Split(token, ":"), encoded), func(s string) bool { return len(s) < shortestKey })
		return append([]string{token}, parts...)
	default:
		header, scheme, _ := strings.Cut(t.conf.Auth, ":")
		req.Header.Set(header, strings.TrimSpace(scheme+" "+token))
	}
	return []string{token}
}

// sameHost reports whether u is at the host of an address, at whatever port.
func sameHost(u *url.URL, address string) bool {
	a, err := url.Parse(address)
	if err != nil {
		return false
	}
	return strings.EqualFold(u.Hostname(), a.Hostname())
}

// unanswered is the reply of an exchange that has no answer.
func (x exchange) unanswered(address string) outbox.Reply {
	if isWrongCredential(x.err) {
		reason := outbox.NewReason(plain(x.err), outbox.CauseUnanswered, "kind", "no_token", "answer", plain(x.err))
		return outbox.Reply{Evidence: outbox.Denied, Status: http.StatusUnauthorized}.Saying(reason)
	}
	if !x.sent {
		reason := x.failedAt(address, outbox.NewReason("not sent to ", outbox.CauseUnanswered, "kind", "not_sent"))
		return outbox.Reply{Evidence: outbox.NotSent, Unreachable: true}.Saying(reason)
	}
	reason := x.failedAt(address, outbox.NewReason("sent to ", outbox.CauseUnanswered, "kind", "sent"))
	return outbox.Reply{Evidence: outbox.Unknown, Unreachable: true}.Saying(reason)
}

// askedInVain is the reason of a read that has no answer.
func (x exchange) askedInVain(address string) outbox.Reason {
	return x.failedAt(address, outbox.NewReason("asked ", outbox.CauseUnanswered, "kind", "asked"))
}

// failedAt ends a reason with the host and the error of an exchange that has no answer.
func (x exchange) failedAt(address string, reason outbox.Reason) outbox.Reason {
	reason.Detail += host(address) + ": " + plain(x.err)
	reason.Cause.Args = reason.Cause.Args.With("host", host(address)).With("failure", plain(x.err))
	return reason
}

// isWrongCredential reports whether err says that Tokens will get no token, however often it tries.
func isWrongCredential(err error) bool {
	var grant interface{ Later() bool }
	if !errors.As(err, &grant) {
		return false
	}
	return !grant.Later()
}
