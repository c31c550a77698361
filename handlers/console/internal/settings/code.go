package settings

import (
	"errors"
	"io"
	"math"
	"net/http"
	"strconv"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/recovery"
)

// codeSheet is the form for the one-time code.
type codeSheet struct {
	Typed    string
	Wrong    bool
	Minutes  int64          // until the next try
	NotEmpty bool           // no code works, and there is no user either
	Loss     *recovery.Loss // why a shop that was set up asks for a code, or nil
	TakesKey bool           // the recovery key does as well
	ByKey    bool           // the last try was one
	TypedKey string         // of that try, so that one wrong character can be mended
}

func (c *Pages) newCodeSheet() codeSheet {
	loss, _ := c.Recovery.State()
	return codeSheet{Loss: loss, TakesKey: c.Recovery.TakesKey()}
}

func showCode(v *page.Visit, status int, s codeSheet) error {
	sheet := page.Sheet{Title: v.Lang.Say("code.title"), Path: page.CodePath, Body: s}
	if s.Loss != nil {
		sheet.Title = v.Lang.Say("hold.is." + string(s.Loss.Kind))
	}
	return v.Show(status, "code", sheet)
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
	s := c.newCodeSheet()
	s.NotEmpty = err != nil
	return showCode(v, http.StatusOK, s)
}

// tryCode tries the code of a form, or its recovery key, and returns the key of the visitor's cookie.
func tryCode(v *page.Visit, s *codeSheet) (key string, err error) {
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
	s, status := c.newCodeSheet(), http.StatusForbidden
	key, err := tryCode(v, &s)
	var wait *access.TooManyTries
	switch {
	case err == nil:
		v.SetCookie(access.Cookie(v.Request(), key))
		return v.Back("/")
	case errors.Is(err, access.ErrNoCode):
		return v.Back("/")
	case errors.Is(err, access.ErrCodeUsed):
		return showLogin(v, http.StatusUnauthorized, loginSheet{Next: "/", Wrong: "code.used"})
	case errors.Is(err, access.ErrNotEmpty):
		s.NotEmpty = true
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
