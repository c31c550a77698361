package settings

import (
	"errors"
	"io"
	"math"
	"net/http"
	"runtime"
	"strconv"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/recovery"
)

// codeTry is the form for the one-time code, with what came of sending it.
type codeTry struct {
	Typed    string
	Wrong    bool
	Minutes  int64          // until the next try
	NotEmpty bool           // no code works, and there is no user either
	Loss     *recovery.Loss // why a shop that was set up asks for a code, or nil
	TakesKey bool           // the recovery key does as well
	ByKey    bool           // the last try was one
	TypedKey string         // of that try, so that one wrong character can be mended
}

func (c *Pages) newCodeTry() codeTry {
	loss, _ := c.Recovery.State()
	return codeTry{Loss: loss, TakesKey: c.Recovery.TakesKey()}
}

// codeView is the page that asks for the code.
type codeView struct {
	Heading     string
	IsUseless   bool   // no code works, so the page only says how to make a user
	NeedsTLS    bool   // no code is taken from this visitor, so the page has no form
	Error       string // of the last try, or ""
	IsAfterLoss bool
	ForTill     string           // the advice for a cashier meanwhile, or ""
	KeyForm     *recoveryKeyForm // nil unless the recovery key does as well
	Code        string           // as it was typed
	Command     boxCommand
}

type recoveryKeyForm struct {
	Key string // as it was typed
}

// boxCommand is a command to type at the machine.
type boxCommand struct {
	Name        string
	IsOnWindows bool
}

func newCodeView(l *page.Language, s codeTry) codeView {
	view := codeView{Heading: l.Say("code.title"), IsUseless: s.NotEmpty, Code: s.Typed}
	view.Command = boxCommand{Name: "code", IsOnWindows: runtime.GOOS == "windows"}
	if s.NotEmpty {
		view.Command.Name = "passwd"
	}
	if s.Loss != nil {
		view.Heading = l.Say("hold.is." + string(s.Loss.Kind))
		view.IsAfterLoss = true
	}
	switch {
	case s.Minutes > 0:
		view.Error = l.Say("login.wait", "N", s.Minutes)
	case s.Wrong && s.ByKey:
		view.Error = l.Say("loss.wrong_key")
	case s.Wrong:
		view.Error = l.Say("code.wrong")
	}
	if s.TakesKey {
		view.KeyForm = &recoveryKeyForm{Key: s.TypedKey}
	}
	return view
}

func showCode(v *page.Visit, status int, s codeTry) error {
	v.LearnUses()
	view := newCodeView(v.Lang, s)
	view.NeedsTLS = !access.TakesPassword(v.Request())
	if view.IsAfterLoss && !v.Uses.NoShop() {
		view.ForTill = v.Lang.Say("unusable.till")
	}
	return v.Show(status, "code", page.Sheet{Title: view.Heading, Path: page.CodePath, Body: view})
}

// codePage is GET /code.
func (c *Pages) codePage(v *page.Visit) error {
	_, err := c.Gate.Code(v.Request().Context())
	switch {
	case access.VisitorOf(v.Context).ByCode, errors.Is(err, access.ErrNoCode), errors.Is(err, access.ErrCodeUsed):
		return v.Back("/")
	case err != nil && !errors.Is(err, access.ErrNotEmpty):
		return err
	}
	s := c.newCodeTry()
	s.NotEmpty = err != nil
	return showCode(v, http.StatusOK, s)
}

// tryCode tries the code of a form, or its recovery key, and returns the key of the visitor's cookie.
func tryCode(v *page.Visit, s *codeTry) (key string, err error) {
	c, r := v.Site, v.Request()
	s.ByKey = s.TakesKey && strings.HasPrefix(r.Header.Get("Content-Type"), "multipart/")
	if s.ByKey {
		text := recoveryKey(v)
		s.TypedKey = r.PostForm.Get("key")
		return c.Gate.GiveProof(r, func() bool { return c.Recovery.IsOwnersKey(text) })
	}
	f, err := v.Form()
	if err != nil {
		return "", err
	}
	s.Typed = f.Get("code")
	return c.Gate.GiveCode(r, s.Typed)
}

// giveCode is POST /code.
func (c *Pages) giveCode(v *page.Visit) error {
	s, status := c.newCodeTry(), http.StatusForbidden
	key, err := tryCode(v, &s)
	var wait *access.TooManyTries
	switch {
	case err == nil:
		v.SetCookie(access.Cookie(v.Request(), key))
		return v.Back("/")
	case errors.Is(err, access.ErrNoCode):
		return v.Back("/")
	case errors.Is(err, access.ErrCodeUsed):
		return showLogin(v, http.StatusUnauthorized, loginTry{Next: "/", Wrong: "code.used"})
	case errors.Is(err, access.ErrNotEmpty):
		s.NotEmpty = true
	case errors.Is(err, access.ErrNeedsTLS): // the page says so
	case errors.Is(err, access.ErrWrongCode):
		s.Wrong = true
	case errors.As(err, &wait):
		s.Minutes, status = retryAfter(v, wait), http.StatusTooManyRequests
	default:
		return err
	}
	return showCode(v, status, s)
}

// retryAfter sets the header, and returns the wait in minutes.
func retryAfter(v *page.Visit, wait *access.TooManyTries) int64 {
	seconds := math.Ceil(wait.Wait.Seconds())
	v.Response().Header().Set("Retry-After", strconv.Itoa(int(seconds)))
	return int64(math.Ceil(seconds / 60))
}

// recoveryKey is the key of a multipart form: the typed text, and the file. A form that can't be read has none.
func recoveryKey(v *page.Visit) string {
	if err := v.ReadMultipart(page.MostKeyText); err != nil {
		return ""
	}
	r := v.Request()
	text := r.PostForm.Get("key")
	file, _, err := r.FormFile("keyfile")
	if err != nil {
		return text
	}
	defer file.Close()
	saved, _ := io.ReadAll(file) // it is in memory
	return text + "\n" + string(saved)
}
