package articlelist

import (
	"slices"

	"comanda/handlers/internal/listimport"
	"comanda/handlers/spreadsheet"
)

// Fields are the meanings that a person can give a column.
var Fields = []string{"code", "name", "price", "cost", "stock", "barcode", "department", "minimum", "unit", "by_weight", "tax", "first_tax", "tracked",
	"currency", "archived"}

// shownFields are all that a column can be taken for.
var shownFields = append(slices.Clone(Fields), "variant", "offer", "id", "kind")

// fieldsOf has the fields behind each of the shownFields. A person's choice sets the first of them, and clears the others.
var fieldsOf = map[string][]field{
	"code": {code}, "name": {name}, "price": {price}, "cost": {cost}, "stock": {stock}, "barcode": {barcode}, "department": {department},
	"minimum": {minimum}, "unit": {unit}, "by_weight": {byWeight}, "tax": {tax, taxable, taxClass}, "first_tax": {firstTax}, "tracked": {tracked},
	"currency": {currency}, "archived": {archived, status, forSale},
	"variant": {option1, option2, option3}, "offer": {salePrice, saleDates}, "id": {vendorID, handle}, "kind": {kind, parent},
}

// choose lays a person's choice over the columns that were found by their headings.
func (c *columns) choose(s listimport.Sheet, choice spreadsheet.Choice) spreadsheet.Remarks {
	picked := spreadsheet.Columns{}
	faults := append(s.Choose(picked, choice), s.ChosenTwice(choice)...)
	rated := slices.Clone(c.taxes)
	for _, columns := range picked {
		c.release(columns)
	}
	for _, meaning := range Fields {
		columns, isPicked := picked[meaning]
		if !isPicked {
			continue
		}
		for _, f := range fieldsOf[meaning] {
			c.of[f] = nil
		}
		f := fieldsOf[meaning][0]
		c.of[f], c.chosen[f] = columns, true
		switch f {
		case code:
			c.codeIsID = false
		case price:
			c.of[salePrice], c.of[saleDates] = nil, nil
		case tax, firstTax:
			c.chooseTax(f, rated)
		}
	}
	return faults
}

// release takes some columns away from whatever they were found for. A vendor's id may be the code too, and WooCommerce's
// export is still known by its regular price.
func (c *columns) release(columns []int) {
	isReleased := func(i int) bool { return slices.Contains(columns, i) }
	for f := range fields {
		if f != vendorID && f != handle && f != regularPrice {
			c.of[f] = slices.DeleteFunc(slices.Clone(c.of[f]), isReleased)
		}
	}
	c.taxes = slices.DeleteFunc(c.taxes, func(t taxColumn) bool { return isReleased(t.index) })
}

// chooseTax makes the chosen column the only one of its tax. If its heading has the rate, its cells say yes or no.
func (c *columns) chooseTax(f field, rated []taxColumn) {
	c.taxes = slices.DeleteFunc(c.taxes, func(t taxColumn) bool { return t.field == f })
	for _, t := range rated {
		if slices.Contains(c.of[f], t.index) {
			t.field = f
			c.of[f], c.taxes = nil, append(c.taxes, t)
		}
	}
}

// shown has the columns of each of the shownFields.
func (c *columns) shown() spreadsheet.Columns {
	all := spreadsheet.Columns{}
	for meaning, some := range fieldsOf {
		for _, t := range c.taxes {
			if t.field == some[0] {
				all[meaning] = append(all[meaning], t.index)
			}
		}
		for _, f := range some {
			all[meaning] = append(all[meaning], c.of[f]...)
		}
	}
	return all
}

func (c *columns) isRead(column int) bool {
	for _, columns := range c.of {
		if slices.Contains(columns, column) {
			return true
		}
	}
	return slices.ContainsFunc(c.taxes, func(t taxColumn) bool { return t.index == column })
}
