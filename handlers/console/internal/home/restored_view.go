package home

import (
	"fmt"

	"comanda/handlers/console/internal/backup"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
)

// restoredView is the notice of a restore.
type restoredView struct {
	Title            string
	KnownAt, BeganAt int64                // the gap of which the backup knows nothing
	Access           []accessRow          // the users and tokens, if they are the backup's
	MayFollowTheft   bool                 // a backup has been restored, and the visitor may change keys
	InterimHref      string               // the list of a shop that was begun anew meanwhile, or ""
	IsRepair         bool                 // so the lost records may be of any age, and there is no gap
	Losses           *backup.RepairLosses // nil unless that repair has left its note
	Held             *heldRefundsView     // nil without any
	AboutSteps       string
	Steps            []restoredStepView
	OldOrders        *oldOrdersView // nil if they are one of Steps
}

// heldRefundsView lists the refunds that each need a confirmation of their own after a repair.
type heldRefundsView struct {
	Waiting int
	Sums    string
	Refunds []gapRefundRow
	More    int // refunds without a row
}

// accessRow is a user or a token.
type accessRow struct{ Kind, Name, Role string }

// restoredStepView is one of the steps by which a till catches up.
type restoredStepView struct {
	Name, Title string
	IsDone      bool
	OldOrders   *oldOrdersView // in place of How and Form
	How         string         // "" once it is done
	Form        *stepFormView  // nil unless the visitor may tick it off
}

type stepFormView struct {
	Gap, Step string
	IsDone    bool         // so the form opens it again
	Links     []page.Offer // to the pages on which it is done
}

// oldOrdersView lists the refunds that wait until the senders have repeated their old orders.
type oldOrdersView struct {
	Waiting      int
	Sums         string
	Refunds      []gapRefundRow
	More         int // refunds without a row
	AwaitsOrders bool
	Form         *caughtUpFormView // nil unless the visitor may end the wait
}

type gapRefundRow struct {
	orders.OrderLine
	TicketID   int64
	IsUnasked  bool   // the gateway has not said that it is not made
	SettleHref string // "" unless the visitor may settle it
	OffersKeep bool
}

type caughtUpFormView struct{ Seen, Button string }

func newRestoredView(v *page.Visit, r *restoredSheet) *restoredView {
	l := v.Lang
	view := &restoredView{Title: l.Say("restored.title"), KnownAt: r.KnownAt, BeganAt: r.BeganAt}
	if r.FollowsDamage() {
		view.Title = l.Say("restored.title_damage")
	}
	isInFolder := v.Site.DB.Folder() != "" // so a thief who has the box has the database
	view.MayFollowTheft = !r.FollowsDamage() && isInFolder && v.MayOperate()
	view.IsRepair = r.FollowsRepair()
	if r.Repair != nil {
		view.Losses = backup.NewRepairLosses(l, r.Repair)
	}
	view.Held = newHeldRefundsView(l, r)
	view.AboutSteps = aboutSteps(l, r)
	if r.Promoted {
		view.Title = l.Say("restored.title_promoted")
	}
	if r.HasInterim && v.MayOperate() && !v.Uses.NoShop() {
		view.InterimHref = backup.InterimPath
	}
	for _, user := range r.Users {
		view.Access = append(view.Access, accessRow{Kind: l.Say("restored.user"), Name: user.Name, Role: l.Say("role." + user.Role)})
	}
	for _, token := range r.Tokens {
		view.Access = append(view.Access, accessRow{Kind: l.Say("restored.token"), Name: token.Name, Role: l.Say("role." + token.Role)})
	}
	for _, step := range r.Steps {
		view.Steps = append(view.Steps, newRestoredStepView(v, r, step))
	}
	if !r.ordersAreAStep() {
		view.OldOrders = newOldOrdersView(v, r)
	}
	return view
}

func aboutSteps(l *page.Language, r *restoredSheet) string {
	switch {
	case !r.FollowsRepair():
		return l.Say("restored.till")
	case r.EntersAgain:
		return l.Say("restored.till_repair")
	}
	return l.Say("restored.till_losses")
}

func newHeldRefundsView(l *page.Language, r *restoredSheet) *heldRefundsView {
	if len(r.Held) == 0 {
		return nil
	}
	view := &heldRefundsView{Waiting: len(r.Held), Sums: l.Sums(r.Held), More: len(r.Held) - len(r.HeldLines)}
	for _, line := range r.HeldLines {
		view.Refunds = append(view.Refunds, gapRefundRow{OrderLine: line.OrderLine, TicketID: line.TicketID, IsUnasked: !line.NotMade})
	}
	return view
}

func newRestoredStepView(v *page.Visit, r *restoredSheet, step backup.RestoredStep) restoredStepView {
	l := v.Lang
	view := restoredStepView{Name: step.Name, Title: l.Say("restored.step." + step.Name), IsDone: step.Done}
	if step.Name == backup.OldOrders {
		view.OldOrders = newOldOrdersView(v, r)
		return view
	}
	if !step.Done {
		view.How = l.Say("restored.how." + step.Name)
		if step.Name == "shelves" && r.Warehouse {
			view.How += " " + l.Say("restored.warehouse")
		}
	}
	if v.MayOperate() {
		view.Form = &stepFormView{Gap: backup.GapName(r.Epoch), Step: step.Name, IsDone: step.Done}
		for _, link := range step.Links {
			view.Form.Links = append(view.Form.Links, page.Offer{Label: l.Say(link.Title), Path: link.Path})
		}
	}
	return view
}

func newOldOrdersView(v *page.Visit, r *restoredSheet) *oldOrdersView {
	view := &oldOrdersView{Waiting: r.N, Sums: r.Sums, More: r.More, AwaitsOrders: r.AwaitsOrders}
	for _, line := range r.Lines {
		row := gapRefundRow{OrderLine: line.OrderLine, TicketID: line.TicketID, IsUnasked: !line.NotMade, OffersKeep: v.MayOperate()}
		if line.NotMade && v.MayOperate() {
			row.SettleHref = fmt.Sprintf("/rail/confirm?do=settle&id=%d&back=/attention", line.TicketID)
		}
		view.Refunds = append(view.Refunds, row)
	}
	isOpen := r.AwaitsOrders || r.N > 0
	if isOpen && v.MayOperate() {
		view.Form = &caughtUpFormView{Seen: r.Shown.String(), Button: caughtUpButton(v.Lang, r)}
	}
	return view
}

func caughtUpButton(l *page.Language, r *restoredSheet) string {
	switch {
	case !r.AwaitsOrders:
		return l.Say("restored.button_left")
	case r.N > 0:
		return l.Say("restored.button_sends")
	}
	return l.Say("restored.button")
}
