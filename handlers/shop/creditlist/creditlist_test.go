package creditlist

import (
	"bytes"
	"encoding/json"
	"runtime"
	"strings"
	"testing"

	"comanda/handlers/text/spreadsheet"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

type book struct {
	*testing.T
	db *store.DB
}

func newBook(t *testing.T) book {
	db := storetest.New(t, db.Options{Synchronous: "OFF", Readers: 1})
	return book{t, db}
}

func (b book) update(fn func(*outbox.Tx) error) {
	b.Helper()
	if err := b.db.Update(b.Context(), fn); err != nil {
		b.Fatal(err)
	}
}

// apply imports a file, and checks the whole book afterwards and the texts of the plan.
func (b book) apply(file, want string, says ...string) {
	b.Helper()
	p, err := ReadAs([]byte(file), Choices{}).Import(b.Context(), b.db, "", "test")
	if err != nil {
		b.Fatal(err)
	}
	var got []string
	b.update(func(tx *outbox.Tx) (err error) {
		all, err := shop.In(tx).Credits("", "", "", 100)
		for _, c := range all {
			got = append(got, c.CustomerID+" "+c.Limit+" "+c.Currency)
		}
		return err
	})
	text, _ := json.Marshal(p)
	if got := strings.Join(got, ", "); got != want {
		b.Errorf("the book has %q, want %q: %s", got, want, text)
	}
	for _, s := range says {
		if !bytes.Contains(text, []byte(s)) {
			b.Errorf("%s does not say %q", text, s)
		}
	}
}

func TestAllFaultsAndNothingHalf(t *testing.T) {
	b := newBook(t)
	b.apply("Lista\n\ncliente;límite;moneda\nAna;500;MXN\nBeto;mucho;MXN\n;5;MXN\nCarla;-5;MXN\nDora;9,000;MXN\nEva;5;XYZ\nANA;600;MXN\nDo¤a;5;MXN\nFer;;MXN\nGil;5;\n", "",
		"line 5: “mucho”", "line 6: The customer is empty", "line 7: The limit “-5”", "line 8: “9,000” may", "line 9: “XYZ”",
		"line 10: “ANA” has another limit or name in line 4", "line 11: “Do¤a”", "line 13: The limit has no currency", `"applied":false`)
	b.apply("cliente,limite mxn\nAna,0.125", "", "at most 2 decimals")
	b.apply("cliente,saldo\nAna,5", "", "none of these columns is the limit: cliente, saldo")
	b.apply("cliente,limite (antes),limite (ahora)\nAna,5,6", "", "Both")
	b.apply("cliente,limite (miles)\nAna,5", "", "another unit")
	b.apply("Ana,5,MXN\nBeto,6,MXN", "", "no row names the columns")
}

func TestNeitherOfTwoLimitsIsSaved(t *testing.T) {
	b := newBook(t)
	p, err := ReadAs([]byte("cliente,limite mxn\nAna,9000\nEva,5\nAna,900\nAna,9000"), Choices{SkipOdd: true}).Preview(t.Context(), b.db)
	if err != nil {
		t.Fatal(err)
	}
	if len(p.Changes) != 1 || p.Changes[0].CustomerID != "Eva" || len(p.Odd) != 3 {
		t.Errorf("the changes are %v, and the odd rows %v", p.Changes, p.Odd)
	}
}

func TestNewIDTurnsNoTextAround(t *testing.T) {
	b := newBook(t)
	for range 2 {
		b.apply("cliente,limite mxn\nPe\u202edro,100", "Pedro 100.00 MXN")
	}
}

func TestCustomersAreFoundAndDoubtsShown(t *testing.T) {
	b := newBook(t)
	b.apply("Clave,Cliente,Límite de crédito (MXN)\n007,Doña Lupe,1\nC2,José Peña,2\nC3,Jose Pena,3\nTotal,,6", "007 1.00 MXN, C2 2.00 MXN, C3 3.00 MXN", "looks like “C2”", "row of totals")
	const after = "007 9000.00 MXN, C2 2.00 MXN, C3 3.00 MXN"
	b.apply("customer;limit\nDON\u0303A  LUPE;$ 9.000,00", after, "taken to be your customer “Doña Lupe”", `"limit_before":"1.00"`, "are in MXN")
	b.apply("customer;limit\ndona lupe;9,000.00", after, `"changes":[],"unchanged":1`)
	b.apply("customer;limit\n007;4\njose peña;5", after, "several customers: C2, C3")
	b.apply("id;name;limit\nC2;Rosa;2", after, "changes name from “José Peña” to “Rosa”")
	b.apply("id;limit\n7;4", "007 9000.00 MXN, 7 4.00 MXN, C2 2.00 MXN, C3 3.00 MXN", "looks like “007”")
}

func TestSheetsChangeLimitsAndNoBalance(t *testing.T) {
	b := newBook(t)
	b.apply("customer,limit\nAna,MXN 5000", "Ana 5000.00 MXN")
	b.update(func(tx *outbox.Tx) error {
		_, _, err := shop.In(tx).NoteEntry("old", shop.Entry{CustomerID: "Ana", Currency: "MXN", Kind: "charge", Amount: "3000.00", Who: "test"})
		return err
	})
	sheet := func(name, header, row string) spreadsheet.Table {
		var cells []spreadsheet.Cell
		for c := range strings.SplitSeq(row, ",") {
			cells = append(cells, spreadsheet.Number(c))
		}
		return spreadsheet.Table{Name: name, Header: strings.Split(header, ","), Rows: [][]spreadsheet.Cell{cells}}
	}
	var file bytes.Buffer
	if err := spreadsheet.WriteXLSX(&file, sheet("Notas", "Leer", "hola"), sheet("Norte", "Saldo,Nombre,Límite", "0,ana,100.10"), sheet("Sur", "Customer,Limit MXN,Limit USD", "Bob,,7")); err != nil {
		t.Fatal(err)
	}
	b.apply(file.String(), "Ana 100.10 MXN, Bob 7.00 USD", "sheet Notas: Not read", "“Saldo” is not read", "sheet Norte, line 2")
	b.update(func(tx *outbox.Tx) error {
		balance, err := shop.In(tx).Balance("Ana", "MXN")
		if balance != "3000.00" {
			t.Errorf("the balance is %s", balance)
		}
		return err
	})
}

func TestImportWarns(t *testing.T) {
	b := newBook(t)
	b.update(func(tx *outbox.Tx) error { return shop.In(tx).SetBookMode(shop.ModeOrder, "test") })
	b.apply("Customer,Limit MXN\n#N/A,5\n#¡REF!,6", "", "“#N/A” is the error", "“#¡REF!” is the error")
	b.apply("Customer,Limit MXN,Notes\nAna,9,000\n#7,500,x", "#7 500.00 MXN, Ana 9.00 MXN", "next cell is “000”", "covers the whole debt")
}

// An import plans before it has the write lock. A limit that is set meanwhile is not overwritten unseen.
func TestImportNoticesALimitSetMeanwhile(t *testing.T) {
	b, list := newBook(t), ReadAs([]byte("Customer ID,Limit,Currency\nC-1,100,MXN\n"), Choices{})
	var shown Plan
	b.update(func(tx *outbox.Tx) (err error) { shown, err = list.Plan(tx); return err })
	imported := make(chan Plan)
	b.update(func(tx *outbox.Tx) error {
		go func() { p, _ := list.Import(t.Context(), b.db, shown.Digest(), "test"); imported <- p }()
		for b.db.Queued() == 0 {
			runtime.Gosched()
		}
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: "C-1", Currency: "MXN", Limit: "7.00"}, "another")
	})
	if p := <-imported; p.Applied || len(p.Changes) != 1 || p.Changes[0].LimitBefore != "7.00" {
		t.Errorf("the import has not noticed: %+v", p)
	}
}
