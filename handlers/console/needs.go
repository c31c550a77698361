package console

import "comanda/store"

// badge is the number of items that need a person, for the tab's title and the navigation; "" for none.
func (v *visit) badge() string {
	var c store.Counts
	if err := v.view(func(tx *store.Tx) (err error) { c, err = tx.Counts(); return err }); err != nil || c.Dead+c.Review == 0 {
		return ""
	}
	return v.lang.number(c.Dead + c.Review)
}
