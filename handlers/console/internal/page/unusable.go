package page

import (
	"net/http"

	"comanda/store/outbox"
)

// IsShut reports whether an empty stand-in is served, so that only the pages of a recovery can be shown.
func (c *Site) IsShut() bool {
	loss, looking := c.Recovery.State()
	return loss != nil && !looking
}

// The states of a file that is served although it takes no orders. Each ends the id of a message.
const (
	Incomplete = "incomplete" // it only lacks changes
	Damaged    = "damaged"
)

// Damage says why the shop's own file takes no orders; "" if it does, and on PostgreSQL, whose troubles tell.
func (c *Site) Damage() string {
	if c.DB.Folder() == "" {
		return ""
	}
	switch outbox.DamageOf(c.DB.DB) {
	case outbox.NoDamage:
		return ""
	case outbox.MissingChanges:
		return Incomplete
	}
	return Damaged
}

// unusableView is the page for a visitor who asks for the books or the till while the file can't be used. The visitor may be
// unknown, so it speaks to the cashier and to the owner.
type unusableView struct {
	Heading string
	Texts   []string
	ForTill string // "" on a box without a shop
}

// ShowUnusable answers with that page. It loads itself again, so that a till comes back by itself.
func (v *Visit) ShowUnusable() error {
	v.LearnUses()
	l := v.Lang
	view := unusableView{Heading: l.Say("unusable.title")}
	isRead := v.Request().Method == http.MethodGet
	if !isRead {
		view.Texts = append(view.Texts, l.Say("unusable.text"))
	}
	loss, _ := v.Site.Recovery.State()
	if loss != nil {
		view.Heading = l.Say("hold.is." + string(loss.Kind))
		view.Texts = append(view.Texts, l.Say("unusable.no_books"))
	}
	if repair := v.Site.Recovery.Repair(); repair != nil && repair.IsRunning {
		view.Texts = append(view.Texts, l.Say("unusable.repairing"))
	}
	if loss.OfDisk() {
		view.Texts = append(view.Texts, l.Say("unusable.whole"))
	}
	if !v.Uses.NoShop() {
		view.ForTill = l.Say("unusable.till")
	}
	sheet := Sheet{Title: view.Heading, Path: "/", Body: view}
	if isRead {
		sheet.Path = v.Request().URL.RequestURI()
		v.Response().Header().Set("Refresh", "15")
	}
	return v.Show(http.StatusServiceUnavailable, "unusable", sheet)
}
