package creditlist

import (
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/store/shop"
)

// Fields are the meanings that a person can give a column.
var Fields = []string{"id", "name", "surname", "limit", "currency"}

// shownFields are all that a column can be taken for.
var shownFields = append(slices.Clone(Fields), "company")

// The names of columns as spreadsheet.Key writes them, the best first.
var (
	idNames = strings.Fields(`squarecustomerid idclientesquare customerid clientid idcliente clienteid customernumber customerno customercode
		numerocliente numcliente nocliente ncliente nrocliente clavecliente codigocliente codcliente clave codigo code userid id`)
	customerNames = strings.Fields(`customer cliente client customers clientes`) // an id or a name
	// A list with one of these means its contact by any other name.
	wholeNames = strings.Fields(`customerfullname nombrecompletocliente customerdisplayname nombrevisiblecliente customername clientname
		nombrecliente completename`)
	plainNames = strings.Fields(`name nombre`) // a first name, if surnames follow
	fullNames  = strings.Fields(`fullname nombrecompleto razonsocial nombreorazonsocial`)
	shownNames = strings.Fields(`displayname nombremostrado nombreparamostrar nombrevisible`) // in WordPress often a login
	firstNames = strings.Fields(`firstname givenname nombrepila primernombre nombres`)
	laterNames = strings.Fields(`middlename segundonombre apellido apellidos apellidopaterno primerapellido apellidomaterno segundoapellido
		surname lastname familyname`)
	companyNames = strings.Fields(`companyname company defaultaddresscompany billingcompany nombreempresa empresa`)
	limitNames   = strings.Fields(`creditlimit limitecredito limit limite limitamount limcredito lineacredito creditline linecredit
		creditoautorizado limiteautorizado creditomaximo cupo cupocredito tope`)
	amountNames   = strings.Fields(`credit credito amount monto importe`) // only without one of limitNames
	currencyNames = strings.Fields(`currency moneda divisa currencycode codigomoneda tipomoneda ccy`)
	balanceNames  = strings.Fields(`balance openbalance saldo saldoactual saldopendiente adeudo deuda`)
)

func allNames() []string {
	return slices.Concat(idNames, customerNames, wholeNames, plainNames, fullNames, shownNames, firstNames, laterNames, limitNames, amountNames, currencyNames)
}

// findColumns finds the Fields, and "company" for a list whose names are put together from parts.
func findColumns(s spreadsheet.Sheet, chosen spreadsheet.Choice) (spreadsheet.Columns, spreadsheet.Remarks) {
	c := spreadsheet.Columns{"id": s.Find(idNames...), "limit": s.Find(limitNames...), "currency": s.Find(currencyNames...)}
	if c["limit"] == nil {
		c["limit"] = s.Find(amountNames...)
	}
	whole, plain, first, later := s.Find(wholeNames...), s.Find(plainNames...), s.Find(firstNames...), s.Find(laterNames...)
	if first == nil && later != nil {
		first, plain = plain, nil
	}
	full := slices.Concat(plain, s.Find(fullNames...))
	if either := s.Find(customerNames...); either != nil {
		others := slices.Concat(whole, full, first) != nil
		if others && holdsCodes(s, either, slices.Concat(whole, plain) != nil) {
			c["id"] = append(c["id"], either...)
		} else if whole == nil {
			whole = either
		}
	}
	switch {
	case whole != nil:
		c["name"] = whole[:1]
	case first != nil && full != nil:
		c["name"], c["surname"] = slices.Concat(full, first), later
	case full != nil:
		c["name"] = full
	case first != nil:
		c["name"], c["surname"], c["company"] = first, later, s.Find(companyNames...)
	default:
		c["name"] = s.Find(shownNames...)
	}
	c["first"], c["id"] = first, c["id"][:min(len(c["id"]), 1)]
	faults := s.Choose(c, chosen)
	if chosen["name"] != "" {
		c["company"] = nil
		if len(c["name"]) > 0 && slices.Contains(first, c["name"][0]) && chosen["surname"] == "" {
			c["surname"] = later
		}
		if chosen["id"] == "" && slices.Equal(c["id"], c["name"]) {
			c["id"] = nil
		}
	} else if slices.Equal(c["id"], c["name"]) {
		c["name"] = full
	}
	if chosen["surname"] != "" {
		c["first"] = c["name"]
	}
	return c, faults
}

// holdsCodes reports whether most values of a column are codes such as "C-7". With words, "lupe" and "LUPE" are codes too.
func holdsCodes(s spreadsheet.Sheet, column []int, words bool) bool {
	lead := 0
	for _, row := range s.Rows {
		text := row.Cell(column...).Text
		oneCase := text == strings.ToLower(text) || text == strings.ToUpper(text)
		switch {
		case text == "" || row.IsTotal():
		case !strings.Contains(text, " ") && (strings.ContainsAny(text, "0123456789_") || (words && oneCase)):
			lead++
		default:
			lead--
		}
	}
	return lead > 0
}

// nameOf is the name that a row gives its customer. Only a first name gets surnames. A firm without an id is the customer
// itself, and the person beside it is its contact.
func nameOf(row spreadsheet.Row, c spreadsheet.Columns) string {
	name, surnames := row.Cell(c["name"]...).Text, ""
	for _, i := range c["surname"] {
		surnames += " " + row.Cell(i).Text
	}
	if name == row.Cell(c["first"]...).Text && !strings.HasSuffix(shop.Fold(name), " "+shop.Fold(surnames)) {
		name += surnames
	}
	if firm := row.Cell(c["company"]...).Text; firm != "" && (strings.TrimSpace(name) == "" || row.Cell(c["id"]...).Text == "") {
		name = firm
	}
	return strings.Join(strings.Fields(name), " ")
}
