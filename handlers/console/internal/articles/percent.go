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
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// percentForm is the bulk edit that changes prices by a percentage.
type percentForm struct {
	bulkEdit

	ID      string // is drawn when the page is opened
	Lowers  bool
	Percent string // as it was typed; "" until then
	Step    string

	Steps []money.Amount
	By    till.Repricing
}

// percentPage is GET /articles/prices. With ?percent= it has the preview.
func (c *Pages) percentPage(v *page.Visit) error { return previewBulk(v, readPercentForm) }

// savePercent is POST /articles/prices.
func (c *Pages) savePercent(v *page.Visit) error { return c.confirmBulk(v, readPercentForm) }

// actID names what the person asks for. A second confirmation has the same one, although the prices are others by then.
// So has the preview to which the browser's Back leads, also with another rounding.
func (s *percentForm) actID() string {
	asked := fmt.Sprintf("%q %t %q", s.ID, s.Lowers, s.Percent)
	return fmt.Sprintf("%.12x", sha256.Sum256([]byte(asked)))
}

func readPercentForm(f url.Values) (bulkForm, error) {
	chosen, err := readSelection(f)
	s := &percentForm{bulkEdit: bulkEdit{selection: chosen}, ID: cmp.Or(f.Get("id"), rand.Text()),
		Lowers: f.Get("way") == "lower", Percent: strings.Trim(f.Get("percent"), "+% "), Step: f.Get("step")}
	if unsigned, hasMinus := strings.CutPrefix(s.Percent, "-"); hasMinus {
		s.Percent, s.Lowers = unsigned, true
	}
	return s, err
}

// readSteps offers the roundings of the shop's currency. The first choice is the shop's smallest coin.
func (s *percentForm) readSteps(tx *outbox.Tx) error {
	shop, err := journal.In(tx).TillShop()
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

func (s *percentForm) repricing() (by till.Repricing, err error) {
	i := slices.IndexFunc(s.Steps, func(step money.Amount) bool { return step.String() == s.Step })
	if i < 0 {
		return by, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	by.Step = s.Steps[i]
	by.Percent, err = page.ReadPercent(s.Percent).Percent()
	if s.Lowers {
		by.Percent = by.Percent.Neg()
	}
	return by, err
}

// reckon finds the edit Done if this very act was confirmed before, since a percentage must not apply twice.
func (s *percentForm) reckon(v *page.Visit) error {
	var isSaved bool
	err := v.View(func(tx *outbox.Tx) error {
		return tx.Together(
			func() error { return s.readSteps(tx) },
			func() (err error) { isSaved, err = stock.In(tx).Repriced(s.actID()); return err })
	})
	if err != nil {
		return err
	}
	if isSaved {
		s.Done = v.Lang.Say("prices.saved_before")
		return nil
	}
	articles, err := s.readSelected(v, "percent.too_many")
	if err != nil {
		return err
	}
	if s.Problem != "" || s.Percent == "" {
		return nil
	}
	s.By, err = s.repricing()
	if err == nil {
		s.Changes, err = repriced(articles, s.By)
	}
	problem, code := articleRefusal(v.Lang, err)
	if code == "" {
		return err
	}
	if code == till.ZeroPrice {
		problem += " " + v.Lang.Say("percent.zero_advice")
	}
	s.Problem = problem
	return nil
}

func repriced(articles []till.Article, by till.Repricing) (all []bulkChange, err error) {
	for _, was := range articles {
		c, changes, err := by.Change(was)
		if err != nil {
			return nil, err
		}
		if !changes {
			continue
		}
		now := was
		now.Price = c.New
		all = append(all, bulkChange{was, now, fmt.Sprintf("%s %s %s", c.Old, c.New, c.Currency)})
	}
	return all, nil
}

func (s *percentForm) confirm(v *page.Visit, db *store.DB, digest string) error {
	if !s.wasPreviewed(digest) {
		return errStale
	}
	changes := make([]till.PriceChange, len(s.Changes))
	for i, c := range s.Changes {
		changes[i] = c.was.ChangeOfPrice(c.now.Price)
	}
	var added bool
	who := v.Who()
	err := db.AtTill(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		added, err = stock.In(tx).Reprice(s.actID(), s.By, changes, who)
		return err
	})
	if _, code := articleRefusal(v.Lang, err); code == till.PriceChanged {
		return errStale
	}
	if err != nil {
		return err
	}
	if added {
		s.Done = v.Lang.Say("prices.saved", "N", len(changes))
	} else {
		s.Done = v.Lang.Say("prices.saved_before")
	}
	return nil
}
