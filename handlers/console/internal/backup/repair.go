package backup

import (
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/recovery"
	"comanda/schema/translate"
)

// repairWait is how long the button waits for its repair. A small file is done by then, and needs no page in between.
const repairWait = 15 * time.Second

// startRepair needs the same proof of ownership as a restore, since a repair that loses nothing replaces the file unasked.
func (c *Pages) startRepair(v *page.Visit, f url.Values) error {
	loss, _ := c.Recovery.State()
	if loss == nil && c.Recovery.HasUntoldRepair() { // the button of a page that was left open
		return v.Back("/restore")
	}
	if !loss.MayRepair() { // before the password, which the page of a file that was repaired meanwhile has not asked for
		return recovery.ErrChanged
	}
	if _, err := v.ConfirmPerson(f); err != nil {
		return err
	}
	if recovery.DiskRefuses(loss.File) != "" {
		return page.AccessFault("restore.fault.no_write")
	}
	repair, err := c.Recovery.StartRepair(v.Who(), func(step recovery.Step) {
		c.Restart(page.Restart{Between: step.Do, Undo: step.Undo, Ended: step.Ended})
	})
	if err != nil {
		return err
	}
	select {
	case <-repair.Ended():
	case <-time.After(repairWait):
	case <-v.Request().Context().Done():
	}
	return v.Back("/restore")
}

// showRepairing is the page while a repair runs.
func showRepairing(v *page.Visit, repair *recovery.Repair) error {
	v.LearnUses()
	v.Response().Header().Set("Refresh", "3; url=/restore")
	view := repairingView{ID: repair.ID, Elapsed: v.Lang.Age(time.Since(repair.BeganAt).Milliseconds())}
	return v.Show(http.StatusOK, "repairing", page.Sheet{Path: "/restore", Body: view})
}

// expectRepaired is the state with the users of the repaired file in place of a backup's. If those may be lost, the visitor
// chooses a login, since the user that is left may have an unknown password.
func expectRepaired(v *page.Visit, s deskState) (deskState, error) {
	users, err := v.Confirmers()
	needsUser := access.VisitorOf(v.Context).ByCode || v.Site.Recovery.NeedsUser()
	mayHaveLostUsers := slices.Contains(s.Repair.Report.Closed, "users")
	s.Incoming = s.Repair.Glance
	s.NewUser = len(users) == 0 && (mayHaveLostUsers || (needsUser && s.Incoming.Owner == ""))
	return s, err
}

// planRepaired takes only the repair whose losses the visitor was shown.
func (c *Pages) planRepaired(v *page.Visit, s deskState, f url.Values) (step recovery.Step, err error) {
	if !s.Repair.IsReady() || s.Repair.ID != f.Get("repair") {
		return step, recovery.ErrChanged
	}
	if recovery.DiskRefuses(s.Repair.Report.File) != "" { // before wayIn replaces the cookie, or the visitor would not see this
		return step, page.AccessFault("restore.fault.no_write")
	}
	s, err = expectRepaired(v, s)
	if err != nil {
		return step, err
	}
	visitor, err := c.wayIn(v, s, f)
	return c.Recovery.UseRepair(s.Repair, visitor), err
}

// tellRepaired leads to the first page, or to the steps that follow a loss.
func tellRepaired(v *page.Visit, o *recovery.Outcome) error {
	l := v.Lang
	if fault := page.RestoreFault(o.Failure); fault != "" {
		return refuseRestore(v, fault)
	}
	if o.Failure != nil {
		return v.Tell("/restore", &page.Flash{Text: l.Say("repair.not_used"), Warn: true, Notes: translate.Lines(o.Failure, l.Code)})
	}
	kept := l.Say("repair.kept", "File", filepath.Base(o.Repaired.Replaced))
	if o.Repaired.Whole {
		return v.Tell("/", &page.Flash{Text: l.Say("repair.done_whole"), Notes: []string{kept, l.Say("repair.worn")}})
	}
	done := &page.Flash{Text: l.Say("repair.done"), Notes: []string{kept, l.Say("repair.worn")}}
	if refundsArePaused(v) {
		done.Notes = append(done.Notes, l.Say("loss.note.paused"))
	}
	return v.Tell("/attention", done)
}
