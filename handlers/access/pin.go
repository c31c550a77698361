package access

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/schema/till"
	"comanda/store/login"
	"comanda/store/outbox"
)

var pinForm = regexp.MustCompile(`^[0-9]{4,8}$`)

// IsGoodPIN reports whether a new PIN has 4 to 8 digits, and is none that a guesser tries first, such as 1111, 1234 or 9876.
func IsGoodPIN(pin string) bool {
	if !pinForm.MatchString(pin) {
		return false
	}
	isOneDigit := strings.Trim(pin, pin[:1]) == ""
	isRun := strings.Contains("01234567890", pin) || strings.Contains("09876543210", pin)
	return !isOneDigit && !isRun
}

var needsSession = &Refusal{Status: http.StatusForbidden, Name: Forbidden, Detail: "a PIN works only in a browser that is logged in and may sell, and not with a token"}

// Switch hands the visitor's session to the user whose PIN this is, and sets its new cookie. The former key opens nothing
// any more, and the new one reaches the till alone. Its errors are *Refusal, *till.Refusal, ErrBusy and the store's.
func (g *Gate) Switch(c echo.Context, name, pin string) error {
	r := c.Request()
	key := rand.Text() + rand.Text()
	const ofOwner = false
	err := g.withPIN(c, name, pin, ofOwner, func(tx *outbox.Tx, right login.PINTry) (bool, error) {
		return login.In(tx).SwitchSession(sha256.Sum256([]byte(sessionKey(r))), sha256.Sum256([]byte(key)), right, "console "+VisitorOf(c).Who)
	})
	if err != nil {
		return err
	}
	c.SetCookie(Cookie(r, key))
	return nil
}

// Approve exchanges an owner's PIN for her approval of one act of the visitor. It has Switch's errors.
func (g *Gate) Approve(c echo.Context, owner, pin string, act login.Approval) error {
	act.Cashier = VisitorOf(c).Account
	const ofOwner = true
	return g.withPIN(c, owner, pin, ofOwner, func(tx *outbox.Tx, right login.PINTry) (bool, error) { return login.In(tx).Approve(act, right) })
}

// withPIN counts a try at a user's PIN, and runs use if it was right.
func (g *Gate) withPIN(c echo.Context, name, pin string, ofOwner bool, use func(*outbox.Tx, login.PINTry) (bool, error)) error {
	v := VisitorOf(c)
	if v.Session == 0 || !v.MaySell() {
		return needsSession
	}
	if !TakesPassword(c.Request()) {
		return ErrNeedsTLS
	}
	if !accountName.MatchString(name) {
		return errNoPIN(name)
	}
	if !pinForm.MatchString(pin) { // it can't be right, so it costs no try
		return till.Refuse(till.BadPIN, "", "", "a PIN has 4 to 8 digits")
	}
	leave, err := g.hashing.enter(c.Request().Context())
	if err != nil {
		return err
	}
	defer leave()

	// A right try must get its charge back, also if the browser has left.
	ctx := context.WithoutCancel(c.Request().Context())
	var try login.PINTry
	err = g.db.Update(ctx, func(tx *outbox.Tx) (err error) {
		try, err = login.In(tx).ChargePIN(name, ofOwner)
		return err
	})
	if err != nil {
		return err
	}
	if try.IsLocked {
		return errPINLocked(name)
	}
	if try.Hash == "" && ofOwner {
		return till.Refuse(till.NoPIN, name, "", "%.40q is no owner with a PIN: only an owner approves, and sets her PIN on the page Cashiers", name)
	}
	if try.Hash == "" {
		return errNoPIN(name)
	}
	isRight, err := g.verify(try.Hash, pin)
	if err != nil {
		return err
	}
	if !isRight {
		return g.refuseWrongPIN(ctx, try, v)
	}
	var used bool
	err = g.db.Update(ctx, func(tx *outbox.Tx) (err error) {
		used, err = use(tx, try)
		return err
	})
	if err != nil {
		return err
	}
	if !used { // the PIN or the session has ended during the check
		return errNoPIN(name)
	}
	return nil
}

// refuseWrongPIN logs at whose till the try was made, so that the owner can tell who has locked a PIN.
func (g *Gate) refuseWrongPIN(ctx context.Context, try login.PINTry, v Visitor) error {
	err := g.db.Update(ctx, func(tx *outbox.Tx) error { return tx.Log("console "+v.Who, "wrong PIN", "account "+try.User, "") })
	if err != nil {
		return err
	}
	if try.Left == 0 {
		return errPINLocked(try.User)
	}
	return till.Refuse(till.WrongPIN, try.User, strconv.FormatInt(try.Left, 10), "this is not the PIN of %s; tries left before it is locked: %d", try.User, try.Left)
}

func errNoPIN(name string) error {
	return till.Refuse(till.NoPIN, name, "", "%.40q has no PIN that serves here: the owner sets one on the page Cashiers", name)
}

func errPINLocked(name string) error {
	return till.Refuse(till.PINLocked, name, "", "the PIN of %s is locked after too many wrong tries: the owner sets it again on the page Cashiers", name)
}
