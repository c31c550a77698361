package console

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/internal/uses"
	"comanda/store"
)

// policy lets a page load its own files and send its own forms, and nothing else.
const policy = "default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// visit is one request for a page.
type visit struct {
	echo.Context
	console *Console
	lang    *language

	uses        uses.Set // those of an earlier visit, until view has read them
	hasReadUses bool
}

// refusal is an error that is shown to the visitor as a page.
type refusal struct {
	status int
	word   string // the message's id in the catalogue
	detail string // the program's own explanation, in English
}

func (r refusal) Error() string { return fmt.Sprintf("%d %s: %s", r.status, r.word, r.detail) }

// enter sets the headers of every page and picks the visitor's language.
func (c *Console) enter(e echo.Context) *visit {
	h := e.Response().Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "same-origin")
	h.Add("Vary", "Accept-Language, Cookie, HX-Request")
	known := *c.uses.Load()
	return &visit{Context: e, console: c, lang: c.languageOf(e.Request()).forUses(known), uses: known}
}

// turnAway answers a request that the gate refused. A visitor without a login is sent to the login page.
func (c *Console) turnAway(e echo.Context, why *access.Refusal) error {
	v := c.enter(e)
	switch why.Name {
	case access.LoginRequired:
		return v.askToLogin()
	case access.NotSetUp:
		return v.back(codePath)
	case access.Forbidden:
		if access.VisitorOf(e).IsCashier() {
			return v.turnCashierAway()
		}
		return v.refuse(refusal{http.StatusForbidden, "error.forbidden", ""})
	}
	return v.refuse(refusal{http.StatusForbidden, "error.elsewhere", ""})
}

// ShowError answers with the page for an unknown address, a change to a held file, or a defect.
func (c *Console) ShowError(e echo.Context, status int) error {
	if status == http.StatusNotFound {
		return c.enter(e).refuse(refusal{status, "error.not_found", ""})
	}
	if loss, _ := c.opt.Recovery.State(); loss != nil && status == http.StatusServiceUnavailable {
		return c.enter(e).refuse(refusal{status, "loss.refuses", ""})
	}
	if status == http.StatusServiceUnavailable {
		return c.enter(e).refuse(refusal{status, "hold.refuses", ""})
	}
	return c.enter(e).refuse(refusal{http.StatusInternalServerError, "error.defect", ""})
}

// page makes a handler of a page, and shows its known errors as error pages.
func (c *Console) page(page func(*visit) error) echo.HandlerFunc {
	return func(e echo.Context) error {
		v := c.enter(e)
		err := page(v)
		var r refusal
		switch {
		case err == nil:
			return nil
		case errors.As(err, &r):
			return v.refuse(r)
		case errors.Is(err, store.ErrNotFound):
			return v.refuse(refusal{http.StatusNotFound, "error.not_found", ""})
		}
		if word := troubleOf(err); word != "" {
			return v.refuse(refusal{http.StatusServiceUnavailable, word, ""})
		}
		return err // the server's error handler answers and logs it
	}
}

// troubles are the store's errors that are shown as 503, each with its message.
var troubles = []struct {
	err  error
	word string
}{
	{store.ErrUnknownOutcome, "error.unknown_outcome"}, // first: the others may be its cause
	{store.ErrTooLong, "error.too_long"},
	{store.ErrAway, "error.away"},
	{store.ErrBusy, "error.busy"},
	{store.ErrFull, "error.full"},
	{store.ErrMoved, "error.moved"},
	{store.ErrOtherSchema, "error.other_schema"},
	{store.ErrClosed, "error.closed"},
}

// troubleOf is the message of one of the troubles, or "".
func troubleOf(err error) string {
	for _, t := range troubles {
		if errors.Is(err, t.err) {
			return t.word
		}
	}
	return ""
}

// who names the visitor in the operator log.
func (v *visit) who() string { return "console " + access.VisitorOf(v.Context).Who }

// id returns the id in the path, percent-decoded once. echo leaves it encoded when the URL has a RawPath.
func (v *visit) id() string {
	id := v.Param("id")
	if v.Request().URL.RawPath == "" {
		return id
	}
	plain, err := url.PathUnescape(id)
	if err != nil { // net/http has refused such a path already
		return id
	}
	return plain
}

// view runs fn in a read transaction.
func (v *visit) view(fn func(*store.Tx) error) error {
	return v.viewByUses(fn, func(*store.Tx) error { return nil })
}

// viewByUses runs two functions together in a read transaction. The first transaction of a visit also reads what the box
// is used for, and only byUses waits for that. Afterwards the visit speaks the words of those uses.
func (v *visit) viewByUses(always, byUses func(*store.Tx) error) error {
	err := v.console.opt.DB.View(v.Request().Context(), func(tx *store.Tx) error {
		return tx.Together(func() error { return always(tx) }, func() error {
			if err := v.readUses(tx); err != nil {
				return err
			}
			return byUses(tx)
		})
	})
	v.lang = v.lang.forUses(v.uses)
	return err
}

func (v *visit) readUses(tx *store.Tx) error {
	if v.hasReadUses || v.console.opt.Uses != nil {
		return nil
	}
	found, err := uses.Read(tx, v.console.opt.LedgerTypes)
	if err != nil {
		return err
	}
	v.uses, v.hasReadUses = found, true
	v.console.uses.Store(&found)
	return nil
}

// sheet is the data of a template.
type sheet struct {
	Page       string // its name in the navigation
	Title      string
	Path       string // this page's address, for its refresh and the language links
	Live       bool   // the page reloads its <main> when the file changes
	Every      int    // seconds between reloads without a change
	Clock      string // the shop's time, from which a live page tells since when it has no answer
	Lang       string
	Languages  []otherLanguage
	Version    string
	Query      string // in the search field
	Uses       uses.Set
	Needs      string // the number of items that need a person; "" for none
	Demo       bool   // the shop is a sample
	Hold       string // see Console.hold
	Flash      *flash
	You        access.Visitor
	Confirmers func() ([]string, error) // for the template "yourpassword"
	Body       any
}

type otherLanguage struct{ Code, Name string }

// show writes a page. A refresh by htmx gets only the content of <main>.
func (v *visit) show(status int, name string, s sheet) error {
	r := v.Request()
	s.Page, s.Lang, s.Version, s.You = name, v.lang.code, v.console.opt.Version, access.VisitorOf(v.Context)
	s.Demo = v.console.isDemo()
	s.Confirmers, s.Hold = sync.OnceValues(v.confirmers), v.console.hold()
	s.Clock = v.lang.time(v.console.opt.DB.Now().UnixMilli(), "2006-01-02T15:04:05.000")
	v.Response().Header().Set("Comanda-Clock", s.Clock)
	if s.You.IsCashier() {
		s.Live, s.Needs = false, ""
	} else if s.You.Role != "" && name != "login" && status < http.StatusInternalServerError {
		v.countNeeds(&s)
	}
	s.Uses = v.uses
	for _, code := range languages {
		s.Languages = append(s.Languages, otherLanguage{code, v.console.shown()[code].name})
	}
	switch {
	case s.Path != "":
	case r.Method == http.MethodPost && s.You.IsCashier():
		s.Path = tillPath
	case r.Method == http.MethodPost: // a link can't repeat a POST
		s.Path = "/rail"
	default:
		s.Path = r.URL.RequestURI()
	}
	if s.Title == "" {
		s.Title = v.lang.say(name + ".title")
	}
	part := "layout"
	if r.Header.Get("HX-Request") == "true" {
		part = "page"
	} else {
		s.Flash = v.takeFlash()
	}
	var b bytes.Buffer
	if err := v.lang.pages[name]().ExecuteTemplate(&b, part, s); err != nil {
		return fmt.Errorf("write the page %s: %w", name, err)
	}
	return v.HTMLBlob(status, b.Bytes())
}

func (v *visit) refuse(r refusal) error {
	return v.show(r.status, "error", sheet{Body: r.body()})
}

func (r refusal) body() any {
	return struct {
		Status int
		Word   string
		Detail string
	}{r.status, r.word, r.detail}
}

// back redirects after a form, so that a reload does not send the form again.
func (v *visit) back(path string) error { return v.Redirect(http.StatusSeeOther, path) }

// form reads the fields of a form that was sent.
func (v *visit) form() (url.Values, error) {
	r := v.Request()
	const most = 256 << 10
	r.Body = http.MaxBytesReader(v.Response(), r.Body, most)
	if err := r.ParseForm(); err != nil {
		return nil, refusal{http.StatusBadRequest, "error.form", ""}
	}
	return r.PostForm, nil
}
