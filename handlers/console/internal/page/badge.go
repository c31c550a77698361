package page

import (
	"cmp"

	"comanda/store/outbox"
)

// countNeeds gives a page its badge, unless it has one. A page whose count can't be read is shown without.
func (v *Visit) countNeeds(s *Sheet) {
	if s.Needs == "" {
		err := v.View(func(tx *outbox.Tx) (err error) {
			s.Needs, err = v.Site.CountNeeds(tx)
			return err
		})
		if err != nil {
			return
		}
	}
	v.Response().Header().Set("Comanda-Needs", cmp.Or(s.Needs, "0"))
}
