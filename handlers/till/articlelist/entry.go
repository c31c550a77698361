package articlelist

import (
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
)

// entry is one row. All entries of a list are in memory at once, beside all the shop's articles, so each byte of it counts
// (TestLongListStaysSmall).
type entry struct {
	at    spreadsheet.Place
	sheet *sheetFacts

	SKU, Name string
	Barcodes  []string
	identity  string // by which the list knows it, or ""

	// price and cost are read when the currency is known, which may be the shop's: it says what $45.000 is.
	price, cost spreadsheet.Cell
	stock       *money.Amount
	texts       string // one for each of the columnKinds that sets a field, each before a textEnd
	faults      *rowFaults

	hasID            bool // its vendor knows it by its identity too
	sharesCode       bool // its code is that of other variants too, so it has none of its own
	openPrice        bool // the row says that the price is asked for at each sale
	zeroPrice        bool // it does so with a price of 0
	costAsDownloaded bool // its cost is the one that our download has repeated beside it
	blankStock       bool // it has an empty cell in a column of stock
	vendorKeepsNone  bool // its vendor keeps no stock of it
}

// textEnd is in no cell, since those are UTF-8.
const textEnd = "\xff"

type rowFaults struct {
	always  spreadsheet.Remarks
	ofStock spreadsheet.Remarks // count only if the article would take its stock from the row
}

// sheetFacts are the same for all rows of a sheet.
type sheetFacts struct {
	vendor    string // see vendorOf
	codeIsID  bool
	hasName   bool
	hasPrice  bool
	hasStock  bool
	questions spreadsheet.Remarks // about its columns, if it has a new article

	prices, costs               spreadsheet.Numbers
	priceCurrency, costCurrency string // that their headings name, or ""
	costBasis                   taxBasis
	hasOurCosts                 bool // their heading is that of our download
	repeatsCosts                bool // it has the column downloadedCost
}

// detach copies the entry's texts into one allocation. Each is a substring of the row's whole line, and would keep the
// columns that are not read in memory.
func (e *entry) detach() {
	fields := []*string{&e.SKU, &e.Name, &e.identity, &e.price.Text, &e.cost.Text, &e.texts}
	for i := range e.Barcodes {
		fields = append(fields, &e.Barcodes[i])
	}
	texts := make([]string, len(fields))
	for i, field := range fields {
		texts[i] = *field
	}
	rest := strings.Join(texts, "")
	for i, field := range fields {
		*field = rest[:len(texts[i])]
		rest = rest[len(texts[i]):]
	}
}

// id is the zero value if no vendor knows the row.
func (e *entry) id() till.VendorID {
	if !e.hasID {
		return till.VendorID{}
	}
	return till.VendorID{Vendor: e.sheet.vendor, ID: e.identity}
}

func (e *entry) namesSomething() bool { return e.SKU != "" || e.Name != "" || len(e.Barcodes) > 0 }

// ownFaults returns the zero value for a row that has none.
func (e *entry) ownFaults() rowFaults {
	if e.faults == nil {
		return rowFaults{}
	}
	return *e.faults
}

func (e *entry) addFaults(faults ...spreadsheet.Remark) {
	if len(faults) == 0 {
		return
	}
	if e.faults == nil {
		e.faults = &rowFaults{}
	}
	e.faults.always = append(e.faults.always, faults...)
}

// given has the text of each field that the columnKinds have found in the row. An empty cell gives none.
func (e *entry) given() map[string]string {
	given := map[string]string{}
	rest := e.texts
	for _, k := range columnKinds {
		if k.sets == "" {
			continue
		}
		var text string
		text, rest, _ = strings.Cut(rest, textEnd)
		if text != "" {
			given[k.sets] = text
		}
	}
	return given
}
