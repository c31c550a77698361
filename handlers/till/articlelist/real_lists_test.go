package articlelist

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/listimport"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

const (
	applied = `"applied":true`
	refused = `"applied":false`
)

func TestValuesCorrectTheHeadings(t *testing.T) {
	for _, c := range []struct {
		name, file, says string
		want             []string // nil if the list is refused
	}{
		{"barcodes as names, and a flag as the price", "ARTÍCULO,DESCRIPCIÓN,LINEA,PRECIO1,COSTO_U,P_VENTA\n75000017,Avena,ABA,24,8,1\n75000024,Sal,ABA,12,8,1",
			"So “PRECIO1” is read", []string{"75000017,Avena,24.00,0,,piece,0%, / 8.00,ABA,0%,yes", "75000024,Sal,12.00,0,,piece,0%, / 8.00,ABA,0%,yes"}},
		{"the price has an unknown heading", "Nombre,P_VENTA,Público\nAvena,1,24\nSal,1,12", "“Público” fits better", nil},
		{"the name has an unknown heading", "Artículo,Qué es,Precio\n75000017,Avena,24\n75000024,Sal,12", "“Qué es” fits better", nil},
		{"no heading means the name", "Código,Qué es,Precio\nA,Avena,24\nB,Sal,12", "It may be “Qué es”", nil},
		{"equal prices beside others", "Nombre,Precio,Precio lista\nAvena,5,24\nPan,5,9\nSal,5,12", "“Precio lista” fits better", nil},
		{"equal prices alone", "Nombre,Precio,Peso\nAvena,5,24\nPan,5,9\nSal,5,12", "same value in every row",
			[]string{"*,Avena,5.00,0,,piece,0%,", "*,Pan,5.00,0,,piece,0%,", "*,Sal,5.00,0,,piece,0%,"}},
		{"numbers as names, and nothing better", "Nombre,Precio\n501,24\n502,12", "mostly numbers or codes", []string{"*,501,24.00,0,,piece,0%,", "*,502,12.00,0,,piece,0%,"}},
		{"headings that only hint", "Código,desc_prod,Precio mostrador,Precio mayoreo\nA,Avena,24,20", "“Precio mostrador” is guessed", []string{"A,Avena,24.00,0,,piece,0%,"}},
		{"a minimum and a weight that only hint", "sku,name,price,dInvMin,dCantMinPP2,is_granel\nA,Frijol,52,3,9,1\nB,Sal,9,2,9,0", "“is_granel” is guessed",
			[]string{"A,Frijol,52.00,0,3,kilo,0%,", "B,Sal,9.00,0,2,piece,0%,"}},
		{"tax in money", "sku,name,price,iva\nA,Avena,100,16\nB,Pan,50,8\nC,Sal,25,4\nD,Té,9,0.00", "has no rates of tax",
			[]string{"A,Avena,100.00,0,,piece,0%,", "B,Pan,50.00,0,,piece,0%,", "C,Sal,25.00,0,,piece,0%,", "D,Té,9.00,0,,piece,0%,"}},
		{"tax as a flag", "sku,name,price,iva\nA,Avena,100,1\nB,Pan,50,0", "has no rates of tax", []string{"A,Avena,100.00,0,,piece,0%,", "B,Pan,50.00,0,,piece,0%,"}},
		{"tax as a class", "sku,name,price,impuesto\nA,Avena,100,SYS\nB,Pan,50,IVA", "has no rates of tax", []string{"A,Avena,100.00,0,,piece,0%,", "B,Pan,50.00,0,,piece,0%,"}},
		{"sizes that share a SKU", shopifyHeader + "bota,Bota,36,B1,1,90\nbota,,37,B1,2,95", "their whole product: 2", []string{"*,Bota - 36,90.00,1,,piece,0%,", "*,Bota - 37,95.00,2,,piece,0%,"}},
		{"a rate of no country", "sku,name,price,iva\nA,Avena,100,61\nB,Pan,50,IVA 16%", "“61”, which is no usual rate", []string{"A,Avena,100.00,0,,piece,61%,", "B,Pan,50.00,0,,piece,16%,"}},
		{"stock in words", "sku,name,price,stock\nA,Avena,1.5,sí\nB,Pan,2,poco\nC,Sal,3,sí", "So it is left out",
			[]string{"A,Avena,1.50,0,,piece,0%,", "B,Pan,2.00,0,,piece,0%,", "C,Sal,3.00,0,,piece,0%,"}},
		{"WooCommerce in Argentina", "ID,Tipo,SKU,Nombre,Fecha en que termina el precio de oferta,¿En stock?,Stock,Cantidad de bajo stock,Precio de oferta,Precio normal,Categorías\n" +
			"5,simple,Y1,Yerba,,1,7,2,80,100,\"Almacén > Mate, Ofertas\"\n6,simple,Y2,Yuyo,2020-01-01,1,7,,80,100,Sin categorizar", "only for some days",
			[]string{"Y1,Yerba,80.00,7,2,piece,0%, / ,Almacén,0%,yes", "Y2,Yuyo,100.00,7,,piece,0%,"}},
		{"a price of 0", "sku,name,price,cost\nA,Avena,$0.00,0", "price of 0: 1, the first in line 2", []string{"A,Avena,variable,0,,piece,0%,"}},
		{"a price with a float's noise", "sku,name,price\nA,Avena,15.999999", "rounded, since", []string{"A,Avena,16.00,0,,piece,0%,"}},
		{"a cost with a comma, above the price", "sku;name;price;cost\nA;Avena;12,00;13,125", "cost more than they sell for: 1", []string{"A,Avena,12.00,0,,piece,0%, / 13.1250,,0%,yes"}},
		{"a department like a formula", "sku,name,price,department\nA,Avena,5,=1+1", "looks like a formula", []string{"A,Avena,5.00,0,,piece,0%, / ,'=1+1,0%,yes"}},
		{"grouped barcodes", "sku;name;price;barcode\nA;Avena;5;7.500.000.000.017\nB;Pan;6;7\u00a0500\u00a0000\u00a0000\u00a0024", "",
			[]string{"A,Avena,5.00,0,,piece,0%,'7500000000017", "B,Pan,6.00,0,,piece,0%,'7500000000024"}},
		{"a name that begins with a quotation mark", "sku\tname\tprice\nA\t\"Doña\" mole\t12\nB\t\"Sol\" té\t9", "", []string{`A,"""Doña"" mole",12.00,0,,piece,0%,`, `B,"""Sol"" té",9.00,0,,piece,0%,`}},
		{"a quotation mark that the last row leaves open", "sku\tname\tprice\nA\t\"Doña mole\t12\n", "none ends it", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newArticleShop(t)
			if p := s.apply(c.file, c.says); p.Applied != (c.want != nil) {
				t.Errorf("applied is %t: %v", p.Applied, p.Faults)
			}
			s.has(c.want...)
		})
	}
}

// run imports a file as the command does.
func (s *articleShop) run(file string, chosen spreadsheet.Choice) listimport.Result[Plan] {
	s.Helper()
	read := func(columns spreadsheet.Choice) listimport.List[Plan] {
		opt := s.opt
		opt.Columns = columns
		return Read([]byte(file), opt)
	}
	result, err := listimport.Run(s.Context(), s.db, read, listimport.Request{Columns: chosen, Write: true, Who: "test"})
	if err != nil {
		s.Fatal(err)
	}
	return result
}

func TestColumnsAreChosenAndRemembered(t *testing.T) {
	s := newArticleShop(t)
	const header = "Código,Nombre,Precio,Stock,Lana\n"
	twice := s.run(header+"A,Avena,5,7,9", spreadsheet.Choice{"price": "Lana", "cost": "lana"})
	if twice.Plan.Applied || !strings.Contains(twice.Plan.Faults[0].In("en"), "“Lana” is chosen for more than one") {
		t.Errorf("a column that is chosen twice gives %v", twice.Plan.Faults)
	}
	first := s.run(header+"A,Avena,5,7,9", spreadsheet.Choice{"price": "Lana", "cost": "Precio", "stock": "-"})
	if got := fmt.Sprint(first.Layout.Rows(), first.Layout.LeftOut(), first.Recalled); got != "[[A Avena 9 5 7]] [Stock] false" {
		t.Errorf("the layout is %s", got)
	}
	if !s.run(header+"B,Pan,2,7,3", nil).Recalled {
		t.Error("the choice is not said to be remembered")
	}
	s.run("Código,Nombre,Precio,Lana\nC,Sal,2,3", nil)
	s.run(header+"D,Té,2,7,3", spreadsheet.Choice{"price": "", "cost": ""})
	s.run(header+"E,Uva,2,7,3", nil)
	s.run("F;Yuca;4,50\nG;Zeta;6,00", spreadsheet.Choice{"code": "A", "name": "b", "price": "C"})
	s.has("A,Avena,9.00,0,,piece,0%, / 5.00,,0%,yes", "B,Pan,3.00,0,,piece,0%, / 2.00,,0%,yes", "C,Sal,2.00,0,,piece,0%,", "D,Té,2.00,0,,piece,0%,",
		"E,Uva,2.00,0,,piece,0%,", "F,Yuca,4.50,0,,piece,0%,", "G,Zeta,6.00,0,,piece,0%,")
	if s.run("H;Haba;4,50\nI;Higo;6,00", nil).Plan.Applied {
		t.Error("a list without headings is read as another one was")
	}
}

func TestOddRowsAreLeftOut(t *testing.T) {
	s := newArticleShop(t)
	s.apply("sku,name,price,barcode\nA,Avena,5,11111111\nB,Pan,6,22222222")
	// Sal could only get the barcode that Avena's row gives up, and Pan has the first right to its own.
	const file = "sku,name,price,barcode\nN,Pan blanco,1,22222222\nA,Avena,mucho,33333333\nB,Pan,7,22222222\nC,Sal,8,11111111\nD,Té,9,\nD,Otro,2,\nE,,3,"
	if p := s.apply(file, refused); !p.Summary().CanSkip {
		t.Error("the other rows are not offered")
	}
	s.opt.SkipOdd = true
	for range 2 {
		result := s.run(file, nil)
		s.has("A,Avena,5.00,0,,piece,0%,11111111", "B,Pan,7.00,0,,piece,0%,22222222", "D,Té,9.00,0,,piece,0%,")
		var odd bytes.Buffer
		if err := spreadsheet.WriteCSV(&odd, result.Layout.OddRows(result.Plan.Odd, "en")[0]); err != nil {
			t.Fatal(err)
		}
		if lines := strings.Split(strings.TrimSpace(odd.String()), "\n"); len(lines) != 6 || !strings.HasPrefix(lines[2], "A,Avena,mucho,33333333,line 3: “mucho”") {
			t.Errorf("the odd rows are:\n%s", &odd)
		}
	}
	s.apply("sku,name,price\nX,Uno,mucho\nY,Dos,poco", refused)
}

func TestOddRowKeepsItsArticlesCode(t *testing.T) {
	s := newArticleShop(t)
	s.apply("Token,Item Name,SKU,Price,Archived\nT1,Avena,A,5,Y")
	s.opt.SkipOdd = true
	s.apply("Token,Item Name,SKU,Price,Archived\nT1,Avena,OLD,mucho,Y\nT2,Sal,A,9,N\nT3,Té,T,3,N", "line 3: “A” is already the code", applied)
	s.has("T,Té,3.00,0,,piece,0%,", "A,Avena,5.00,0,,piece,0%,,yes")
}

func TestPesosWithoutCents(t *testing.T) {
	s := newArticleShop(t)
	s.opt = Options{Decimal: spreadsheet.Point}
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).BeginSetUp("counter", "CLP", "test") })
	s.apply("sku;name;price;cost\nA;Bobina;$45.000;1.250\nB;Hilo;$45,000;\nC;Tela;$300;")
	s.apply("sku;name;price\nD;Ule;990.000\nE;Vela;1500.000")
	s.apply("sku;name;price\nF;Yute;3.5", "can't be a price", refused)
	s.opt.SkipOdd = true // 2 was 2.000 as surely as 3.5 was 3.500
	s.apply("sku;name;price\nF;Yute;3.5\nG;Lino;2", "check all prices", refused)
	s.has("A,Bobina,45000,CLP,0,,piece,0%, / 1250,,0%,yes", "B,Hilo,45000,CLP,0,,piece,0%,", "C,Tela,300,CLP,0,,piece,0%,", "D,Ule,990,CLP,0,,piece,0%,", "E,Vela,1500,CLP,0,,piece,0%,")
}

func TestCostsTaxesAndStockThatIsNotKept(t *testing.T) {
	s := newArticleShop(t)
	s.update(func(tx *outbox.Tx) error { return journal.In(tx).SetCostsWithTax(true, "test") })
	s.apply("sku,name,price,cost,iva,ieps,stock\nA,Cerveza,200,146.74,16,26.5,4\nB,Copia,2,,16,,\nC,Pan,8,5.80,16,,N/A", "include tax: 2", applied)
	s.apply("sku,stock,costo sin IVA\nA,,\nB,,1.16") // an empty cell is not the word of N/A
	s.has("A,Cerveza,200.00,4,,piece,16%, / 100.00,,26.5%,yes", "B,Copia,2.00,,,piece,16%, / 1.16,,0%,no", "C,Pan,8.00,,,piece,16%, / 5.00,,0%,no")
	s.opt.AddTax = true
	s.apply("sku,price\nA,100", `"price":"146.74"`, applied)
}

func TestAFirstTaxIsNotedAndCanBeCleared(t *testing.T) {
	s := newArticleShop(t)
	s.apply("sku,name,price,iva,ieps\nA,Vino,90,16,30\nB,Pan,8,0,0", "first tax from the list: 1. Ask your accountant", applied)
	cleared := s.apply("sku,first tax\nA,0")
	if cleared.Notes.Has(firstTaxTaken) {
		t.Error("a rate of 0 is noted as a first tax")
	}
	s.has("B,Pan,8.00,0,,piece,0%,", "A,Vino,90.00,0,,piece,16%,")
}

func TestDoubtsOfCostsTaxesAndStock(t *testing.T) {
	s := newArticleShop(t)
	s.apply("sku,name,price,iva,ieps\nA,Papas,22,16,1.64\nB,Chicle,11,16,0.80\nC,Pastel,33,16,2.44", "has no rates of tax", applied)
	s.apply("sku,name,price,iva,ieps\nD,Vino,90,16,30\nE,Ron,150,16,53\nF,Sidra,70,16,26.5\nG,Pan,8,0,8")
	s.has("B,Chicle,11.00,0,,piece,16%,", "G,Pan,8.00,0,,piece,0%, / ,,8%,yes", "A,Papas,22.00,0,,piece,16%,", "C,Pastel,33.00,0,,piece,16%,",
		"E,Ron,150.00,0,,piece,16%, / ,,53%,yes", "F,Sidra,70.00,0,,piece,16%, / ,,26.5%,yes", "D,Vino,90.00,0,,piece,16%, / ,,30%,yes")
	s.apply("sku,cost\nA,11.60", "Say whether they include it", applied)
	s.count("A", "5")
	s.apply("sku,track stock\nA,N", `"changed":["untracked"]`, applied)
	s.apply("sku,track stock,stock\nA,Y,40", "Count them", applied)
}

// longList has so many rows between a first and a last article, whose barcodes change places with a shift of 1.
func longList(rows, shift int) []byte {
	file := []byte("sku,name,price,stock,barcode\n")
	for i := range rows {
		file = fmt.Appendf(file, "S%05d,Artículo %d,%d,3,\n", i, i, i+2)
	}
	file = fmt.Appendf(file, "A,Primero,5,3,%d\n", 11111111+shift)
	return fmt.Appendf(file, "Z,Último,5,3,%d\n", 11111112-shift)
}

// afterFirstPiece imports a list, and calls do in the commit of its first piece or right after it.
func (s *articleShop) afterFirstPiece(ctx context.Context, list List, shown string, do func(*outbox.Tx) error) (p Plan, err error) {
	imported, done := make(chan struct{}), make(chan error, 1)
	s.update(func(*outbox.Tx) error {
		go func() {
			defer close(imported)
			p, err = list.Import(ctx, s.db, shown, "test")
		}()
		for s.db.Queued() < 1 {
			runtime.Gosched()
		}
		go func() { done <- s.db.Update(s.Context(), do) }()
		for s.db.Queued() < 2 {
			runtime.Gosched()
		}
		return nil
	})
	<-imported
	return p, errors.Join(err, <-done)
}

func TestLongListIsSavedInPieces(t *testing.T) {
	s := newArticleShop(t)
	s.apply(string(longList(0, 0)))
	file := longList(pieceSize+50, 1) // the first and the last article change barcodes
	ctx, interrupt := context.WithCancel(t.Context())
	_, err := s.afterFirstPiece(ctx, Read(file, s.opt), "", func(*outbox.Tx) error { interrupt(); return nil })
	var unfinished *Unfinished
	if !errors.As(err, &unfinished) {
		t.Fatalf("the interrupted import ends with %v", err)
	}
	s.apply(string(file), `"new":52,"changed":0,"unchanged":1000`, applied)
}

// interrupted is a list whose import ends before its first piece.
type interrupted struct{ List }

func (interrupted) Import(context.Context, *store.DB, string, string) (Plan, error) {
	return Plan{}, context.Canceled
}

func TestInterruptedImportRemembersItsColumns(t *testing.T) {
	s := newArticleShop(t)
	const file = "Code,Name,Price,Special\nA,Avena,20,130"
	read := func(columns spreadsheet.Choice) listimport.List[Plan] {
		return interrupted{Read([]byte(file), Options{Currency: "MXN", Columns: columns})}
	}
	_, err := listimport.Run(t.Context(), s.db, read, listimport.Request{Columns: spreadsheet.Choice{"price": "Special"}, Write: true})
	if !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	s.run(file, nil)
	s.has("A,Avena,130.00,0,,piece,0%,")
}

// An edit during an import stays. The import goes on unless it would undo that edit, whether its plan was shown or not.
func TestArticleThatIsSetBetweenPieces(t *testing.T) {
	for _, c := range []struct {
		name, sku            string
		isShown, wantApplied bool
	}{
		{"another article", "OTHER", true, true},
		{"one that is still to come", "Z", true, false},
		{"one that is saved", "S00000", false, false},
	} {
		s := newArticleShop(t)
		s.put(till.ArticleForm{SKU: "S00000", Name: "Suyo", Price: "77", Currency: "MXN"}) // the edit sets it back to this
		s.count("S00000", "1")
		list := Read(longList(pieceSize+50, 0), s.opt)
		var shown string
		if c.isShown {
			preview, err := list.Preview(t.Context(), s.db)
			if err != nil {
				t.Fatal(err)
			}
			shown = preview.Digest()
		}
		p, err := s.afterFirstPiece(t.Context(), list, shown, func(tx *outbox.Tx) error {
			_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: c.sku, Name: "Suyo", Price: "77", Currency: "MXN"}, "another")
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		all := s.export("en")
		if p.Applied != c.wantApplied || !strings.Contains(all, c.sku+",Suyo,77.00") || strings.Contains(all, "S01049") != c.wantApplied {
			t.Errorf("after %s was set, applied is %t with %d saved", c.name, p.Applied, p.Saved)
		}
	}
}
