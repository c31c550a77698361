// Package creditlist imports a shop's list of credit limits from a spreadsheet.
//
// Read needs only the file, Plan compares it with the book, and Apply writes the plan in one transaction. A list with
// a fault changes nothing (TestAllFaultsAndNothingHalf), and no import touches a balance.
package creditlist

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"comanda/handlers/order"
	"comanda/handlers/spreadsheet"
)

// maxLimits bounds the transaction, for which orders wait.
const maxLimits = 20_000

// The names of columns, as spreadsheet.Key writes them.
var (
	idNames = strings.Fields(`customerid clientid idcliente clienteid customernumber customerno customercode numerocliente numcliente nocliente
		ncliente nrocliente clavecliente codigocliente codcliente clave codigo code id`)
	nameNames     = strings.Fields(`customername clientname nombrecliente name nombre fullname nombrecompleto razonsocial nombreorazonsocial`)
	surnameNames  = strings.Fields(`apellido apellidos apellidopaterno apellidomaterno surname lastname`)
	customerNames = strings.Fields(`customer cliente client customers clientes`) // an id or a name
	limitNames    = strings.Fields(`creditlimit limitecredito limit limite limitamount limcredito lineacredito creditline linecredit
		creditoautorizado limiteautorizado creditomaximo cupo cupocredito tope`)
	amountNames   = strings.Fields(`credit credito amount monto importe`) // only without one of limitNames
	currencyNames = strings.Fields(`currency moneda divisa currencycode codigomoneda tipomoneda ccy`)
	balanceNames  = strings.Fields(`balance openbalance saldo saldoactual saldopendiente adeudo deuda`)
)

// Options say what a file leaves open.
type Options struct {
	Currency string // of rows that name none; "" means the book's, if it has only one
	Decimal  string // spreadsheet.Point, spreadsheet.Comma or ""
}

// List is a file that was read.
type List struct {
	entries               []entry
	notes, doubts, faults spreadsheet.Remarks
}

type entry struct {
	at       spreadsheet.Place
	id, name string // either may be ""
	limit    spreadsheet.Money
	total    bool // it looks like a row of totals
	faults   spreadsheet.Remarks
}

type columns struct{ id, name, surname, limits, currency []int }

// Read reads every sheet that has a column of customers and one of limits.
func Read(data []byte, opt Options) (l List) {
	var sheets []spreadsheet.Sheet
	sheets, l.notes, l.faults = spreadsheet.Read(data, slices.Concat(idNames, nameNames, customerNames, limitNames, amountNames, currencyNames))
	var unread spreadsheet.Remarks
	for _, s := range sheets {
		at, header := spreadsheet.Place{Sheet: s.Name}, strings.Join(s.Header, ", ")
		switch c := findColumns(s); {
		case s.Header == nil:
			unread.Add(at, noHeader.With())
		case c.limits == nil:
			unread.Add(at, noLimitColumn.With(header))
		case c.id == nil && c.name == nil:
			unread.Add(at, noCustomerColumn.With(header))
		case !oneForEachCurrency(s, c.limits):
			l.faults.Add(at, twoLimitColumns.With(s.Header[c.limits[0]], s.Header[c.limits[1]]))
		default:
			l.readSheet(s, c, opt)
		}
	}
	switch {
	case len(l.entries) > maxLimits:
		return List{faults: spreadsheet.Remarks{tooManyLimits.With(maxLimits)}}
	case len(l.entries) > 0:
		l.notes = append(l.notes, unread...)
	default:
		if l.faults = append(l.faults, unread...); len(l.faults) == 0 {
			l.faults = append(l.faults, noRows.With())
		}
	}
	return l
}

func findColumns(s spreadsheet.Sheet) columns {
	c := columns{s.Find(idNames...), s.Find(nameNames...), s.Find(surnameNames...), s.Find(limitNames...), s.Find(currencyNames...)}
	if either := s.Find(customerNames...); c.name == nil {
		c.name = either
	} else if c.id == nil {
		c.id = either
	}
	if c.limits == nil {
		c.limits = s.Find(amountNames...)
	}
	c.id = c.id[:min(len(c.id), 1)]
	return c
}

func oneForEachCurrency(s spreadsheet.Sheet, limits []int) bool {
	codes := map[string]bool{"": true}
	for _, i := range limits {
		codes[spreadsheet.HeaderCurrency(s.Header[i])] = true
	}
	return len(limits) == 1 || len(codes) > len(limits)
}

var scaled = regexp.MustCompile(`\b(miles|mil|millones|thousands|millions|000s?|k|cents|centavos)\b`)

// cutNumber matches two cells that may be one number, cut at its comma.
var cutNumber = regexp.MustCompile(`^\D*[1-9]\d{0,2},\d{3}(\.\d+)?$`)

func (l *List) readSheet(s spreadsheet.Sheet, c columns, opt Options) {
	for _, i := range s.Find(balanceNames...) {
		l.notes.Add(spreadsheet.Place{Sheet: s.Name}, balanceIgnored.With(s.Header[i]))
	}
	for n, column := range c.limits {
		if scaled.MatchString(spreadsheet.Words(s.Header[column])) {
			l.faults.Add(spreadsheet.Place{Sheet: s.Name}, scaledColumn.With(s.Header[column]))
		}
		numbers, code := s.Numbers(opt.Decimal, column), spreadsheet.HeaderCurrency(s.Header[column])
		for _, row := range s.Rows {
			if row.Cell(column).Text == "" && (n > 0 || row.Cell(c.limits...).Text != "") {
				continue // its limit is in another currency's column
			}
			e := c.customer(row)
			limit, faults := numbers.Read(row.Cell(column), cmp.Or(row.Cell(c.currency...).Text, code))
			e.limit, e.faults = limit, append(e.faults, faults...)
			e.limit.Currency = cmp.Or(limit.Currency, code, strings.ToUpper(strings.TrimSpace(opt.Currency)))
			if limit.Negative {
				e.faults = append(e.faults, negative.With(row.Cell(column).Text))
			}
			if whole, next := row.Cell(column).Text, row.Cell(column+1).Text; cutNumber.MatchString(whole+","+next) && !slices.Contains(slices.Concat(c.limits, c.id), column+1) {
				l.doubts.Add(row.Place, cutLimit.With(whole, next))
			}
			if row.Faults != nil {
				e.faults = row.Faults
			}
			l.entries = append(l.entries, e)
		}
	}
}

func (c columns) customer(row spreadsheet.Row) entry {
	name := row.Cell(c.name...).Text
	for _, i := range c.surname {
		name += " " + row.Cell(i).Text
	}
	e := entry{at: row.Place, id: row.Cell(c.id...).Text, name: norm.NFC.String(strings.Join(strings.Fields(name), " "))}
	e.total = row.IsTotal() && (e.id == "" || e.name == "")
	if e.id == "" && e.name == "" {
		e.faults = append(e.faults, noCustomer.With())
	}
	for _, text := range []string{e.id, e.name} {
		if spreadsheet.IsFailedFormula(text) {
			e.faults = append(e.faults, formulaError.With(text))
		} else if spreadsheet.IsGarbled(text) {
			e.faults = append(e.faults, wrongEncoding.With(text))
		} else if text != "" && order.CheckID("", text) != "" {
			e.faults = append(e.faults, badCustomer.With(text))
		}
		e.faults = append(e.faults, spreadsheet.CheckID(text)...)
	}
	return e
}
