package articlelist

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/stock"
)

type articleShop struct {
	testing.TB
	db  *store.DB
	opt Options
}

func newArticleShop(t testing.TB) *articleShop {
	db := storetest.New(t, db.Options{Synchronous: "OFF", Readers: 1})
	return &articleShop{t, db, Options{Currency: "MXN"}}
}

func (s *articleShop) update(fn func(*outbox.Tx) error) {
	s.Helper()
	if err := s.db.Update(s.Context(), fn); err != nil {
		s.Fatal(err)
	}
}

func (s *articleShop) put(f till.ArticleForm) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error { _, _, err := stock.In(tx).PutArticle(f, "test"); return err })
}

// apply imports a file, and checks the texts of the plan.
func (s *articleShop) apply(file string, says ...string) Plan {
	s.Helper()
	p, err := Read([]byte(file), s.opt).Import(s.Context(), s.db, "", "test")
	if err != nil {
		s.Fatal(err)
	}
	text, _ := json.Marshal(p)
	if len(says) == 0 && !p.Applied {
		s.Errorf("not applied: %s", text)
	}
	for _, want := range says {
		if !bytes.Contains(text, []byte(want)) {
			s.Errorf("%s does not say %q", text, want)
		}
	}
	return p
}

func (s *articleShop) export(lang string) string {
	s.Helper()
	var out strings.Builder
	table, err := Export(s.Context(), s.db, lang)
	if err != nil || spreadsheet.WriteCSV(&out, table) != nil {
		s.Fatal(err)
	}
	return out.String()
}

// has compares all articles, as the rows of their export. A code that the import made is written as *. The columns from
// the cost on follow a slash, if any is set.
func (s *articleShop) has(want ...string) {
	s.Helper()
	var got []string
	lines := strings.Split(strings.TrimSpace(s.export("en")), "\n")
	repeatsCosts := strings.HasSuffix(lines[0], "cost at download")
	for _, line := range lines[1:] {
		if strings.HasPrefix(line, "A-") {
			line = "*" + line[12:]
		}
		if repeatsCosts {
			line = line[:strings.LastIndex(line, ",")]
		}
		line = strings.Replace(strings.Replace(line, ",MXN", "", 1), ",no,", " / ", 1)
		got = append(got, strings.TrimSuffix(strings.TrimSuffix(line, " / ,,0%,yes"), ",,,0%,yes"))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		s.Errorf("articles (-want +got):\n%s", diff)
	}
}

const twoShops = `Handle,SKU,Name,Description,Sold by weight,Option 1 name,Option 1 value,Default price,Cost,Barcode,SKU of included item,Track stock,` +
	`Available for sale [Centro],Price [Centro],In stock [Centro],Low stock [Centro],Available for sale [Sur],Price [Sur],In stock [Sur],Low stock [Sur],"Tax - ""IVA"" (16%)","Tax - ""IEPS"" (8%)"
queso,1,Queso,fresh,Y,Kind,Oaxaca,150.00,90.00,,,Y,Y,160.00,-11.000,2.000,Y,,1.250,,Y,Y
queso,2,,,,,Panela,120.00,70.00,,,,Y,130.00,3.000,,N,,,,,
canasta,3,Canasta,,N,,,variable,0.00,7501000000012,1,N,Y,variable,,,Y,variable,,,N,N
,,,,,,,,,,2,,,,,,,,,,,
`

func TestExportsOfOtherTills(t *testing.T) {
	for _, c := range []struct {
		name, file string
		opt        Options
		says       string
		want       []string
	}{
		{"Loyverse", twoShops, Options{}, "several shops: Centro, Sur",
			[]string{"3,Canasta,variable,,,piece,0%,'7501000000012 / ,,0%,no", "1,Queso - Oaxaca,160.00,-11,2,kilo,16%, / 90.00,,8%,yes",
				"2,Queso - Panela,130.00,3,,kilo,16%, / 70.00,,8%,yes"}},
		{"Loyverse, another shop", twoShops, Options{Shop: "sur"}, "line 3: “2” is not for sale",
			[]string{"3,Canasta,variable,,,piece,0%,'7501000000012 / ,,0%,no", "1,Queso - Oaxaca,150.00,1.25,,kilo,16%, / 90.00,,8%,yes"}},
		{"Loyverse in Spanish", "Handle,REF,Nombre,Vendido por peso,Opción 1 valor,Coste,Codigo de barras,Seguir el Inventario,Precio [La Luz],En inventario [La Luz],Existencias bajas [La Luz],\"impuesto - \"\"IVA\"\" (16%)\"\n" +
			"pan,10,Pan,N,,3,,Y,8,12.000,5.000,Y\n", Options{}, "", []string{"10,Pan,8.00,12,5,piece,16%, / 3.00,,0%,yes"}},
		{"Eleventa", "Codigo\tDescripcion\tPrecio Costo\tPrecio Venta\tPrecio Mayoreo\tInventario\tInv. Minimo\tDepartamento\r\n" +
			"0750100\tPiñata 20\"\t$900.00\t$1,234.00\t$1,100.00\t4\t1\tFiesta\r\n9\tRecarga\t$0.00\t$50.00\t$0.00\tN/A\t0\t- Sin Departamento -\r\n", Options{Tax: "16"}, "",
			[]string{`'0750100,"Piñata 20""",1234.00,4,1,piece,16%, / 900.00,Fiesta,0%,yes`, "9,Recarga,50.00,,,piece,16%, / ,,0%,no"}},
		{"Eleventa, newer", "Código,Producto,P. Costo,P. Venta,Existencia,Tipo de Venta\n1,Frijol,$20.00,$38.00,12.345,GRANEL\n", Options{}, "", []string{"1,Frijol,38.00,12.3450,,kilo,0%, / 20.00,,0%,yes"}},
		{"Square", "Token,Item Name,Variation Name,Unit and Precision,SKU,GTIN,Price,Archived,Current Quantity Main St,New Quantity Main St,Stock Alert Count Main St,Tax - GST (5%)\n" +
			"T1,Coffee,Regular,,,,3.50,N,8,,2,Y\nT2,Coffee,Beans,Kilogram (.000),B,,variable,Y,,,,N\n", Options{}, "",
			[]string{"*,Coffee,3.50,8,2,piece,5%,", "B,Coffee - Beans,variable,,,kilo,0%,,yes,,,0%,no"}},
		{"Shopify", "Handle,Title,Type,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price,Variant Compare At Price,Variant Taxable,Variant Barcode,Image Src,Cost per item,Status\n" +
			"cap,Cap,variable,Default Title,,3,90.00,120.00,FALSE,'012345678905,a.jpg,40,active\ntee,Tee,,S,'007,1,100.00,,TRUE,,,,active\ntee,,,M,,2,110.00,,TRUE,,,,\ntee,,,,,,,,,,b.jpg,,\n", Options{Tax: "16"}, "line 5: The row has no price",
			[]string{"*,Cap,90.00,3,,piece,0%,'012345678905 / 40.00,variable,0%,yes", "*,Tee - M,110.00,2,,piece,16%,", "'007,Tee - S,100.00,1,,piece,16%,"}},
		{"WooCommerce", "ID,Type,SKU,\"GTIN, UPC, EAN, or ISBN\",Name,Date sale price ends,Tax class,In stock?,Stock,Low stock amount,Sale price,Regular price,Parent\n" +
			"1,variable,H,,Hoodie,,,1,,,,,\n2,variation,,96385074,Hoodie - Red,,parent,1,parent,,42,45,H\n3,simple,M,,Mug,2020-01-01,zero-rate,1,7,2,5,9,\n", Options{Tax: "16"}, "“Hoodie” only groups",
			[]string{"*,Hoodie - Red,42.00,0,,piece,16%,96385074", "M,Mug,9.00,7,2,piece,0%,"}},
		{"WooCommerce's variations have their parent's tax class", "ID,Type,SKU,Name,Tax class,Regular price,Parent\n2,variation,T1,Tea - Green,parent,10,T\n1,variable,T,Tea,zero-rate,,\n" +
			"3,variation,T2,Tea - Tin,,20,T\n4,variable,,Rice,zero-rate,,\n5,variation,R1,Rice - Long,parent,30,id:4\n6,variation,X1,Orphan,parent,40,\n", Options{Tax: "16"}, "“parent”",
			[]string{"X1,Orphan,40.00,0,,piece,16%,", "R1,Rice - Long,30.00,0,,piece,0%,", "T1,Tea - Green,10.00,0,,piece,0%,", "T2,Tea - Tin,20.00,0,,piece,16%,"}},
		{"plain", "Mi lista\n\nArtículo;Precio (costo);Precio;Existencias;IVA;Código de barras\nBEBIDAS;;;;;\nAgua;5;12,50;1.200;0,16;7 501000 000012\nAgua;9;20,00;3;exento;96385074, 7501000000029\nArroz;9;31;2,5;;\nTotal;;63,50;;;\n", Options{}, "line 8: Left out as a row of totals",
			[]string{"'7501000000012,Agua,12.50,1200,,piece,16%,'7501000000012 / 5.00,,0%,yes", "96385074,Agua,20.00,3,,piece,0%,96385074 | 7501000000029 / 9.00,,0%,yes",
				"*,Arroz,31.00,2.5,,kilo,0%, / 9.00,,0%,yes"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newArticleShop(t)
			s.opt, s.opt.Currency = c.opt, "mxn"
			s.apply(c.file, c.says, `"applied":true`)
			s.has(c.want...)
			s.apply(c.file, `"new":0,"changed":0`, `"applied":true`)
		})
	}
}

func TestAllFaultsAndNothingHalf(t *testing.T) {
	s := newArticleShop(t)
	s.opt.Currency = ""
	s.apply("sku,name,price\nA,Agua,5\nB,Pan,x", "which currency", "line 3: “x”")
	s.put(till.ArticleForm{SKU: "OLD", Name: "Sal", Currency: "MXN", Barcodes: []string{"012345678905"}})
	s.apply("sku,name,price,stock,barcode,tax\nA,Agua,5.50,1,111111,\nB,Pan,mucho,dos,,si\nC,Col,5,1,7.50123E+12,\nD,Dos,5,1,0111111,\nA,Otra,5,1,,\n"+
		"E,,5,1,,\nF,Flan,-5,1,,\nG,Gel,0.0012,1,,\nH,Haba,5,1,12345678905,\na,Ajo,5,1,,\nI,#REF!,5,1,,\nJ,Jugo,1,000.00,1,,\nK,Kiwi,5,7501000000012,,\n",
		"line 3: “mucho”", "line 3: “dos” is no quantity", "line 3: “si” is no tax", "line 4: “7.50123E+12” is a code that a spreadsheet has rounded",
		"line 5: “0111111” is also the code or a barcode of “Agua” in line 2", "line 6: “A” is in line 2 too", "line 7: The article has no name", "line 8: The price “-5”",
		"line 9: “0.0012” can't be a price", "line 10: “12345678905” is already the code or a barcode of your article “Sal”", "line 11: “a” is also",
		"line 12: “#REF!”", "line 13: The row has more", "line 14: “7501000000012” is no quantity", `"applied":false`)
	s.apply("Codigo,Descripcion,Precio Costo,Precio (sin IVA)\nA,Agua,5,6", "none of these columns has it")
	s.apply("sku,name,price,stock\nA,Agua,5,1.250", "may have thousands or decimals")
	s.apply("A,Agua,5\nB,Pan,6", "no row names the columns")
	s.apply("sku,name,price\n"+strings.Repeat("A,,\n", MostArticles+1), "may have 100000 articles")
	s.opt.Shop = "Norte"
	s.apply(twoShops, "no shop “Norte”")
	s.has("OLD,Sal,variable,0,,piece,0%,'012345678905")
}

func TestSecondImport(t *testing.T) {
	s := newArticleShop(t)
	s.apply("sku,name,price,stock,unit,barcode,tax,minimum\n007,Queso,100,10,kg,012345678905,16,2\nB,Pan,5,-3,,22222222,,\n,Sal,9,1,,,,")
	s.update(func(tx *outbox.Tx) error {
		moves, err := stock.In(tx).StockMoves("B", 0, 9)
		if len(moves) != 1 || moves[0].Kind != till.Counted || moves[0].Change.String() != "-3" {
			t.Errorf("the first stock is %+v", moves)
		}
		if _, _, err := stock.In(tx).MoveStock("B", till.StockAction{ID: "c", Kind: till.Counted, Quantity: "1", Mark: new(int64(1))}, "test"); err == nil {
			t.Error("a count from before the import was booked over it")
		}
		if err == nil {
			_, _, err = stock.In(tx).MoveStock("007", till.StockAction{ID: "l", Kind: till.Lost, Quantity: "4"}, "test")
		}
		return err
	})
	s.apply("sku,name,price,stock,barcode\n7,Queso,110,10,12345678905\nb,,,50,", `"changed":["price"]`, `"new":0,"changed":1,"unchanged":1`, "is not read: 2")
	s.apply("name,price\nPAN,6\nSal,variable")
	s.has("B,PAN,6.00,-3,,piece,0%,22222222", "'007,Queso,110.00,6,2,kilo,16%,'012345678905", "*,Sal,variable,1,,piece,0%,")

	s.apply("sku,barcode,minimum\n007,22222222,6\nB,012345678905,") // the barcodes change places
	s.update(func(tx *outbox.Tx) error {
		found, err := stock.In(tx).ArticlesCoded("22222222")
		low, _ := stock.In(tx).Articles(stock.ArticleFilter{Low: true, Limit: 9})
		if len(found) != 1 || found[0].SKU != "007" || len(low) != 2 {
			t.Errorf("the barcode finds %+v, and low are %+v", found, low)
		}
		return err
	})
}

func TestPlanThatHasGoneStale(t *testing.T) {
	s := newArticleShop(t)
	list := Read([]byte("sku,name,price,stock\nA,Agua,5,9"), s.opt)
	p, err := list.Preview(t.Context(), s.db)
	if err != nil {
		t.Fatal(err)
	}
	s.has()
	s.put(till.ArticleForm{SKU: "A", Name: "Ajo", Price: "7", Currency: "MXN"})
	if unwritten, err := p.write(t.Context(), s.db, "test"); err != nil || len(unwritten) == 0 {
		t.Errorf("a plan from before the article was set is written: %v", err)
	}
	if now, err := list.Import(t.Context(), s.db, p.Digest(), "test"); err != nil || now.Applied {
		t.Errorf("other changes than the shown ones are written: %v", err)
	}
	s.has("A,Ajo,7.00,0,,piece,0%,")
}

func TestExportIsReadBack(t *testing.T) {
	s := newArticleShop(t)
	for i, name := range []string{"=1+1", "a; -b;=c", "'80s", "1/2", `"Ñ", <b>`, "Total", "@x"} {
		s.put(till.ArticleForm{SKU: "0" + name, Name: name, Price: till.Typed(fmt.Sprint(1250 * i)), Currency: "CLP", Unit: till.Kilo, TaxRate: "0.5", Minimum: "1.255", Archived: i == 3,
			Cost: []till.Typed{"", "0", "1.2550", "900"}[i%4], Department: name, Untracked: i%2 == 1, FirstTaxRate: []till.Typed{"", "0.5", "26.5"}[i%3],
			Barcodes: []string{fmt.Sprint("0750100000001", i), fmt.Sprint("X-", i)}[:i%3]})
	}
	want := s.export("en")
	if strings.Contains(want, ",=") || strings.Contains(want, ";=") || strings.Contains(want, ",07501000000011,") {
		t.Errorf("a spreadsheet would change this:\n%s", want)
	}
	for _, lang := range []string{"en", "es"} {
		s.apply(s.export(lang), `"new":0,"changed":0,"unchanged":7`)
		other := newArticleShop(t)
		other.apply(s.export(lang))
		if diff := cmp.Diff(want, other.export("en")); diff != "" {
			t.Errorf("%s (-exported +imported):\n%s", lang, diff)
		}
	}
}

func TestTillWaitsForAnotherProcess(t *testing.T) {
	if pgtest.On() { // the server times the wait for a lock by its own clock
		sellDuringImport(t)
		return
	}
	synctest.Test(t, sellDuringImport)
}

func sellDuringImport(t *testing.T) {
	const timeout = 500 * time.Millisecond
	path := storetest.Path(t)
	var dbs [2]*store.DB
	for i := range dbs {
		db, err := store.Open(t.Context(), path, db.Options{Synchronous: "OFF", Readers: 1, BusyTimeout: timeout})
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		dbs[i] = db
	}
	sold := make(chan error, 1)
	err := dbs[0].Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := stock.In(tx).StockMark()
		go func() { sold <- dbs[1].AtTill(t.Context(), func(*outbox.Tx) error { return nil }) }()
		time.Sleep(timeout * 3 / 2) // the length of the import is the subject
		return err
	})
	if waited := <-sold; err != nil || waited != nil {
		t.Errorf("the import ends with %v, and the sale with %v", err, waited)
	}
}

// BenchmarkLargestList prints how long the first import of the largest list is written, and then one of new prices.
func BenchmarkLargestList(b *testing.B) {
	for b.Loop() {
		s := newArticleShop(b)
		for _, step := range []string{"first", "prices"} {
			file := []byte("sku,name,price,stock,barcode\n")
			for i := range MostArticles {
				file = fmt.Appendf(file, "S%d,Artículo %x de prueba,%d.50,%d,75%011d\n", i, uint32(i)*2654435761, len(step), i%90, i*7919)
			}
			p, err := Read(file, s.opt).Preview(b.Context(), s.db)
			began := time.Now()
			if err != nil || p.Changes.Len() != MostArticles {
				b.Fatal(err, p.Faults)
			}
			if _, err := p.write(b.Context(), s.db, "test"); err != nil {
				b.Fatal(err)
			}
			b.ReportMetric(time.Since(began).Seconds(), step+"-s")
		}
	}
}

func TestTaxIsAddedToNetPrices(t *testing.T) {
	s := newArticleShop(t)
	s.opt.Tax, s.opt.AddTax = "16", true
	const file = "sku,name,price,tax\nA,Mug,100,\nB,Cap,86.21,\nC,Bread,20,0"
	s.apply(file, `"116.00"`, `"100.00"`, `"20.00"`, "The tax is added")
	if again := s.apply(file, "The tax is added"); again.Unchanged != 3 {
		t.Errorf("a second import leaves %d articles as they are", again.Unchanged)
	}
}
