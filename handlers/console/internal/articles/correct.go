package articles

import (
	"crypto/rand"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

const correctionPath = "/articles/correct"

func correctionHref(sku string, subject till.Subject, seq int64) string {
	return href(correctionPath, "sku", sku, "subject", subject, "seq", seq)
}

// correctionForm corrects a cost of an article, or the quantity of a delivery, a loss or a count.
type correctionForm struct {
	SKU     string
	Subject till.Subject
	Seq     int64

	ID      string
	Was     till.Typed // as it is stored
	Is      till.Typed // as it was typed
	WithTax bool       // the page has asked for a cost with tax
	Reason  string
	Problem string
}

func readCorrectionForm(f url.Values) (correctionForm, error) {
	s := correctionForm{
		SKU:     f.Get("sku"),
		Subject: till.Subject(f.Get("subject")),
		ID:      f.Get("id"),
		Was:     till.Typed(f.Get("was")),
		Is:      till.Typed(strings.TrimSpace(f.Get("is"))),
		WithTax: f.Get("costs") == costsWithTax,
		Reason:  f.Get("reason"),
	}
	s.Seq, _ = strconv.ParseInt(f.Get("seq"), 10, 64) // 0 is an article's first cost
	isKnown := s.Subject == till.OfCost || s.Subject == till.OfQuantity
	if !isKnown || s.Seq < 0 || s.Seq == math.MaxInt64 || !page.IsPlainText(f) {
		return s, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return s, nil
}

// mistyped is what is read of the figure. A delivery has both a move and a cost, under one Seq.
type mistyped struct {
	article till.Article
	shop    till.Shop
	cost    *stock.ArticleCost
	move    *till.Move
}

func (s correctionForm) read(tx *outbox.Tx) (m mistyped, err error) {
	var isKnown, isMove bool
	var costs []stock.ArticleCost
	var move till.Move
	err = tx.Together(db.Into(&m.shop, journal.In(tx).TillShop),
		func() (err error) { m.article, isKnown, err = stock.In(tx).Article(s.SKU); return err },
		func() (err error) { costs, _, err = stock.In(tx).ArticleCosts(s.SKU, s.Seq+1, 1); return err },
		func() (err error) { move, isMove, err = stock.In(tx).CorrectedMove(s.SKU, s.Seq); return err })
	if err != nil {
		return m, err
	}
	if len(costs) > 0 && costs[0].Seq == s.Seq {
		m.cost = &costs[0]
	}
	if isMove {
		m.move = &move
	}
	lacksCost := s.Subject == till.OfCost && m.cost == nil
	lacksMove := s.Subject == till.OfQuantity && m.move == nil
	if !isKnown || lacksCost || lacksMove {
		return m, outbox.ErrNotFound
	}
	return m, nil
}

// correctionPage is GET /articles/correct?sku=&subject=cost&seq=.
func (c *Pages) correctionPage(v *page.Visit) error {
	s, err := readCorrectionForm(v.QueryParams())
	if err != nil {
		return err
	}
	return showCorrection(v, s)
}

// showCorrection shows the figure as it stands now, under a new id. A form that was refused has booked nothing.
func showCorrection(v *page.Visit, s correctionForm) error {
	var m mistyped
	err := v.View(func(tx *outbox.Tx) (err error) {
		m, err = s.read(tx)
		return err
	})
	if err != nil {
		return err
	}
	s.ID = rand.Text()
	status := http.StatusOK
	if s.Problem != "" {
		status = http.StatusUnprocessableEntity
	}
	view := s.view(v.Lang, m)
	return v.Show(status, "articles_correct", page.Sheet{Title: view.Title, Path: correctionHref(s.SKU, s.Subject, s.Seq), Body: view})
}

// saveCorrection is POST /articles/correct.
func (c *Pages) saveCorrection(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	s, err := readCorrectionForm(f)
	if err != nil {
		return err
	}
	var m mistyped
	err = v.View(func(tx *outbox.Tx) (err error) {
		m, err = s.read(tx)
		return err
	})
	if err != nil {
		return err
	}
	var out journal.Outcome
	correction, err := s.correction(v.Lang, m, access.VisitorOf(v.Context).Name())
	if err == nil {
		err = c.DB.AtTill(v.Request().Context(), func(tx *outbox.Tx) (err error) {
			out, err = journal.In(tx).CorrectStock(s.SKU, correction)
			return err
		})
	}
	s.Problem = s.refusal(v.Lang, err)
	if s.Problem != "" {
		return showCorrection(v, s)
	}
	if err != nil {
		return err
	}
	return v.Done(page.ArticlePath(m.article.SKU), s.result(v.Lang, m, *out.Corrects))
}

// correction has the cost without tax.
func (s correctionForm) correction(l *page.Language, m mistyped, who string) (c till.StockCorrection, err error) {
	c = till.StockCorrection{Request: till.Request{ID: s.ID, Who: who}, Subject: s.Subject, Seq: &s.Seq, Was: s.Was, Reason: s.Reason}
	if s.Subject != till.OfCost {
		c.Is, err = l.ReadQuantity(string(s.Is), m.article.Unit)
		return c, err
	}
	c.Is, err = l.ReadAmount(string(s.Is), string(m.cost.Currency))
	if err != nil {
		return c, err
	}
	if !s.WithTax {
		return c, nil
	}
	typed, err := c.Is.Cost(m.cost.Currency)
	if err != nil {
		return c, err
	}
	c.Is = till.Typed(till.Shop{CostsWithTax: true}.NetCost(typed, m.cost.Article).String())
	return c, nil
}

// refusal is "" for any other error.
func (s correctionForm) refusal(l *page.Language, err error) string {
	sentence, code := articleRefusal(l, err)
	switch code {
	case till.NoReason:
		return l.Say("correct.no_reason")
	case till.IDReused:
		return l.Say("correct.sent_before")
	case till.FigureChanged:
		return l.Say("correct.not_as_seen")
	case till.SameFigure:
		return l.Say("correct.unchanged")
	case till.BadAmount:
		return l.Say("receive.bad_cost", "Cost", string(s.Is))
	}
	return sentence
}
