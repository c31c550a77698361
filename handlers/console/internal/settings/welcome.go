package settings

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/bojanz/currency"
	textlanguage "golang.org/x/text/language"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/uses"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// The ways in which an owner begins.
const AtCounter, Online = uses.AtCounter, uses.Online

// ownerAnswers is the form of the first user, with the shop's name, paper, language, zone and currency.
type ownerAnswers struct {
	Way, Name, Region, Zone, Currency string
	Shop, Paper, LocalLogin           string
}

// ownerView shows that form.
type ownerView struct {
	Error                           string // of the last try, or ""
	HasTrials                       bool   // the database holds simulated orders
	Way, Name, Shop, Zone, Currency string
	Papers                          []option // nil for a shop without a counter
	Regions                         []regionOption
	IsLoginOptional                 bool // at this machine, by the last try
}

func newOwnerView(v *page.Visit, s ownerAnswers) ownerView {
	view := ownerView{Way: s.Way, Name: s.Name, Shop: s.Shop, Zone: s.Zone, Currency: s.Currency}
	view.IsLoginOptional = s.LocalLogin == login.LocalLoginOptional
	view.Regions = regionOptions(v.Site, s.Region)
	if s.Way != Online {
		view.Papers = paperOptions(v.Lang, s.Paper)
	}
	return view
}

// WelcomeView is the page of the four ways into a new shop.
type WelcomeView struct {
	HasTrials bool // the database holds simulated orders
	NoOrders  bool // a trial order would be refused
}

// errNotEmpty: the shop has got an owner, or its first data, since the form was shown.
var errNotEmpty = page.Refusal{Status: http.StatusConflict, Word: "welcome.taken"}

// errTrialsWait keeps a trial order's unfinished refund from going to the gateway that the owner connects next.
var errTrialsWait = page.Refusal{Status: http.StatusConflict, Word: "welcome.trials_wait"}

func mustOfferSetUp(tx *outbox.Tx) error {
	offered, err := uses.OffersSetUp(tx)
	if err != nil {
		return err
	}
	if !offered {
		return errNotEmpty
	}
	return nil
}

// checkSetUp returns errNotEmpty or errTrialsWait if the shop can't be set up now.
func checkSetUp(tx *outbox.Tx) error {
	if err := mustOfferSetUp(tx); err != nil {
		return err
	}
	tickets, err := views.In(tx).Counts()
	if err != nil {
		return err
	}
	if tickets.Pending+tickets.Processing+tickets.Dead+tickets.Review > 0 {
		return errTrialsWait
	}
	return nil
}

// whileOffered shows a page of the set-up while that is on offer, and otherwise leads to the first page.
func whileOffered(v *page.Visit, show func(hasTrials bool) error) error {
	var isEmpty bool
	err := v.View(func(tx *outbox.Tx) error {
		return tx.Together(db.Into(&isEmpty, views.In(tx).IsEmptyShop), func() error { return mustOfferSetUp(tx) })
	})
	if errors.Is(err, errNotEmpty) {
		return v.Back("/")
	}
	if err != nil {
		return err
	}
	return show(!isEmpty)
}

// welcome is GET /welcome: the four ways into a new shop.
func (c *Pages) welcome(v *page.Visit) error {
	return whileOffered(v, func(hasTrials bool) error {
		return v.Show(http.StatusOK, "welcome", page.Sheet{Body: WelcomeView{HasTrials: hasTrials, NoOrders: c.RefusesTrialOrder(v)}})
	})
}

// ownerForm is GET /welcome/account?way=counter. Its script proposes the browser's zone.
func (c *Pages) ownerForm(v *page.Visit) error {
	s := ownerAnswers{Way: v.QueryParam("way"), Region: v.Lang.Region.Tag, Currency: likelyCurrency(v), Paper: shop.PaperRoll}
	return whileOffered(v, func(hasTrials bool) error {
		view := newOwnerView(v, s)
		view.HasTrials = hasTrials
		return v.Show(http.StatusOK, "owner", page.Sheet{Body: view})
	})
}

// likelyCurrency is that of the first country that the browser names, or else that of the visitor's region.
func likelyCurrency(v *page.Visit) string {
	tags, _, _ := textlanguage.ParseAcceptLanguage(v.Request().Header.Get("Accept-Language")) // a malformed header has no tags
	for _, tag := range append(tags, textlanguage.MustParse(v.Lang.Region.Tag)) {
		base, _, country := tag.Raw()
		if code, known := currency.ForCountryCode(country.String()); known && base.String() == v.Lang.Code {
			return code
		}
	}
	return ""
}

// addOwner is POST /welcome/account. It makes the first user and logs that user in.
func (c *Pages) addOwner(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if access.VisitorOf(v.Context).ByToken() {
		return page.Refusal{Status: http.StatusForbidden, Word: "error.forbidden"}
	}
	s := ownerAnswers{Way: f.Get("way"), Name: f.Get("name"), Region: f.Get("region"), Zone: f.Get("zone"), Currency: strings.ToUpper(strings.TrimSpace(f.Get("currency")))}
	s.Shop, s.Paper = letterheadText(f.Get("shop")), cmp.Or(f.Get("paper"), shop.PaperPage)
	s.LocalLogin = f.Get("local_login")
	if s.Way != Online {
		s.Way = AtCounter
	}
	user, err := c.readOwner(v, s, f)
	if fault, wrong := errors.AsType[page.AccessFault](err); wrong {
		view := newOwnerView(v, s)
		view.Error = v.Lang.Say(string(fault))
		return v.Show(http.StatusUnprocessableEntity, "owner", page.Sheet{Path: "/welcome/account?way=" + s.Way, Body: view})
	} else if err != nil {
		return err
	}
	v.Lang = c.Languages()[s.Region]
	said := &page.Flash{Text: v.Lang.Say("owner.done", "Name", user.Name), Reader: user.Name}
	began := c.beginShop(v, s, user, said)
	if began != nil && !errors.Is(began, errNotEmpty) {
		return began
	}
	key, err := c.Gate.Login(v.Request(), user.Name, f.Get("password")) // the same form may have been sent before
	if err == nil {
		v.SetCookie(access.Cookie(v.Request(), key))
	} else if began != nil {
		return began
	}
	v.KeepLanguage(s.Region)
	next := page.StepPath(page.SetUpSteps[0])
	if began != nil || c.Restart == nil {
		return v.Tell(next, said)
	}
	return v.Restart(next, said, page.Restart{}) // for the zone, and to close the address for unsigned orders
}

// readOwner checks the form. The error is a page.AccessFault if the visitor can mend it.
func (c *Pages) readOwner(v *page.Visit, s ownerAnswers, f url.Values) (AccountChange, error) {
	switch _, known := order.Digits(s.Currency); {
	case c.Languages()[s.Region] == nil, !page.IsPaper(s.Paper):
		return AccountChange{}, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	case utf8.RuneCountInString(s.Shop) > mostShopName:
		return AccountChange{}, page.AccessFault("owner.long_name")
	case !known:
		return AccountChange{}, page.AccessFault("owner.bad_currency")
	case s.Zone != "" && !isZone(s.Zone):
		return AccountChange{}, page.AccessFault("owner.bad_zone")
	}
	f.Set("do", "add")
	f.Set("role", login.RoleOperate)
	return c.ReadAccountChange(v, f)
}

func isZone(name string) bool {
	_, err := time.LoadLocation(name)
	return err == nil && name != "Local" && name != ""
}

// beginShop saves the zone, and then all else in one transaction. So after a kill the shop is either set up, or unchanged
// and offers this step again. A zone that can't be saved is a note in said.
func (c *Pages) beginShop(v *page.Visit, s ownerAnswers, user AccountChange, said *page.Flash) (err error) {
	c.beginning.Lock()
	defer c.beginning.Unlock()
	if err := v.View(checkSetUp); err != nil {
		return err
	}
	ctx := context.WithoutCancel(v.Request().Context())
	var zone setup.Result
	if s.Zone != "" && c.Setup != nil {
		zone, err = c.Setup.SetZone(ctx, s.Zone)
		if why, refused := errors.AsType[*setup.Refusal](err); refused {
			said.Notes = append([]string{v.Lang.Say("owner.no_zone") + " " + v.Lang.Say("setting.refused."+why.Code)}, refusalLines(v.Lang, why.Says, why.Why)...)
		}
	}
	err = c.DB.Update(ctx, func(tx *outbox.Tx) error { return s.write(tx, user, v.Who()) })
	if errors.Is(err, errNotEmpty) || errors.Is(err, errTrialsWait) {
		return cmp.Or(zone.Undo(ctx), err)
	}
	return err
}

func (s ownerAnswers) write(tx *outbox.Tx, user AccountChange, who string) error {
	if err := checkSetUp(tx); err != nil {
		return err
	}
	paper, err := shop.In(tx).Letterhead()
	if err != nil {
		return err
	}
	paper.Name, paper.Paper, paper.Language = cmp.Or(s.Shop, paper.Name), s.Paper, s.Region
	if err := shop.In(tx).SetLetterhead(paper, who); err != nil {
		return err
	}
	if err := user.apply(tx, who); err != nil {
		return err
	}
	return shop.In(tx).BeginSetUp(s.Way, s.Currency, who)
}

// setZone is POST /settings/zone.
func (c *Pages) setZone(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if c.Setup == nil {
		return outbox.ErrNotFound
	}
	if !isZone(f.Get("zone")) {
		return v.Tell("/settings", &page.Flash{Text: v.Lang.Say("owner.bad_zone"), Warn: true})
	}
	result, err := c.Setup.SetZone(v.Request().Context(), f.Get("zone"))
	if err != nil {
		return warnOfSettings(v, err)
	}
	return settingsSaved(v, "/settings", setup.Ref{Kind: "zone"}, result)
}

// RefusesTrialOrder reports whether the visitor's order without a token would be refused, so that no page offers one.
func (c *Pages) RefusesTrialOrder(v *page.Visit) bool {
	you := access.VisitorOf(v.Context)
	hasLoggedIn := you.Name() != "" || you.ByCode
	return c.NoOrders || hasLoggedIn
}
