package signature

import (
	"context"
	"encoding/base64"
	"log/slog"
	"strings"
	"sync/atomic"

	"comanda/handlers/access/secret"
	"comanda/schema/health"
	"comanda/schema/translate"
)

// The bounds of a file of secrets. Each secret costs every request one hash of its body. The specification wants 24 to 64
// bytes; a longer one does no harm.
const (
	mostSecrets = 8
	leastSecret = 24
)

// Ring holds the secrets of one sender, as its file has them.
type Ring struct {
	file    *secret.File // nil if they can't change
	form    form
	secrets atomic.Pointer[[][]byte]
}

// Open reads a file of secrets: one a line, "whsec_" and base64; empty lines and those that begin with # are passed over.
// flag names the setting in messages. The error says what to do and holds no secret.
func Open(flag, path string) (*Ring, error) { return openRing(flag, path, standardForm) }

// Parse is Open for secrets that never change, with white space between them.
func Parse(text string) (*Ring, error) {
	r := &Ring{form: standardForm}
	return r, r.take([]byte(strings.Join(strings.Fields(text), "\n")))
}

// HasFile reports whether Problems, Watch and OnChange may be called.
func (r *Ring) HasFile() bool { return r != nil && r.file != nil }

func openRing(flag, path string, f form) (r *Ring, err error) {
	r = &Ring{form: f}
	r.file, err = secret.Open(flag, path, r.take)
	return r, err
}

func (r *Ring) take(text []byte) error {
	secrets, err := r.form.parse(text)
	if err == nil {
		r.secrets.Store(&secrets)
	}
	return err
}

// Problems says why the file's content is not in force. It is empty if it is.
func (r *Ring) Problems() health.List { return r.file.Problems() }

// Watch reads the file again when it changes, until ctx ends, so that secrets are rotated without a restart. A file that can't
// be read, or holds no good secrets, changes nothing and is said once.
func (r *Ring) Watch(ctx context.Context, log *slog.Logger) { r.file.Watch(ctx, log) }

// OnChange has Watch call changed whenever other secrets have come into force. It must be called before Watch.
func (r *Ring) OnChange(changed func()) { r.file.OnChange = changed }

// Written returns the secrets in base64 without prefix and padding, so that a text can be searched for them.
func (r *Ring) Written() (all []string) {
	for _, secret := range *r.secrets.Load() {
		all = append(all, base64.RawStdEncoding.EncodeToString(secret))
	}
	return all
}

// standardForm is "whsec_" and the base64 of at least 24 bytes.
var standardForm = form{"whsec_ and base64", func(number int, line string) ([]byte, error) {
	secret, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(line, "whsec_"))
	switch {
	case err != nil: // which holds nothing of the line, but would not help
		return nil, translate.Errorf("line %d is no secret: write whsec_ and the base64 of at least %d random bytes, such as `openssl rand -base64 32` makes", number, leastSecret)
	case len(secret) < leastSecret:
		return nil, translate.Errorf("the secret in line %d has %d bytes and can be guessed: take at least %d, such as `openssl rand -base64 32` makes", number, len(secret), leastSecret)
	}
	return secret, nil
}}
