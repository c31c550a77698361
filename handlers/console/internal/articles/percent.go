package articles

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// percentForm asks to change the prices of a selection by a percentage, and has what that would do.
type percentForm struct {
	selection

	ID      string // is drawn when the page is opened
	Lowers  bool
	Percent string // as it was typed; "" until then
	Step    string
	Steps   []money.Amount

	Selected  int
	Changes   []percentChange
	BelowCost int // how many of the new prices are
	Problem   string
	Stale     bool // a confirmation has found other changes than its preview had
}

type percentChange struct {
	till.PriceChange
	Margin    *money.Amount // at the new price
	BelowCost bool
}

// digest stands for all the changes, so that a confirmation saves just what its preview has reckoned.
func (s percentForm) digest() string {
	sum := sha256.New()
	for _, c := range s.Changes {
		fmt.Fprintf(sum, "%q %s %s %s\n", c.SKU, c.Old, c.New, c.Currency)
	}
	return fmt.Sprintf("%.16x", sum.Sum(nil))
}

// actID names what the person asks for. A second confirmation has the same one, although the prices are others by then.
// So has the preview to which the browser's Back leads, also with another rounding.
func (s percentForm) actID() string {
	asked := fmt.Sprintf("%q %t %q", s.ID, s.Lowers, s.Percent)
	return fmt.Sprintf("%.12x", sha256.Sum256([]byte(asked)))
}

func readPercentForm(f url.Values) (percentForm, error) {
	chosen, err := readSelection(f)
	s := percentForm{selection: chosen, ID: cmp.Or(f.Get("id"), rand.Text()),
		Lowers: f.Get("way") == "lower", Percent: strings.Trim(f.Get("percent"), "+% "), Step: f.Get("step")}
	if unsigned, hasMinus := strings.CutPrefix(s.Percent, "-"); hasMinus {
		s.Percent, s.Lowers = unsigned, true
	}
	return s, err
}

// readSteps offers the roundings of the shop's currency. The first choice is the shop's smallest coin.
func (s *percentForm) readSteps(tx *store.Tx) error {
	shop, err := tx.TillShop()
	if err != nil {
		return err
	}
	s.Steps = shop.Currency.PriceSteps()
	coin := shop.CashStep.Like(s.Steps[0])
	if coin.IsZero() {
		coin = s.Steps[0]
	}
	if !slices.ContainsFunc(s.Steps, coin.Equal) {
		s.Steps = append(s.Steps, coin)
		slices.SortFunc(s.Steps, money.Amount.Cmp)
	}
	s.Step = cmp.Or(s.Step, coin.String())
	return nil
}

func (s percentForm) repricing() (by till.Repricing, err error) {
	i := slices.IndexFunc(s.Steps, func(step money.Amount) bool { return step.String() == s.Step })
	if i < 0 {
		return by, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	by.Step = s.Steps[i]
	by.Percent, err = till.Typed(s.Percent).Percent()
	if s.Lowers {
		by.Percent = by.Percent.Neg()
	}
	return by, err
}

// reckon gives the form its changes, or its Problem. saved is true if this very act was confirmed before.
func (s *percentForm) reckon(v *page.Visit) (by till.Repricing, saved bool, err error) {
	err = v.View(func(tx *store.Tx) error {
		return tx.Together(
			func() error { return s.readSteps(tx) },
			func() (err error) { saved, err = tx.Repriced(s.actID()); return err })
	})
	if err != nil {
		return by, false, err
	}
	if saved {
		return by, true, nil
	}
	articles, err := s.articles(v)
	if err != nil {
		return by, false, err
	}
	if len(articles) > store.MostPrices {
		s.Problem = v.Lang.Say("percent.too_many", "Most", store.MostPrices)
		return by, false, nil
	}
	s.Selected = len(articles)
	if s.Percent == "" {
		return by, false, nil
	}
	by, err = s.repricing()
	if err == nil {
		err = s.change(articles, by)
	}
	problem, code := articleRefusal(v.Lang, err)
	if code == "" {
		return by, false, err
	}
	if code == till.ZeroPrice {
		problem += " " + v.Lang.Say("percent.zero_advice")
	}
	s.Problem, s.Changes, s.BelowCost = problem, nil, 0
	return by, false, nil
}

func (s *percentForm) change(articles []till.Article, by till.Repricing) error {
	for _, a := range articles {
		c, changes, err := by.Change(a)
		if err != nil {
			return err
		}
		if !changes {
			continue
		}
		a.Price = c.New
		s.Changes = append(s.Changes, percentChange{PriceChange: c, Margin: a.Margin(), BelowCost: a.SellsAtLoss()})
		if a.SellsAtLoss() {
			s.BelowCost++
		}
	}
	return nil
}

// percentPage is GET /articles/prices. With ?percent= it has the preview.
func (c *Pages) percentPage(v *page.Visit) error {
	s, err := readPercentForm(v.QueryParams())
	if err != nil {
		return err
	}
	_, saved, err := s.reckon(v)
	if err != nil {
		return err
	}
	if saved {
		return s.savedBefore(v)
	}
	return s.show(v)
}

func (s percentForm) savedBefore(v *page.Visit) error {
	return v.Done(s.Path(s.After), v.Lang.Say("prices.saved_before"))
}

func (s percentForm) show(v *page.Visit) error {
	status := http.StatusOK
	if s.Stale {
		status = http.StatusConflict
	} else if s.Problem != "" {
		status = http.StatusUnprocessableEntity
	}
	var path string
	if v.Request().Method == http.MethodPost { // a link can't repeat it
		path = s.Path(s.After)
	}
	return v.Show(status, "articles_percent", page.Sheet{Path: path, Body: s.view(v.Lang)})
}

// savePercent is POST /articles/prices, with the digest of a preview.
func (c *Pages) savePercent(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	asked, err := readPercentForm(f)
	if err != nil {
		return err
	}
	s := asked
	by, saved, err := s.reckon(v)
	if err != nil {
		return err
	}
	if saved {
		return s.savedBefore(v)
	}
	if len(s.Changes) == 0 || s.digest() != f.Get("digest") {
		return asked.showStale(v)
	}
	changes := make([]till.PriceChange, len(s.Changes))
	for i, change := range s.Changes {
		changes[i] = change.PriceChange
	}
	var added bool
	who := v.Who()
	err = c.DB.AtTill(v.Request().Context(), func(tx *store.Tx) (err error) {
		added, err = tx.Reprice(s.actID(), by, changes, who)
		return err
	})
	if _, code := articleRefusal(v.Lang, err); code == till.PriceChanged {
		return asked.showStale(v)
	}
	if err != nil {
		return err
	}
	if !added {
		return s.savedBefore(v)
	}
	return v.Done(s.Path(s.After), v.Lang.Say("prices.saved", "N", len(changes)))
}

// showStale shows the preview anew. It asks once more whether the act is saved, since the other half of a double click
// may be what has changed the prices.
func (s percentForm) showStale(v *page.Visit) error {
	_, saved, err := s.reckon(v)
	if err != nil {
		return err
	}
	if saved {
		return s.savedBefore(v)
	}
	s.Stale = true
	return s.show(v)
}
