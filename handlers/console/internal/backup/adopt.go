package backup

import (
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// adopt is POST /restore/adopt: the owner confirms that the old box is off.
func (c *Pages) adopt(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if hold := c.Hold(); (hold != "held" && hold != "foreign") || c.Restart == nil {
		return v.Back("/")
	}
	if _, err := v.ConfirmPerson(f); err != nil {
		return refuseRestore(v, err)
	}
	if err := c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error { return tx.Log(v.Who(), "old box off", "", "") }); err != nil {
		return err
	}
	return v.Restart("/attention", &page.Flash{Text: v.Lang.Say("hold.ended")}, page.Restart{Adopt: true})
}

// confirmCopy is POST /restore/copy: the owner says whether a copy of the stopped file was moved or restored.
func (c *Pages) confirmCopy(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if c.Hold() != "copy" || c.Restart == nil {
		return v.Back("/")
	}
	if _, err := v.ConfirmPerson(f); err != nil {
		return refuseRestore(v, err)
	}
	isMoved := f.Get("is") == "moved"
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error {
		if !isMoved {
			return tx.Log(v.Who(), "older copy confirmed", "", "")
		}
		_, err := tx.ConfirmMove("", v.Who())
		return err
	})
	if err != nil {
		return err
	}
	return v.Restart("/attention", &page.Flash{Text: v.Lang.Say("hold.ended")}, page.Restart{Adopt: !isMoved})
}
