package articlelist

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// shopWithPack types costs with tax, and pays 104.40 for a pack that has no rate yet.
func shopWithPack(t *testing.T) *articleShop {
	s := newArticleShop(t)
	s.opt.Costs = CostsWithTax
	s.apply("sku,name,price,cost,tax\nP,Pack,126,104.40,0")
	s.opt.Costs = ""
	return s
}

func (s *articleShop) pays(want string) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		a, _, err := stock.In(tx).Article("P")
		if got := fmt.Sprint(till.Shop{CostsWithTax: true}.TypedCost(a), " at ", a.TaxRate); got != want {
			s.Errorf("she pays %s, want %s", got, want)
		}
		return err
	})
}

func TestNewRateKeepsWhatIsPaid(t *testing.T) {
	edited := func(lang, from, to string) func(*articleShop) string {
		return func(s *articleShop) string { return strings.Replace(s.export(lang), from, to, 1) }
	}
	typed := func(file string) func(*articleShop) string { return func(*articleShop) string { return file } }
	for _, c := range []struct {
		name string
		file func(*articleShop) string
		want string
	}{
		{"a list of code and tax", typed("Code,Tax\nP,16"), "104.40 at 16"},
		{"our download", edited("en", ",0%,", ",16%,"), "104.40 at 16"},
		{"our download in Spanish", edited("es", ",0%,", ",16%,"), "104.40 at 16"},
		{"a download of the last release", typed("sku,tax,cost without tax\nP,16%,104.40"), "104.40 at 16"},
		{"a cost that is edited too", edited("en", ",0%,,no,104.40", ",16%,,no,100"), "116.00 at 16"},
		{"a supplier's own word on the cost", typed("sku,iva,costo sin IVA\nP,16,104.40"), "121.1040 at 16"},
		{"the heading that the note advises", typed("sku,tax,cost (net)\nP,16,104.40"), "121.1040 at 16"},
		{"that heading in our download", typed("sku,tax,cost (net),cost at download\nP,16,104.40,104.40"), "121.1040 at 16"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := shopWithPack(t)
			file := c.file(s)
			s.apply(file)
			s.pays(c.want)
			s.apply(file, `"changed":0`)
			s.pays(c.want)
		})
	}
}

func TestUntouchedCostOfADownloadUndoesNothing(t *testing.T) {
	s := shopWithPack(t)
	s.apply("sku,tax\nP,8")
	file := strings.Replace(s.export("en"), ",8%,,no,96.666667", ",16%,,no,96.67", 1) // the spreadsheet has rounded it
	for range 2 {
		s.apply(file, "unchanged since the download: 1", applied)
		s.pays("104.40 at 16")
	}
	s.apply("sku,cost\nP,110")
	s.apply(file, `"changed":0`)
	s.pays("110.00 at 16")

	const released = "sku,name,price,currency,stock,minimum,unit,tax,barcodes,archived,cost without tax,department,first tax,track stock,"
	if !strings.HasPrefix(file, released) || strings.Contains(strings.SplitN(file, "\n", 2)[0]+",", ",,") {
		t.Errorf("the download begins %.200s", file)
	}
}

func TestRenamedCostColumnOfADownloadChangesOnlyEditedCosts(t *testing.T) {
	for _, c := range []struct{ heading, cell, want string }{
		{"cost", "90.00", "104.40 at 16"},
		{"cost", "110", "110.00 at 16"},
		{"cost with tax", "90.00", "104.40 at 16"},
		{"cost with tax", "110", "110.00 at 16"},
		{"costo con impuesto", "110", "110.00 at 16"},
		{"Costo con IVA", "110", "110.00 at 16"},
	} {
		t.Run(c.heading+" "+c.cell, func(t *testing.T) {
			s := shopWithPack(t)
			s.apply("sku,tax\nP,16")
			file := strings.NewReplacer("cost without tax", c.heading, ",no,90.00,", ",no,"+c.cell+",").Replace(s.export("en"))
			for range 2 {
				s.apply(file)
				s.pays(c.want)
			}
		})
	}
}

func TestRateAsksHowCostsAreTyped(t *testing.T) {
	s := newArticleShop(t)
	s.apply("sku,name,price,cost\nP,Pack,126,104.40") // without a rate, nothing had to be asked
	p, err := Read([]byte("sku,tax\nP,16"), s.opt).Preview(t.Context(), s.db)
	if err != nil || !p.Doubts.Has(WayUnsaid) {
		t.Errorf("the doubts are %v (%v)", p.Doubts, err)
	}
	s.opt.Costs = CostsWithTax
	s.apply("sku,tax\nP,16")
	s.pays("104.40 at 16")
}

func TestPreviewHasEveryValueThatChanges(t *testing.T) {
	s := shopWithPack(t)
	list := Read([]byte("sku,tax,cost,minimum,stock,barcode\nP,16,116,2,9,96385074"), s.opt)
	p, err := list.Preview(t.Context(), s.db)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, d := range slices.Collect(p.Changes.All())[0].Differences() {
		got = append(got, d.Field+" "+d.Before+">"+d.After)
	}
	const want = "minimum >2, tax_rate 0>16, barcodes >96385074, cost_with_tax 104.40>116.00, cost 104.40>100.00, stock >9"
	if strings.Join(got, ", ") != want {
		t.Errorf("the differences are %q", got)
	}

	s.apply("sku,cost\nP,110")
	if now, err := list.Import(t.Context(), s.db, p.Digest(), "test"); err != nil || now.Applied {
		t.Errorf("a cost that the preview has not shown is replaced (%v)", err)
	}
}

func TestStockOfAMissedColumnIsTakenLater(t *testing.T) {
	s := newWebShop(t)
	const header = "sku,name,price,Piezas en tienda\n"
	const file = header + "A,Atril,40,12\nB,Bajo,50,3\nC,Cable,60,7\nD,Disco,70,25\nE,Estaño,80,1.5\nF,Funda,90,0"
	s.apply(file, "the list has no stock: 6", applied)
	s.apply(s.export("en"), `"changed":0`) // its zeros don't use the chance up
	s.count("B", "0")
	s.sell("own/1", sold{"C", "", "", 1})
	s.takeBack("own/1", sold{"C", "", "", 1})
	s.apply("sku,track stock\nD,no")

	s.opt.Columns = map[string]string{"stock": "Piezas en tienda"}
	s.apply(file, "they have never had any: 3", "is not read: 2", applied)
	s.stocks("A Atril 12; B Bajo 0; C Cable 0; D Disco 25; E Estaño 1.5; F Funda 0")
	s.apply(header + "A,Atril,40,99\nF,Funda,90,4")
	s.stocks("A Atril 12; B Bajo 0; C Cable 0; D Disco 25; E Estaño 1.5; F Funda 4")
}

func TestFirstStockMeetsASaleAndACount(t *testing.T) {
	s := newWebShop(t)
	s.apply("sku,name,price\nA,Atril,40\nB,Bajo,50")
	p, err := Read([]byte("sku,stock\nA,12\nB,3"), s.opt).Preview(t.Context(), s.db)
	if err != nil {
		t.Fatal(err)
	}
	s.sell("own/1", sold{"A", "", "", 2})
	s.count("B", "8")
	if unwritten, err := p.write(t.Context(), s.db, "test"); err != nil || unwritten != nil {
		t.Fatal(unwritten, err)
	}
	s.stocks("A Atril 10; B Bajo 8")
}

// The list's stock is a count at the start of the import. It includes an earlier sale, and a later one comes off it.
func TestFirstStockDoesNotDependOnTheRelaysSpeed(t *testing.T) {
	for _, relayIsFirst := range []bool{true, false} {
		t.Run(fmt.Sprint("the relay is first: ", relayIsFirst), func(t *testing.T) {
			s := newWebShop(t)
			s.apply("sku,name,price\nA,Atril,40")
			s.order("own/1", sold{"A", "", "", 1})
			p, err := Read([]byte("sku,stock\nA,12"), s.opt).Preview(t.Context(), s.db)
			if err != nil {
				t.Fatal(err)
			}
			s.order("own/2", sold{"A", "", "", 2})
			if relayIsFirst {
				s.carryOut()
			}
			if unwritten, err := p.write(t.Context(), s.db, "test"); err != nil || unwritten != nil {
				t.Fatal(unwritten, err)
			}
			if !relayIsFirst {
				s.carryOut()
			}
			s.stocks("A Atril 10")
		})
	}
}

func TestListWithoutStockMayKeepNone(t *testing.T) {
	s := newArticleShop(t)
	const file = "sku,name,price\nA,Corte,40"
	asked, err := Read([]byte(file), s.opt).Preview(t.Context(), s.db)
	if err != nil || asked.WithoutStock != 1 {
		t.Fatal(asked.WithoutStock, err)
	}
	s.opt.Stock = KeepNoStock
	if p, err := Read([]byte(file), s.opt).Import(t.Context(), s.db, asked.Digest(), "test"); err != nil || !p.Applied {
		t.Errorf("the answer has outdated the preview (%v)", err)
	}
	s.stocks("A Corte <nil>")
	s.opt.Stock = "some"
	s.apply(file, "“some” does not say", refused)
}

func TestShopifyTracksOnlySome(t *testing.T) {
	s := newArticleShop(t)
	s.apply("sku,name,price,stock\nCARD,Card,5,0\nTEA,Tea,5,4")
	s.apply("Handle,Title,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,Variant Price\n" +
		"mug,Mug,MUG,shopify,8,120\nwrap,Wrapping,WRAP,,0,15\ncard,Card,CARD,,0,5\ntea,Tea,TEA,,0,5")
	s.stocks("CARD Card <nil>; MUG Mug 8; TEA Tea 4; WRAP Wrapping <nil>")
}

func TestWordsForNone(t *testing.T) {
	for _, c := range []struct {
		name, file string
		want       []string
	}{
		{"tax", "Código,Nombre,Precio,IVA\n1,Arroz,28,Excluido\n2,Huevo,6,No gravado\n3,Jabón,35,19%",
			[]string{"1,Arroz,28.00,0,,piece,0%,", "2,Huevo,6.00,0,,piece,0%,", "3,Jabón,35.00,0,,piece,19%,"}},
		{"codes", "SKU,Producto,Precio\nS/N,Espejo,4\nS/N,Manija,1\nsin código,Rin,2\n-,Tapón,8\nSN,Tuerca,3\nSN,Vidrio,5",
			[]string{"*,Espejo,4.00,0,,piece,16%,", "*,Manija,1.00,0,,piece,16%,", "*,Rin,2.00,0,,piece,16%,", "*,Tapón,8.00,0,,piece,16%,",
				"*,Tuerca,3.00,0,,piece,16%,", "*,Vidrio,5.00,0,,piece,16%,"}},
		{"codes that only look like them", "sku,name,price\nNAN,NAN,90\nS-N,Playera,50\nNA,Sodio,7",
			[]string{"NAN,NAN,90.00,0,,piece,16%,", "S-N,Playera,50.00,0,,piece,16%,", "NA,Sodio,7.00,0,,piece,16%,"}},
		{"every column", "code,name,price,barcode,cost,stock,minimum,department,unit,tax,currency\n1,Agua,15,96385074,9,3,1,Bar,kg,0,MXN\n" +
			"NaN,Copa" + strings.Repeat(",NaN", 9) + "\nS/N,Cono,45" + strings.Repeat(",S/N", 8) + "\nNaN" + strings.Repeat(",NaN", 10),
			[]string{"1,Agua,15.00,3,1,kilo,0%,96385074 / 9.00,Bar,0%,yes", "*,Cono,45.00,0,,piece,16%,", "*,Copa,variable,,,piece,16%, / ,,0%,no"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newArticleShop(t)
			s.opt.Tax = "16"
			s.apply(c.file)
			s.has(c.want...)
			s.apply(c.file, `"new":0,"changed":0`)
		})
	}
	newArticleShop(t).apply("sku,name,price\nA,Agua,#N/A\nB,Pan,5", "line 2: “#N/A”", refused)
}

// An edit of any article has the rest of a list planned again. An article that was sold by then still takes its stock.
func TestFirstStockSurvivesANewPlan(t *testing.T) {
	s := newArticleShop(t)
	s.apply("sku,name,price\nZ,Zapato,40")
	file := "sku,name,price,stock\nZ,Zapato,40,12\n"
	for i := range pieceSize {
		file += fmt.Sprintf("K%d,Cosa %[1]d,5,1\n", i)
	}
	p, err := s.afterFirstPiece(t.Context(), Read([]byte(file), s.opt), "", func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).MoveStock("Z", till.StockAction{ID: "delivery", Kind: till.Received, Quantity: "2"}, "another")
		if err != nil {
			return err
		}
		_, _, err = stock.In(tx).PutArticle(till.ArticleForm{SKU: "OTHER", Price: "1"}, "another")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if !p.Applied || !strings.Contains(s.export("en"), "Z,Zapato,40.00,MXN,14,") {
		t.Errorf("the stock is not 12 + 2, and applied is %t", p.Applied)
	}
}

func TestDepartmentsKeepOneSpelling(t *testing.T) {
	s := newArticleShop(t)
	s.put(till.ArticleForm{SKU: "A", Name: "Agua", Price: "5", Currency: "MXN", Department: "Bebidas frías"})
	for _, c := range []struct{ rows, want string }{
		{"B,Boing,5,bebidas frias\nC,Cacao,5,Dulces\nD,Dona,5,DULCES\nE,Elote,5,🌽", "Bebidas frías, Dulces, 🌽"},
		{"C,Cacao,5,dulces", "Bebidas frías, Dulces, 🌽"},
		{"C,Cacao,5,dulces\nD,Dona,5,dulces", "Bebidas frías, dulces, 🌽"},
	} {
		file := "sku,name,price,department\n" + c.rows
		s.apply(file)
		s.apply(file, `"new":0,"changed":0`)
		s.update(func(tx *outbox.Tx) error {
			departments, err := stock.In(tx).Departments()
			if got := strings.Join(departments, ", "); got != c.want {
				t.Errorf("after %q the departments are %q, want %q", c.rows, got, c.want)
			}
			return err
		})
	}
}

func TestDownloadLeavesOddBarcodesAlone(t *testing.T) {
	s := newArticleShop(t)
	barcodes := []string{"LOT,7", "LOT;8", "'80s", "12345678 9", "=X"}
	for i, barcode := range barcodes {
		s.put(till.ArticleForm{SKU: fmt.Sprint("K", i), Price: "5", Currency: "MXN", Barcodes: []string{barcode}})
	}
	s.apply(s.export("en"), `"new":0,"changed":0,"unchanged":5`)
}

func TestEditOfAnotherFieldStopsNoImport(t *testing.T) {
	for _, c := range []struct {
		edit        till.ArticleForm
		wantApplied bool
	}{
		{till.ArticleForm{SKU: "A", Name: "Agua mineral", Price: "5"}, true},
		{till.ArticleForm{SKU: "A", Name: "Agua", Price: "7"}, false},
		{till.ArticleForm{SKU: "A", Name: "Agua", Price: "5", Unit: till.Kilo}, false},
	} {
		s := newArticleShop(t)
		s.apply("sku,name,price\nA,Agua,5")
		list := Read([]byte("sku,price\nA,6"), s.opt)
		preview, err := list.Preview(t.Context(), s.db)
		if err != nil {
			t.Fatal(err)
		}
		s.put(c.edit)
		p, err := list.Import(t.Context(), s.db, preview.Digest(), "test")
		if err != nil {
			t.Fatal(err)
		}
		if all := s.export("en"); p.Applied != c.wantApplied || !strings.Contains(all, "A,"+c.edit.Name+",") {
			t.Errorf("after %+v, applied is %t:\n%s", c.edit, p.Applied, all)
		}
	}
}

func TestAccentsAreComposedByEveryWay(t *testing.T) {
	s := newArticleShop(t)
	s.put(till.ArticleForm{SKU: "A", Name: "Cafe\u0301", Department: "Te\u0301", Price: "5", Currency: "MXN"})
	s.apply("sku,name,department,price\nA,Cafe\u0301,Te\u0301,5", `"changed":0,"unchanged":1`)
}
