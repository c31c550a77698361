package console

import (
	"encoding/json"
	"errors"
	"math"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/console/internal/articles"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/uses"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// readAs takes a unit, "percent" or a currency for the field.
func readAs(l *page.Language, field, text string) (till.Typed, error) {
	switch field {
	case "percent":
		return page.ReadPercent(text), nil
	case "piece", "kilo":
		return l.ReadQuantity(text, till.Unit(field))
	}
	return l.ReadAmount(text, field)
}

// The till's scripts are tested by the same table.
func TestNumbersAreReadByTheTable(t *testing.T) {
	t.Parallel()
	var table struct {
		Regions map[string][]string // by their decimal mark
		Cases   []struct {
			Region, Field, Typed string
			Read                 till.Typed
			Asks                 []string
		}
	}
	if err := json.Unmarshal([]byte(readFile(t, "testdata/numbers.json")), &table); err != nil {
		t.Fatal(err)
	}
	languages := library.ReadLanguages(time.UTC)
	for _, r := range page.RegionsOf("") {
		mark := strings.Trim(languages[r.Tag].Decimal("1.5"), "15")
		if !slices.Contains(table.Regions[mark], r.Tag) {
			t.Errorf("the table lacks %s under %q", r.Tag, mark)
		}
	}
	for _, c := range table.Cases {
		l := languages[c.Region]
		var question string
		if c.Asks != nil {
			question = l.Say("till.which_number", "Typed", c.Typed, "Large", c.Asks[0], "Small", c.Asks[1])
		}
		got, err := readAs(l, c.Field, c.Typed)
		if got != c.Read || page.QuestionOr(err, "") != question {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestWhatPagesWriteIsReadBack(t *testing.T) {
	t.Parallel()
	dice := rand.New(rand.NewPCG(1, 0))
	draw := func(places int) money.Amount {
		digits := money.Whole(dice.Int64N(int64(math.Pow10(places + 1 + dice.IntN(9)))))
		return digits.Of(money.Whole(1), money.Whole(int64(math.Pow10(places))), places)
	}
	languages := library.ReadLanguages(time.UTC)
	for _, r := range page.RegionsOf("") {
		l := languages[r.Tag]
		check := func(field string, want money.Amount, written ...string) {
			for _, text := range written {
				number, err := readAs(l, field, text)
				got, unread := money.Parse(string(number))
				if err := errors.Join(err, unread); err != nil {
					t.Fatalf("%s: %q as %s: %v", r.Tag, text, field, err)
				}
				if !got.Equal(want) {
					t.Fatalf("%s: %q as %s is read as %s, want %s", r.Tag, text, field, got, want)
				}
			}
		}
		for _, code := range []string{"MXN", "CLP", "EUR", "PYG", "PEN", "BOB", "CRC", "INR", "VES", "KWD"} {
			currency, local := till.Currency(code), l.ForUses(uses.Set{Currency: code})
			for range 30 {
				amount := draw(currency.Zero().Places())
				check(code, amount, l.Amount(amount.String(), code), local.Amount(amount.String(), code), l.Decimal(amount.String()))

				cost := draw(dice.IntN(5))
				check(code, cost, l.Decimal(string(till.Shop{}.TypedCost(till.Article{Currency: currency, Cost: &cost}))))

				pieces, weight, percent := dice.Int64N(20_000), draw(dice.IntN(4)), draw(dice.IntN(5))
				check("piece", money.Whole(pieces), l.Number(pieces), l.Shelf(money.Whole(pieces), till.Piece))
				check("kilo", weight, l.Shelf(weight, till.Kilo), l.Decimal(weight.String()))
				check("percent", percent, l.Shelf(percent, "")+"\u00a0%", l.Decimal(percent.String()))
			}
		}
	}
}

func TestArticlePagesReadThousands(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.lang = "es-CL"
	blanket := s.get("/article").filled("sku", "M", "name", "Manta", "currency", "clp", "unit", "piece", "price", "20,000", "stock", "1.000")
	s.do("POST", "/article", blanket).wants(422, "¿«20,000» es 20000 o 20?", `value="20,000"`, `value="1.000"`)
	blanket.Set("price", "$20.000")
	s.do("POST", "/article", blanket).wants(303)
	s.hasPrices("20000")
	s.hasInStock("M", "1000")

	s.do("POST", "/articles", s.get("/articles").typed("M", "21,000")).wants(422, "es 21000 o 21?", `value="21,000"`)
	s.do("POST", "/articles", s.get("/articles").typed("M", "21.000")).wants(303)
	s.hasPrices("21000")

	// A form that is saved as it was filled in changes nothing.
	beans := []string{"name", "Porotos", "currency", "CLP", "unit", "kilo", "minimum", "1,125", "tax", "8,875", "cost", "8,1250", "costs", "without"}
	s.do("POST", "/article", s.get("/article").filled(append(beans, "sku", "P")...)).wants(303)
	shown := []string{`name="minimum" value="1,125"`, `name="tax" value="8,875"`, `name="cost" value="8,1250"`}
	s.do("POST", "/article", s.get(page.ArticlePath("P")).wants(200, shown...).filled(beans...)).wants(303)
	s.get(page.ArticlePath("P")).wants(200, shown...)

	receive := func(sku string, pairs ...string) response {
		return s.do("POST", articles.StockPath, s.get(articles.StockPath+"?kind=received&sku="+sku).filled(pairs...))
	}
	receive("P", "quantity", "1.000").wants(422, "es 1000 o 1?", `value="1.000"`)
	receive("P", "quantity", "1,250").wants(303)
	s.hasInStock("P", "1.25")
	receive("M", "quantity", "2.000", "cost", "12.000", "price", "22.000").wants(303)
	s.hasInStock("M", "3000")
	s.hasPrices("22000 <nil>")

	correct := func(subject, figure string) response {
		list := s.get(page.ArticlePath("M")).wants(200, "$12.000").body
		_, link, _ := strings.Cut(list, `href="/articles/correct?`)
		query, _ := url.ParseQuery(strings.ReplaceAll(link[:strings.Index(link, `"`)], "&amp;", "&"))
		query.Set("subject", subject)
		return s.do("POST", "/articles/correct", s.get("/articles/correct?"+query.Encode()).filled("is", figure, "reason", "typo"))
	}
	correct("quantity", "3.000").wants(303)
	s.hasInStock("M", "4000")
	correct("cost", "13,000").wants(422, "es 13000 o 13?")
	correct("cost", "13.000").wants(303)
	s.get(page.ArticlePath("M")).wants(200, "$13.000")
}

func TestRefundAndCreditFormsAskAboutTwoReadings(t *testing.T) {
	t.Parallel()
	s := newCreditShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: "P", OrderID: "P", Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "P", EventID: "P", CustomerID: "Eva", Amount: "5409.00", Currency: "MXN", CreditOK: true, Decision: "inventory",
				LineItems: shop.JSON(`[{"sku":"A","quantity":1.125}]`)}})
		return err
	})
	s.lang = "es-AR"
	const question = "¿«1,500» es 1500 o 1,5?"
	for _, path := range []string{"/refund?order=P&id=a&step=check", "/money?order=P&do=cancel&id=a&step=check"} {
		s.get(path+"&amount=1,500&q0=1").wants(422, question, `value="1,500"`)
		s.get(path+"&amount=1.500&q0=1.125").wants(422, "es 1125 o 1,125?", "hasta 1,125")
		s.get(path+"&amount=1.500&q0=1,125").wants(200, "1,125 × A", `name="confirmed" value="1500.00"`)
	}
	s.get(s.get("/refund?order=P&step=all").header.Get("Location")).wants(200, "1,125 × A")

	s.get("/credit/confirm?customer=Lupe&kind=charge&id=a&currency=MXN&amount=1,500").wants(422, question)
	s.do("POST", "/customers", url.Values{"id": {"Lupe"}, "name": {"Lupe"}, "limit": {"1,500"}, "currency": {"MXN"}}).wants(422, question)
}
