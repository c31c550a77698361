package console

import (
	"slices"
	"strings"
	"testing"

	"comanda/schema/till"
	"comanda/schema/translate"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// tillRefusals has every till.Code.
var tillRefusals = []till.Code{
	till.BadID, till.BadText, till.BadName, till.BadAmount, till.BadQuantity, till.BadDiscount, till.BadTax, till.BadWay,
	till.BadCurrency, till.BadLines, till.BadRequest, till.Scanned, till.NoReason, till.IDReused, till.NoArticle,
	till.NoPrice, till.WholePieces, till.TwoCurrencies, till.TotalChanged, till.Short, till.Overpaid, till.NoCustomer,
	till.WhichCustomer, till.NameTaken, till.NoLimit, till.OverLimit, till.NoCredit, till.BadPIN, till.NeedsApproval,
	till.ApprovalDiffers, till.ApprovalExpired, till.NoPIN, till.WrongPIN, till.PINLocked, till.NotOwed, till.NoSale,
	till.NotInSale, till.TooMany, till.TooMuch, till.NothingLeft, till.NoRestocking, till.NotAtTill, till.NotOpen,
	till.CodeTaken, till.CountedSince, till.HasWarehouse, till.BadStays, till.CartSold, till.NoEntry, till.NotCorrectable,
	till.NotInHistory, till.FigureChanged, till.SameFigure, till.BadPercent, till.NoStockKept, till.ZeroPrice,
	till.HugePrice, till.PriceChanged,
}

// Every refusal of the till has a sentence in each language, with no placeholder that a refusal can't fill.
func TestTillRefusalsSpeak(t *testing.T) {
	t.Parallel()
	for _, lang := range translate.Languages {
		words := readWords(t, lang)
		for _, code := range tillRefusals {
			text := strings.NewReplacer("{{.Name}}", "", "{{.Amount}}", "").Replace(words["till.refused."+string(code)])
			if !strings.HasSuffix(text, ".") || strings.Contains(text, "{{") {
				t.Errorf("%s says the refusal %s as %q", lang, code, text)
			}
		}
		for id := range words {
			if code, is := strings.CutPrefix(id, "till.refused."); is && !slices.Contains(tillRefusals, till.Code(code)) {
				t.Errorf("%s has a sentence for %s, which is no refusal", lang, code)
			}
		}
		for _, kind := range till.Kinds() {
			if words["till.kind."+string(kind)] == "" {
				t.Errorf("%s has no name for the kind %s", lang, kind)
			}
		}
		for _, way := range till.Ways() {
			if words["till.way."+string(way)] == "" || words["till.back."+string(way)] == "" {
				t.Errorf("%s lacks words for the way %s", lang, way)
			}
		}
	}
}

// Without articles the till says how to begin. With one, each page has the words of its scripts.
func TestTillBeginsWithAnArticle(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.get("/till").wants(200, "The till has no articles yet", `class="button primary" href="/articles"`).never(`id="scan"`)
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "A", Price: "10", Currency: "MXN"}, "test")
		return err
	})
	s.lang = "es"
	for _, path := range []string{"/till", "/till/return", "/till/drawer"} {
		p := s.get(path).wants(200, `data-zone="America/Mexico_City"`, "Aún no se sabe si se registró")
		p.never(`class="button primary" href="/articles"`)
	}
}

// The first page tells of a drawer below zero, also after its closing.
func TestFirstPageTellsOfADrawerBelowZero(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	books(s, `{"id":"a","kind":"float","amount":"30"}`, (*journal.Tx).MoveCash)
	s.get("/").wants(200).never("below zero")
	books(s, `{"id":"a","kind":"out","amount":"2500","note":"gas"}`, (*journal.Tx).MoveCash)
	s.get("/").wants(200, "2,470.00 below zero")
	books(s, `{"id":"a","kind":"closing","amount":"0"}`, (*journal.Tx).MoveCash)
	s.get("/").wants(200, "2,470.00 below zero")
}
