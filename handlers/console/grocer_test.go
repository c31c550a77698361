package console

import (
	"fmt"
	"strings"
	"testing"

	"comanda/handlers/shop/uses"
	"comanda/schema/till"
)

func TestLocalSymbolNeedsASingleCurrency(t *testing.T) {
	t.Parallel()
	s, _ := newEvening(t)
	for _, path := range []string{"/", "/reports", "/orders"} {
		s.get(path).wants(200, "$53.20").lacks("MXN 53.20")
	}
	s.get("/till").wants(200, `data-sign="$"`)

	s.sell(`{"id":"dollars","currency":"USD","line_items":[{"name":"Hat","price":"7"}],"payments":[{"way":"cash"}]}`)
	s.get("/orders").wants(200, "MXN 53.20", "USD 7.00").lacks("$")
	s.get("/till").wants(200, `data-sign="MXN"`)
}

func TestLocalSymbols(t *testing.T) {
	t.Parallel()
	languages := newShop(t).console.site.Languages()
	for _, c := range []struct{ region, shop, code, want string }{
		{"es-MX", "MXN", "MXN", "$1,234.50"},
		{"en", "MXN", "MXN", "$1,234.50"},
		{"es-ES", "EUR", "EUR", "1234,50 €"},
		{"en-GB", "GBP", "GBP", "£1,234.50"},
		{"es-PE", "PEN", "PEN", "S/ 1,234.50"},
		{"es-MX", "MXN", "USD", "USD 1,234.50"},
	} {
		got := languages[c.region].ForUses(uses.Set{Currency: c.shop}).Amount("1234.50", c.code)
		got = strings.ReplaceAll(got, "\u00a0", " ")
		if got != c.want {
			t.Errorf("%s in a shop with %s, read in %s: %q, want %q", c.code, c.shop, c.region, got, c.want)
		}
	}
}

func TestSalesAreListedByGoodsAndCashier(t *testing.T) {
	t.Parallel()
	s, _ := newEvening(t)
	s.lang = "es"
	var lines []string
	for _, name := range []string{"Pan", "Pan", "<i>Sal", "Té", "Ajo", "Col"} {
		lines = append(lines, fmt.Sprintf(`{"name":%q,"price":"1"}`, name))
	}
	s.sell(`{"id":"many","line_items":[` + strings.Join(lines, ",") + `],"payments":[{"way":"cash"}]}`)

	list := s.get("/orders").wants(200, "<b><bdi>Jabón", "Pan, <i>Sal, Té y 2 más", "<b><bdi>Doña Lupe", "Aceite", "· eva")
	list.lacks("Público en general")
	if strings.Contains(list.body, "<i>") {
		t.Error("a line's name is taken for markup")
	}
}

func TestCounterSettingsFoldWhatItDoesNotUse(t *testing.T) {
	t.Parallel()
	const folded = `<details id="web">`
	for settings, wantsFolded := range map[string]bool{managedLine: true, managedLine + oldGateway: false} {
		s := newConfigured(t, settings, "")
		s.lang = "en"
		s.putArticles(till.ArticleForm{SKU: "A", Name: "Oil", Price: "10", Currency: "MXN"})
		before, _, isFolded := strings.Cut(s.get("/settings").wants(200, "Gateway and warehouse").body, folded)
		if isFolded != wantsFolded || strings.Contains(before, "Gateway and warehouse") == wantsFolded {
			t.Errorf("with the settings %q: folded %t, want %t", settings, isFolded, wantsFolded)
		}
	}
}
