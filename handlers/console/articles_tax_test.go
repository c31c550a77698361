package console

import (
	"net/url"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// shopWithPacks has two packs that cost 104.40 and have no rate yet, and has not said how it types costs.
func shopWithPacks(t *testing.T) *testShop {
	s := newShop(t)
	s.putPack("P", "104.40")
	s.putPack("Q", "104.40")
	return s
}

func (s *testShop) putPack(sku string, cost till.Typed) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: sku, Name: "<i>Pack " + sku, Price: "126", Cost: cost, Currency: "MXN", Department: sku}, "test")
		return err
	})
}

func TestSelectionIsGivenARate(t *testing.T) {
	t.Parallel()
	const path = "/articles/tax"
	s := shopWithPacks(t)
	s.get("/articles").wants(200, `formaction="/articles/tax"`)
	s.get(path+"?pick=P&rate=160").wants(422, "160")
	s.get(path+"?pick=P&rate=16").wants(200, "Choose whether your costs include tax").never(`name="digest"`)
	s.do("POST", path, url.Values{"pick": {"P"}, "rate": {"16"}}).wants(200, "Choose whether")
	preview := s.get(path+"?pick=P&rate=16&costs=with").wants(200, "1 article gets a tax of 16 %", "<bdi>104.40</bdi> → <b><bdi>90.00</bdi>")
	s.do("POST", path, preview.filled()).wants(303).follow().wants(200, "1 article has the new rate")
	s.do("POST", path, preview.filled()).wants(303).follow().wants(200, "have this rate already")
	s.costs("P", "90.00")
	s.costs("Q", "104.40")

	// The answer is the shop's now. A cost that has changed since the preview is shown first.
	preview = s.get(path+"?rate=16").wants(200, "1 article has this rate already")
	s.putPack("Q", "116")
	again := s.do("POST", path, preview.filled()).wants(409, "116.00")
	s.costs("Q", "116.00")
	s.do("POST", path, again.filled()).wants(303)
	s.costs("Q", "100.00")
}

func TestRateInTheFormKeepsWhatIsPaid(t *testing.T) {
	t.Parallel()
	s := shopWithPacks(t)
	form := s.get(page.ArticlePath("P")).filled("name", "Pack", "price", "126.00", "currency", "MXN", "cost", "104.40", "tax", "16")
	s.do("POST", "/article", form).wants(422, "Choose whether this cost includes tax")
	form.Set("costs", "with")
	for range 2 {
		s.do("POST", "/article", form).wants(303)
		s.costs("P", "90.00")
	}
}

func TestImportShowsTheCostThatARateChanges(t *testing.T) {
	t.Parallel()
	const path = "/articles/import"
	s := shopWithPacks(t)
	asked := s.sendFile(path, "file", "Code,Tax\nP,16").wants(200, "How do you type costs?")
	asked.never(`name="shown"`)
	preview := asked.carryOn(path, "costs", "with").wants(200, "cost without tax: <bdi>104.40</bdi> → <b><bdi>90.00</bdi>")
	preview.carryOn(path, "costs", "with", "shown", shownOn(preview)).wants(303)
	s.costs("P", "90.00")
}

func TestImportShowsThatANewArticleIsArchivedOrUntracked(t *testing.T) {
	t.Parallel()
	const path = "/articles/import"
	s := shopWithPacks(t)
	s.sendFile(path, "file", "sku,name,price,stock,archived\nC,Corte,80,,yes").wants(200, "archived: ", "keep no stock: ")
	plain := s.sendFile(path, "file", "sku,name,price,stock,archived\nC,Corte,80,1,no").wants(200)
	plain.never("archived: ")
	plain.never("keep no stock: ")
}

func TestImportAsksWhetherToKeepStock(t *testing.T) {
	t.Parallel()
	const path = "/articles/import"
	s := shopWithPacks(t)
	s.sendFile(path, "file", "sku,name,price,stock\nC,Corte,80,1").wants(200).never("keep its stock")
	preview := s.sendFile(path, "file", "sku,name,price\nC,Corte,80").wants(200, "Do you want to keep its stock?")
	preview.carryOn(path, "stock", "none", "shown", shownOn(preview)).wants(303)
	s.get(page.ArticlePath("C")).wants(200, "not kept")
}
