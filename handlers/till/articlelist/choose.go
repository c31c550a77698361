package articlelist

import (
	"slices"

	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/listimport"
)

// Fields are the names of the kinds that a person can give a column, and shownFields those of all kinds.
var Fields, shownFields = namesOfKinds()

func namesOfKinds() (chosen, all []string) {
	for _, k := range columnKinds {
		all = append(all, k.name)
		if !k.isFoundOnly {
			chosen = append(chosen, k.name)
		}
	}
	return chosen, all
}

// choose lays a person's choice over the columns that were found by their headings.
func (c *columns) choose(s listimport.Sheet, choice spreadsheet.Choice) spreadsheet.Remarks {
	picked := spreadsheet.Columns{}
	faults := append(s.Choose(picked, choice), s.ChosenTwice(choice)...)
	rated := slices.Clone(c.taxes)
	for _, columns := range picked {
		c.release(columns)
	}
	for _, k := range columnKinds {
		columns, isPicked := picked[k.name]
		if !isPicked || k.isFoundOnly {
			continue
		}
		for _, f := range k.of {
			c.of[f] = nil
		}
		f := k.of[0]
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
	for _, k := range columnKinds {
		for _, t := range c.taxes {
			if t.field == k.of[0] {
				all[k.name] = append(all[k.name], t.index)
			}
		}
		for _, f := range k.of {
			all[k.name] = append(all[k.name], c.of[f]...)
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
