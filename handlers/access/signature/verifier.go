package signature

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"comanda/schema/health"
)

// Verifier checks the signatures of one sender.
type Verifier struct {
	flag   string
	scheme scheme
	check  check
	ring   *Ring // nil for the scheme none
}

// Request is a sender's request.
type Request struct {
	Header http.Header
	Query  url.Values // of the address that was called; Mercado Pago signs a part of it
	Body   []byte     // as it came
	Now    time.Time
	Window time.Duration // how old a signature may be, and how far ahead; 0 leaves its time out
}

// OpenScheme reads the secrets of a sender from a file: one a line, at most 8; empty lines and those that begin with #
// are passed over. The scheme none takes no file. flag names the setting in messages. The error says what to do and
// holds no secret.
func OpenScheme(o SchemeOptions, flag, secretFile string) (*Verifier, error) {
	s, err := schemeOf(o)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	v := &Verifier{flag: flag, scheme: s}
	switch {
	case s.open == nil && secretFile != "":
		return nil, fmt.Errorf("%s: signature \"none\" reads no secrets: take another signature, or leave secret-file out", flag)
	case s.open == nil:
		return v, nil
	case secretFile == "":
		return nil, fmt.Errorf("%s: signature %q needs a secret-file that holds %s", flag, s.name, s.form.says)
	}
	if v.check, err = s.open(o); err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	v.ring, err = openRing(flag, secretFile, s.form)
	return v, err
}

// errWrong is the one error for a signature that does not fit.
var errWrong = errors.New("the signature fits none of the secrets")

// Verify checks a request under each of the secrets. It is nil, or an error for the log alone, which holds no secret;
// the sender learns nothing but that it is refused. The scheme none takes everything: see Open.
//
// The same hashes are made whatever is wrong, and comparisons take constant time.
func (v *Verifier) Verify(r Request) error {
	if v.Open() {
		return nil
	}
	err := v.check(*v.ring.secrets.Load(), r)
	if errors.Is(err, errWrong) {
		return fmt.Errorf("%w; the file must hold %s", err, v.scheme.form.says)
	}
	return err
}

// Open reports that the scheme is none: any caller that reaches the address can send orders, so it must be reached from
// this machine alone.
func (v *Verifier) Open() bool { return v.ring == nil }

// Problems says why the file's content is not in force. It is empty if it is.
func (v *Verifier) Problems() health.List {
	if v.Open() {
		return nil
	}
	return v.ring.Problems()
}

// Watch reads the file again when it changes, until ctx ends, as Ring's does.
func (v *Verifier) Watch(ctx context.Context, log *slog.Logger) {
	if !v.Open() {
		v.ring.Watch(ctx, log)
	}
}

// Warning is the sentence of Mistakes, or "".
func (v *Verifier) Warning() string { return v.Mistakes("").String() }

// Mistakes has a likely mistake in the secrets of a source.
//
// Stripe's endpoint secrets are "whsec_" and 32 letters and digits. Standard Webhooks would take these for base64 of 24
// bytes, and refuse every order.
func (v *Verifier) Mistakes(source string) health.List {
	if v.scheme.name != "standard-webhooks" {
		return nil
	}
	for _, secret := range *v.ring.secrets.Load() {
		if text := base64.StdEncoding.EncodeToString(secret); len(text) == 32 && !strings.ContainsAny(text, "+/=") {
			return health.List{health.New(health.SecretOfStripe, source, "Setting", v.flag)}
		}
	}
	return nil
}
