package console

import (
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/text/spreadsheet"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

func shownOn(p response) string {
	return regexp.MustCompile(`name="shown" value="(\w+)"`).FindStringSubmatch(p.body)[1]
}

func TestListIsCorrectedInItsPreview(t *testing.T) {
	t.Parallel()
	const path = "/articles/import"
	const file = "Código,Nombre,P_VENTA,<i>Público,Existencias\nA,Agua,1,12.50,7\nB,Pan,1,mucho,1\nC,Sal,1,9,1"
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).BeginSetUp("counter", "MXN", "test") })
	asked := s.sendFile(path, "file", file).wants(422, "“<i>Público” fits better", "Columns left out:", "12.50", `id="column_price"`)
	if strings.Contains(asked.body, "<i>Público") {
		t.Error("a heading is markup")
	}
	preview := asked.carryOn(path, "column_price", "<i>Público").wants(422, "2 new", "1 row has a fault", "line 3: “mucho”", "Save 2 changes")
	saved := preview.carryOn(path, "column_price", "<i>Público", "shown", shownOn(preview)).wants(200, "The list is saved: 2 new", "Download the rows")
	s.hasInStock("A", "7")
	book := saved.carryOn(path, "download", "odd").wants(200)
	sheets, _, faults := spreadsheet.Read([]byte(book.body), nil)
	if faults != nil || len(sheets[0].Rows) != 1 || sheets[0].Rows[0].Cell(3).Text != "mucho" {
		t.Fatalf("the download: %v, %v", sheets, faults)
	}
	s.sendFile(path, "file", strings.Join(sheets[0].Header, ",")+"\nB,Pan,1,8,1,mended").wants(200, "as you chose them", "1 new", "8.00")
}

func TestImportAsksOnceWhetherCostsIncludeTax(t *testing.T) {
	t.Parallel()
	const path = "/articles/import"
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).BeginSetUp("counter", "MXN", "test") })
	asked := s.sendFile(path, "file", "sku,name,price,cost,iva\nJ,Jabón,17.40,11.60,16").wants(200, "How does this list give its costs?")
	asked.never(`name="shown"`)
	asked.carryOn(path, "costs", "perhaps").wants(422, "“perhaps” does not say")
	preview := asked.carryOn(path, "costs", "with").wants(200, `value="with" checked`)
	preview.carryOn(path, "costs", "with", "shown", shownOn(preview)).wants(303)
	s.costs("J", "10.00")
	s.sendFile(path, "file", "sku,cost\nJ,23.20").wants(200, "taken to include tax: 1", `name="shown"`).never("How does this list")
}

func TestPagesTellOfAnInterruptedImport(t *testing.T) {
	t.Parallel()
	const path, notice = "/articles/import", "700 articles of the last list are not saved"
	s := shopWithWater(t)
	s.update(func(tx *outbox.Tx) error {
		mark, err := stock.In(tx).StockMark()
		if err != nil {
			return err
		}
		_, _, err = stock.In(tx).ImportPiece(stock.ArticlesPiece{Mark: mark, Left: 700}, "test")
		return err
	})
	s.get("/articles").wants(200, notice)
	s.get(path).wants(200, notice)
	preview := s.sendFile(path, "file", "sku,name,price\nJ,Jabón,17.40").wants(200)
	preview.carryOn(path, "shown", shownOn(preview)).wants(303)
	s.get("/articles").wants(200).never("not saved")
}

func TestListOfCustomersHasTheSamePreview(t *testing.T) {
	t.Parallel()
	const path = "/credit/import"
	s := newShop(t)
	preview := s.sendFile(path, "file", "Cliente,Límite MXN,Calle\nAna,5,Olmo\nEva,mucho,Pino").wants(422, "as they were understood", "Olmo", "1 row has a fault", "Save 1 change")
	preview.carryOn(path, "shown", shownOn(preview)).wants(200, "1 change saved", "line 3: “mucho”").carryOn(path, "download", "odd").wants(200, "xl/")
}
