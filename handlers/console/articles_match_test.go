package console

import (
	"strings"
	"testing"

	"comanda/handlers/console/internal/articles"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

func (s *testShop) sellUnknown(sku string) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		key := outbox.Key(outbox.LedgerInventory, "O", sku)
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "O", EffectType: outbox.TicketInventorySync, Payload: `{"sku":"` + sku + `","quantity":2}`, Key: key})
		return err
	})
	id := s.count(`SELECT max(id) FROM outbox`)
	s.update(func(tx *outbox.Tx) error { _, err := tx.Remember(id, outbox.LedgerInventory, "local"); return err })
}

func TestLineIsMatched(t *testing.T) {
	t.Parallel()
	s := shopWithWater(t)
	s.sellUnknown("<b>agua")
	s.get("/").wants(200, `href="/articles/unmatched"`, "name no article")
	list := s.get(articles.UnmatchedPath).wants(200, "<b>agua", "sold: 2", "It is probably", `value="../A"`)
	if strings.Contains(list.body, "<b>agua") {
		t.Error("a SKU is markup")
	}
	line := list.filled().Get("line")
	s.get(articles.UnmatchedPath+"?q=012345678905&line="+line).wants(200, "Which article is", `value="../A"`)
	s.get(articles.UnmatchedPath+"?line=gone").wants(404, "no longer on the list")
	s.do("POST", articles.UnmatchedPath, list.filled("sku", "none")).wants(400)
	s.do("POST", articles.UnmatchedPath, list.filled("no-stock", "1")).wants(303)
	s.get("/").never("name no article")
	s.get(articles.UnmatchedPath+"?state=no_stock").wants(200, "<b>agua")
	for range 2 {
		s.do("POST", articles.UnmatchedPath, list.filled("sku", "../A")).wants(303)
		s.hasInStock("../A", "8")
	}
	s.get(articles.UnmatchedPath+"?line="+line).wants(200, "count both articles")
}

func TestArticleIsRenamed(t *testing.T) {
	t.Parallel()
	s := shopWithWater(t)
	form := s.get(page.ArticlePath("../A")).filled("name", "Agua", "currency", "MXN", "new-sku", "AGUA")
	s.do("POST", "/article", form).wants(303)
	form.Set("new-sku", "../A") // the page from before, sent as it was shown
	s.do("POST", "/article", form).wants(303)
	form = s.get(page.ArticlePath("../A")).wants(200, "Former codes", `value="AGUA"`, "Counted: 10").filled("name", "Agua", "currency", "MXN", "forget-code", "../A")
	s.do("POST", "/article", form).wants(303)
	s.get(page.ArticlePath("../A")).wants(404)
}
