package page

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/acts/runview"
	"comanda/handlers/shop/uses"
	"comanda/schema/translate"
	"comanda/store/db"
	"comanda/store/outbox"
)

// policy lets a page load its own files and send its own forms, and nothing else.
const policy = "default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// Visit is one request for a page.
type Visit struct {
	echo.Context
	Site *Site
	Lang *Language

	Uses        uses.Set // those of an earlier visit, until View has read them
	hasReadUses bool
}

// Refusal is an error that is shown to the visitor as a page.
type Refusal struct {
	Status int
	Word   string // the message's id in the catalogue
	Detail string // the program's own explanation, in English
}

func (r Refusal) Error() string { return fmt.Sprintf("%d %s: %s", r.Status, r.Word, r.Detail) }

// enter sets the headers of every page and picks the visitor's language.
func (c *Site) enter(e echo.Context) *Visit {
	h := e.Response().Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "same-origin")
	h.Add("Vary", "Accept-Language, Cookie, HX-Request")
	known := *c.uses.Load()
	return &Visit{Context: e, Site: c, Lang: c.LanguageOf(e.Request()).ForUses(known), Uses: known}
}

// turnAway answers a request that the gate refused. A visitor without a login is sent to the login page.
func (c *Site) turnAway(e echo.Context, why *access.Refusal) error {
	v := c.enter(e)
	switch why.Name {
	case access.LoginRequired:
		return c.AskToLogin(v)
	case access.NotSetUp:
		return v.Back(CodePath)
	case access.Forbidden:
		if access.VisitorOf(e).IsCashier() {
			return v.turnCashierAway()
		}
		if access.VisitorOf(e).IsLimited() {
			return v.turnLimitedAway()
		}
		return v.refuse(Refusal{http.StatusForbidden, "error.forbidden", ""})
	}
	return v.refuse(Refusal{http.StatusForbidden, "error.elsewhere", ""})
}

// ShowError answers with the page for an unknown address, a change to a held file, a file that can't be used, or a defect.
func (c *Site) ShowError(e echo.Context, status int) error {
	if status == http.StatusNotFound {
		return c.enter(e).refuse(Refusal{status, "error.not_found", ""})
	}
	waitsForRestore := c.DB.Held() && !c.IsShut()
	if status == http.StatusServiceUnavailable && waitsForRestore {
		return c.enter(e).refuse(Refusal{status, "hold.refuses", ""})
	}
	if status == http.StatusServiceUnavailable {
		return c.enter(e).ShowUnusable()
	}
	return c.enter(e).refuse(Refusal{http.StatusInternalServerError, "error.defect", ""})
}

// handler makes a handler of a page, and shows its known errors as error pages.
func (c *Site) handler(page func(*Visit) error) echo.HandlerFunc {
	return func(e echo.Context) error {
		v := c.enter(e)
		err := page(v)
		var r Refusal
		switch {
		case err == nil:
			return nil
		case errors.As(err, &r):
			return v.refuse(r)
		case errors.Is(err, runview.ErrOverLimits):
			return v.turnLimitedAway()
		case errors.Is(err, outbox.ErrNotFound):
			return v.refuse(Refusal{http.StatusNotFound, "error.not_found", ""})
		}
		if word := TroubleOf(err); word != "" {
			return v.showRefusal(Refusal{http.StatusServiceUnavailable, word, ""}) // another read would only fail too
		}
		return err // the server's error handler answers and logs it
	}
}

// troubles are the store's errors that are shown as 503, each with its message.
var troubles = []struct {
	err  error
	word string
}{
	{db.ErrUnknownOutcome, "error.unknown_outcome"}, // first: the others may be its cause
	{db.ErrTooLong, "error.too_long"},
	{db.ErrAway, "error.away"},
	{db.ErrBusy, "error.busy"},
	{db.ErrFull, "error.full"},
	{db.ErrMoved, "error.moved"},
	{db.ErrOtherSchema, "error.other_schema"},
	{db.ErrClosed, "error.closed"},
}

// TroubleOf is the message of one of the troubles, or "".
func TroubleOf(err error) string {
	for _, t := range troubles {
		if errors.Is(err, t.err) {
			return t.word
		}
	}
	return ""
}

// Who names the visitor in the operator log.
func (v *Visit) Who() string { return "console " + access.VisitorOf(v.Context).Who }

// ID returns the id in the path, percent-decoded once. echo leaves it encoded when the URL has a RawPath.
func (v *Visit) ID() string {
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

// View runs fn in a read transaction.
func (v *Visit) View(fn func(*outbox.Tx) error) error {
	return v.ViewByUses(fn, func(*outbox.Tx) error { return nil })
}

// ViewByUses runs two functions together in a read transaction. The first transaction of a visit also reads what the box
// is used for, and only byUses waits for that. Afterwards the visit speaks the words of those uses.
func (v *Visit) ViewByUses(always, byUses func(*outbox.Tx) error) error {
	err := v.Site.DB.View(v.Request().Context(), func(tx *outbox.Tx) error {
		return tx.Together(func() error { return always(tx) }, func() error {
			if err := v.readUses(tx); err != nil {
				return err
			}
			return byUses(tx)
		})
	})
	v.Lang = v.Lang.ForUses(v.Uses)
	return err
}

func (v *Visit) readUses(tx *outbox.Tx) error {
	if v.hasReadUses || v.Site.Uses != nil {
		return nil
	}
	found, err := uses.Read(tx, v.Site.LedgerTypes)
	if err != nil {
		return err
	}
	v.Uses = found
	v.hasReadUses = true
	v.Site.uses.Store(&found)
	v.Site.hasReadUses.Store(true)
	return nil
}

// LearnUses is for a page that words its view without reading anything. Until some page has read the uses, only the
// settings tell them, and an outbox would get the words of a shop.
func (v *Visit) LearnUses() {
	if v.Site.Uses != nil || v.Site.hasReadUses.Load() {
		return
	}
	_ = v.View(func(*outbox.Tx) error { return nil }) // a damaged file must not keep the page from showing
}

// Sheet is the data of a template.
type Sheet struct {
	Page      string // its name in the navigation
	Title     string
	Path      string // this page's address, for its refresh and the language links
	Live      bool   // the page reloads its <main> when the file changes
	Every     int    // seconds between reloads without a change
	Clock     string // the shop's time, from which a live page tells since when it has no answer
	Lang      string
	Languages []otherLanguage
	Version   string
	Query     string // in the search field
	Uses      uses.Set
	Needs     string // the number of items that need a person; "" for none
	Demo      bool   // the shop is a sample
	Hold      string // see Site.Hold
	Damage    string // see Site.Damage
	IsShut    bool   // see Site.IsShut
	Flash     *Flash
	You       access.Visitor
	Body      any

	hasTicketSources bool
	login            string // see loginOf
	answersForm      bool
}

type otherLanguage struct{ Code, Name string }

// Show writes a page. A refresh by htmx gets only the content of <main>.
func (v *Visit) Show(status int, name string, s Sheet) error {
	r := v.Request()
	s.Page, s.Lang, s.Version, s.You = name, v.Lang.Code, v.Site.Version, access.VisitorOf(v.Context)
	s.Demo = v.Site.IsDemo
	s.Hold = v.Site.Hold()
	s.Damage = v.Site.Damage()
	s.IsShut = v.Site.IsShut()
	s.Clock = v.Lang.Time(v.Site.DB.Now().UnixMilli(), "2006-01-02T15:04:05.000")
	v.Response().Header().Set("Comanda-Clock", s.Clock)
	v.noteLogin(status, &s)
	if s.You.IsCashier() || s.You.IsLimited() { // the event stream and the badge tell of everything
		s.Live, s.Needs = false, ""
	} else if s.You.Role != "" && name != "login" && !s.IsShut && status < http.StatusInternalServerError {
		v.countNeeds(&s)
	}
	s.Uses = v.Uses
	s.hasTicketSources = len(v.Site.TicketSources) > 0
	for _, code := range translate.Languages {
		s.Languages = append(s.Languages, otherLanguage{code, v.Site.Languages()[code].name})
	}
	switch {
	case s.Path != "":
	case r.Method == http.MethodPost && s.You.IsCashier():
		s.Path = TillPath
	case r.Method == http.MethodPost && s.You.IsLimited():
		s.Path = runsPath
	case r.Method == http.MethodPost: // a link can't repeat a POST
		s.Path = "/rail"
	default:
		s.Path = r.URL.RequestURI()
	}
	if s.Title == "" {
		s.Title = v.Lang.Say(name + ".title")
	}
	part := "page"
	var data any = s
	if r.Header.Get("HX-Request") != "true" {
		s.Flash = v.takeFlash()
		part = "layout"
		data = v.Lang.layoutOf(s)
	}
	var b bytes.Buffer
	if err := v.Lang.Pages[name]().ExecuteTemplate(&b, part, data); err != nil {
		return fmt.Errorf("write the page %s: %w", name, err)
	}
	return v.HTMLBlob(status, b.Bytes())
}

// errorView is the page of a Refusal.
type errorView struct {
	Heading string
	Text    string
	Detail  string
	Back    Offer
}

func (v *Visit) refuse(r Refusal) error {
	v.LearnUses()
	return v.showRefusal(r)
}

func (v *Visit) showRefusal(r Refusal) error {
	l := v.Lang
	view := errorView{Heading: l.Say("error.title." + strconv.Itoa(r.Status)), Text: l.Say(r.Word), Detail: r.Detail}
	view.Back = Offer{Label: l.Say("error.home"), Path: "/"}
	if access.VisitorOf(v.Context).IsCashier() {
		view.Back = Offer{Label: l.Say("error.to_till"), Path: TillPath}
	}
	return v.Show(r.Status, "error", Sheet{Body: view})
}

// Back redirects after a form, so that a reload does not send the form again.
func (v *Visit) Back(path string) error { return v.Redirect(http.StatusSeeOther, path) }

// Form reads the fields of a form that was sent.
func (v *Visit) Form() (url.Values, error) {
	r := v.Request()
	const most = 256 << 10
	r.Body = http.MaxBytesReader(v.Response(), r.Body, most)
	if err := r.ParseForm(); err != nil {
		return nil, Refusal{http.StatusBadRequest, "error.form", ""}
	}
	return r.PostForm, nil
}
