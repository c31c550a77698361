package access

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"comanda/handlers/access/secret"
	boxuses "comanda/handlers/shop/uses"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// Setup lets the owner of a shop without an account in from another machine, by a one-time code. Until the shop has an
// account, other machines reach only the routes that are marked BeforeCode.
type Setup struct {
	// File keeps the code. It is emptied once the shop has an account.
	File string
}

// Why a code lets nobody in.
var (
	ErrWrongCode = errors.New("the code is wrong")
	ErrCodeUsed  = errors.New("there is a user, so the code has ended")
	ErrNotEmpty  = errors.New("the code works only on an empty database, and this one holds data")
	ErrNoCode    = errors.New("this server has no code")
)

// NotSetUp names the refusal of another machine while the shop waits for its owner.
const NotSetUp = "not-set-up"

var notSetUp = &Refusal{Status: http.StatusServiceUnavailable, Name: NotSetUp, Detail: "comanda is not set up yet: open its address in a browser"}

// invitation is the content of Setup.File: the code that a person types, and the key that the browser gets for it.
type invitation struct{ code, key string }

var invitationText = regexp.MustCompile(`^(\d{4}-\d{4}-\d{4})\n(\w{52})\n$`)

// readInvitation returns the zero value for a file that is missing, emptied or half written.
func readInvitation(path string) (in invitation, err error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return in, nil
	}
	text, err := secret.Read(path)
	if m := invitationText.FindStringSubmatch(string(text)); m != nil {
		in = invitation{m[1], m[2]}
	}
	return in, err
}

func newInvitation(path string) (invitation, error) {
	n, _ := rand.Int(rand.Reader, big.NewInt(1e12)) // never fails
	digits := fmt.Sprintf("%012d", n)
	in := invitation{digits[:4] + "-" + digits[4:8] + "-" + digits[8:], rand.Text() + rand.Text()}
	return in, writePrivate(path, in.code+"\n"+in.key+"\n")
}

// writePrivate is os.WriteFile for a file that only this user may read, also on Windows. A file that is there keeps its rights.
func writePrivate(path, text string) error {
	f, err := platform.CreatePrivate(path)
	if errors.Is(err, fs.ErrExist) {
		return os.WriteFile(path, []byte(text), 0o600)
	}
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

// ReadCode returns the code that a server has put into a Setup.File, or "".
func ReadCode(path string) (string, error) {
	in, err := readInvitation(path)
	return in.code, err
}

// CodeBarred returns ErrCodeUsed or ErrNotEmpty if no code works on this shop, or the store's error. Simulated orders
// do not bar it.
func CodeBarred(tx *outbox.Tx) error {
	if accounts, err := login.In(tx).Accounts(); err != nil || len(accounts) > 0 {
		return cmp.Or(err, ErrCodeUsed)
	}
	offered, err := boxuses.OffersSetUp(tx)
	if err != nil {
		return err
	}
	if !offered {
		return ErrNotEmpty
	}
	return nil
}

// setupState is what the gate knows of its Setup.
type setupState struct {
	Setup
	file  sync.Mutex
	owned atomic.Bool // the shop had an account when it was last read, so no request needs to ask again
}

// invitation brings the file into line with the shop, and returns its content. With ErrNotEmpty the key is still good.
func (g *Gate) invitation(ctx context.Context) (invitation, error) {
	s := &g.setup
	if s.File == "" {
		return invitation{}, ErrNoCode
	}
	s.file.Lock()
	defer s.file.Unlock()
	barred := g.db.View(ctx, CodeBarred)
	in, err := readInvitation(s.File)
	switch {
	case errors.Is(barred, ErrCodeUsed):
		if in.code != "" {
			err = writePrivate(s.File, "")
		}
		if err != nil {
			g.log.Warn("the used code could not be erased", "error", err)
		}
		defer s.owned.Store(true)
	case barred == nil && err == nil && in.code == "":
		in, err = newInvitation(s.File)
		fallthrough
	case barred == nil, errors.Is(barred, ErrNotEmpty):
		s.owned.Store(false)
	}
	return in, cmp.Or(barred, err)
}

// Code returns the shop's code, and makes one if a shop that offers its set-up has none. Otherwise it returns ErrNoCode, ErrCodeUsed,
// ErrNotEmpty, or the error of the store or the file.
func (g *Gate) Code(ctx context.Context) (string, error) {
	in, err := g.invitation(ctx)
	if err != nil {
		return "", err
	}
	return in.code, nil
}

// beforeAccount checks a request to a shop that may have no account yet. It returns the visitor who gave the code, or none.
func (g *Gate) beforeAccount(r *http.Request, route Route) (Visitor, error) {
	if g.setup.File == "" || g.setup.owned.Load() {
		return Visitor{}, nil
	}
	if route.Level == Webhook && exempt(r) { // it passes whatever the shop holds, so an order does not pay for reading that
		return Visitor{}, nil
	}
	in, err := g.invitation(r.Context())
	switch {
	case errors.Is(err, ErrCodeUsed):
		return Visitor{}, nil
	case (err == nil || errors.Is(err, ErrNotEmpty)) && in.key != "" && same(sessionKey(r), in.key) && route.Level != Webhook:
		return Visitor{Who: "with the code from " + addressOf(r), Role: login.RoleOperate, ByCode: true}, nil
	case route.BeforeCode, exempt(r) && (route.Level < View || !g.LoginRequired()):
		return Visitor{}, nil
	}
	return Visitor{}, notSetUp
}

// GiveCode returns a key for Cookie, with which the visitor may operate until the shop has an account. Beside the errors of
// Code it returns ErrNeedsTLS, ErrWrongCode and *TooManyTries: a try costs as much as one to log in.
func (g *Gate) GiveCode(r *http.Request, typed string) (key string, err error) {
	return g.give(r, func(in invitation) bool {
		return same(notDigit.ReplaceAllString(typed, ""), strings.ReplaceAll(in.code, "-", ""))
	})
}

// GiveProof is GiveCode for another proof that the visitor is the owner. isRight is asked only within the limit of tries.
func (g *Gate) GiveProof(r *http.Request, isRight func() bool) (key string, err error) {
	return g.give(r, func(invitation) bool { return isRight() })
}

func (g *Gate) give(r *http.Request, isRight func(invitation) bool) (key string, err error) {
	in, err := g.invitation(r.Context())
	if err != nil {
		return "", err
	}
	if !TakesPassword(r) {
		return "", ErrNeedsTLS
	}
	l := g.newLogin(r, "")
	if err := l.mayTry(); err != nil {
		return "", err
	}
	if _, err := l.charge(); err != nil {
		return "", err
	}
	if !isRight(in) {
		return "", ErrWrongCode
	}
	return in.key, g.db.Update(l.ctx, func(tx *outbox.Tx) error {
		return errors.Join(login.In(tx).ForgiveLogin(l.debts), tx.Log(l.who(), "code accepted", "set-up", ""))
	})
}

var notDigit = regexp.MustCompile(`\D`)

func same(given, secret string) bool {
	return subtle.ConstantTimeCompare([]byte(given), []byte(secret)) == 1
}
