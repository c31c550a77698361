package backup

import (
	"net/url"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/recovery"
	"comanda/schema/translate"
)

// damageView is the top of the page /restore while the shop's own file is served, and takes no orders.
type damageView struct {
	Accept *acceptForm // nil if its pages may be broken, which takes a command or a backup
}

type acceptForm struct {
	LastOrderAt   int64 // the newest that the file still has; 0 without one
	LaterBackupAt int64 // of a good backup that may have the missing changes, or 0
	Password      *settings.PasswordPrompt
}

func newDamageView(damage string, desk *deskState, password *settings.PasswordPrompt) *damageView {
	if damage != page.Incomplete {
		return &damageView{}
	}
	form := &acceptForm{LastOrderAt: desk.Here.LastOrderAt, Password: password}
	good := recovery.NewestOf(desk.Lineage.Own, desk.Found)
	if good != nil && good.MadeAt.UnixMilli() > form.LastOrderAt {
		form.LaterBackupAt = good.MadeAt.UnixMilli()
	}
	return &damageView{Accept: form}
}

// planAccept asks for the same password as a restore.
func (c *Pages) planAccept(v *page.Visit, f url.Values) (step recovery.Step, err error) {
	if c.Damage() != page.Incomplete {
		return step, recovery.ErrChanged
	}
	if _, err := v.ConfirmPerson(f); err != nil {
		return step, err
	}
	return c.Recovery.AcceptLoss(v.Who()), nil
}

// tellAccepted leads on to the steps that follow a loss.
func tellAccepted(v *page.Visit, o *recovery.Outcome) error {
	l := v.Lang
	if o.Failure != nil {
		return v.Tell("/restore", &page.Flash{Text: l.Say("accept.failed"), Warn: true, Notes: translate.Lines(o.Failure, l.Code)})
	}
	done := &page.Flash{Text: l.Say("accept.done")}
	if refundsArePaused(v) {
		done.Notes = append(done.Notes, l.Say("loss.note.paused"))
	}
	return v.Tell("/attention", done)
}
