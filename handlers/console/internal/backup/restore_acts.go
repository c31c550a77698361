package backup

import (
	"errors"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/recovery"
	"comanda/handlers/ops/whole"
	"comanda/schema/translate"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

// actOnBackup is POST /restore/act. All but "discard", "repair" and the search of a drive start the server anew.
func (c *Pages) actOnBackup(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if f.Has("drive") {
		return c.searchDrive(v, f.Get("drive"))
	}
	desk, do, id := c.Recovery, f.Get("do"), f.Get("id")
	begun := &page.Flash{}
	plan := map[string]func(deskState, url.Values) (recovery.Step, error){
		"restore":  func(s deskState, f url.Values) (recovery.Step, error) { return c.planRestore(v, s, f) },
		"look":     func(s deskState, f url.Values) (recovery.Step, error) { return planLook(v, s, f) },
		"anew":     func(s deskState, f url.Values) (recovery.Step, error) { return c.planAnew(v, s, f, begun) },
		"repaired": func(s deskState, f url.Values) (recovery.Step, error) { return c.planRepaired(v, s, f) },
		"accept":   func(_ deskState, f url.Values) (recovery.Step, error) { return c.planAccept(v, f) },
		"leave":    func(deskState, url.Values) (recovery.Step, error) { return desk.Leave(), nil },
	}[do]
	switch {
	case do == "repair":
		return c.startRepair(v, f)
	case do == "discard" && f.Has("repair"):
		desk.DiscardRepair(f.Get("repair"))
		return v.Back("/restore")
	case do == "discard":
		desk.Discard(id)
		return v.Back("/restore")
	case plan == nil, id == "" && (do == "restore" || do == "look"):
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	b, err := desk.Claim(id)
	if err != nil {
		return err
	}
	if id == "" {
		b = nil
	}
	s, err := readDesk(v, b)
	var step recovery.Step
	if err == nil {
		step, err = plan(s, f)
	}
	if err != nil {
		desk.Release()
		return err
	}
	r := page.Restart{Between: step.Do, Undo: step.Undo, Ended: step.Ended, Adopt: do == "restore"}
	switch do {
	case "restore", "accept", "repaired": // it may take longer than a flash lasts, so the desk keeps its outcome
		c.Restart(r)
		return v.Back("/restore")
	case "anew":
		return v.Restart("/", begun, r)
	case "leave":
		return v.Restart("/restore", &page.Flash{Text: v.Lang.Say("restore.left")}, r)
	}
	return v.Restart("/", &page.Flash{Text: v.Lang.Say("restore.done." + do)}, r)
}

func (c *Pages) planRestore(v *page.Visit, s deskState, f url.Values) (step recovery.Step, err error) {
	if !s.Opened() || s.Barred() {
		return step, recovery.ErrChanged
	}
	visitor, err := c.wayIn(v, s, f)
	return v.Site.Recovery.Restore(s.Backup, visitor), err
}

// planAnew fills in done, for the user as whom the visitor will come back.
func (c *Pages) planAnew(v *page.Visit, s deskState, f url.Values, done *page.Flash) (step recovery.Step, err error) {
	switch {
	case s.Loss == nil || s.Backup != nil:
		return step, recovery.ErrChanged
	case f.Get("sure") == "":
		return step, page.AccessFault("restore.fault.unsure")
	case recovery.DiskRefuses(s.Loss.File) != "": // before wayIn replaces the cookie, or the visitor would not see this
		return step, page.AccessFault("restore.fault.no_write")
	}
	visitor, err := c.wayIn(v, s, f)
	desk := v.Site.Recovery
	done.Text, done.Notes, done.Reader = v.Lang.Say("restore.done.anew"), notesOfGuards(v, desk.GuardsAnew()), visitor.Account
	return desk.BeginAnew(visitor), err
}

// planLook is refused on a box that has a shop of its own, which would take no orders meanwhile.
func planLook(v *page.Visit, s deskState, _ url.Values) (step recovery.Step, err error) {
	if !s.Opened() || s.HasShop() {
		return step, recovery.ErrChanged
	}
	var users []login.Account
	if err := v.View(func(tx *outbox.Tx) (err error) { users, err = login.In(tx).Accounts(); return err }); err != nil {
		return step, err
	}
	visitor := login.NewSession{Who: v.Who()}
	for _, u := range users {
		if u.Name == access.VisitorOf(v.Context).Account {
			visitor = access.CarryOver(v.Context, u)
		}
	}
	return v.Site.Recovery.Look(s.Backup, users, v.Site.Gate.LoginRequired(), visitor), nil
}

// wayIn asks for the password, and returns the visitor's login for the file that will take this one's place. That is their own
// user, or a new one, or for a visitor with the code that file's owner. At the machine itself there may be none.
func (c *Pages) wayIn(v *page.Visit, s deskState, f url.Values) (visitor login.NewSession, err error) {
	name, err := v.ConfirmPerson(f)
	var user login.Account
	switch {
	case err != nil:
	case name != "":
		err = v.View(func(tx *outbox.Tx) (err error) { user, _, err = login.In(tx).Account(name); return err })
	case s.NewUser:
		var change settings.AccountChange
		f = url.Values{"do": {"add"}, "role": {login.RoleOperate}, "name": f["name"], "password": f["password"], "again": f["again"]}
		change, err = c.ReadAccountChange(v, f)
		user = login.Account{Name: change.Name, Password: change.Password}
	case access.VisitorOf(v.Context).ByCode:
		user = login.Account{Name: s.Incoming.Owner, Password: s.Incoming.OwnersPassword}
	}
	if err != nil || user.Name == "" {
		return login.NewSession{Who: v.Who()}, err
	}
	return access.CarryOver(v.Context, user), nil
}

// tellOutcome leads on to the refunds that wait, or back to the backup.
func tellOutcome(v *page.Visit, o *recovery.Outcome) error {
	v.LearnUses()
	switch o.Way {
	case recovery.ByAccepting:
		return tellAccepted(v, o)
	case recovery.ByRepair:
		return tellRepaired(v, o)
	}
	l := v.Lang
	if held, is := errors.AsType[*db.InUseError](o.Failure); is {
		return v.Tell("/restore", &page.Flash{Text: inUse(l, held), Warn: true})
	}
	if fault := page.RestoreFault(o.Failure); fault != "" {
		return refuseRestore(v, fault)
	} else if o.Failure != nil {
		return v.Tell("/restore", &page.Flash{Text: l.Say("restore.failed"), Warn: true, Notes: translate.Lines(o.Failure, l.Code)})
	}
	settingsAside := o.Without != "" && o.Settings != ""
	done := &page.Flash{Text: l.Say("restore.done", "N", o.Orders), Warn: settingsAside && o.Without != whole.Later}
	note := func(when bool, id string, pairs ...any) {
		if when {
			done.Notes = append(done.Notes, l.Say(id, pairs...))
		}
	}
	you := access.VisitorOf(v.Context).Account
	note(you != "", "restore.note.you", "Name", you)
	someRevived := len(o.Access.Users)+len(o.Access.Tokens) > 0 // the page Attention lists them
	note(o.Access.Changes > 0 && !someRevived, "restore.note.access_kept")
	note(o.Access.NewerKey, "restore.note.key_kept")
	note(refundsArePaused(v), "loss.note.paused")
	note(o.Replaced != "", "restore.note.replaced", "File", filepath.Base(o.Replaced))
	note(o.Interim && !v.Uses.NoShop(), "interim.note")
	note(o.Forgotten > 0 && !o.Interim, "restore.note.forgotten", "N", o.Forgotten)
	note(len(o.Closed) > 0, "restore.note.closed", "N", len(o.Closed), "Sums", l.Sums(o.Closed))
	note(o.Unread != "" && !o.OnlyTill, "restore.note.unread")
	note(len(o.Differences) > 0, "restore.note.differences", "Counts", l.Locale().CountDifferences(o.Differences))
	if uncompared := l.Locale().Uncompared(o.Compared); uncompared != "" {
		done.Notes = append(done.Notes, page.AsSentence(uncompared))
	}
	note(settingsAside, "restore.note.without."+o.Without, "File", o.Settings)
	done.Notes = append(done.Notes, o.Problems...)
	note(len(o.LeftOut) > 0, "restore.note.left_out", "Names", strings.Join(o.LeftOut, ", "))
	note(len(o.Senders) > 0, "restore.note.senders", "Names", strings.Join(o.Senders, ", "))
	return v.Tell("/attention", done)
}

// refundsArePaused is false if the file can't be read, which the next page tells.
func refundsArePaused(v *page.Visit) bool {
	var targets []outbox.Target
	_ = v.View(func(tx *outbox.Tx) (err error) { targets, err = tx.Targets(); return err })
	return slices.ContainsFunc(targets, func(t outbox.Target) bool {
		return t.Name == outbox.LedgerRefund && t.Paused != nil && *t.Paused == "operator"
	})
}

// inUse names the program that holds the file, as far as the system tells it.
func inUse(l *page.Language, held *db.InUseError) string {
	switch {
	case held.Program != "":
		return l.Say("restore.in_use.program", "Program", page.Visible(held.Program), "Process", strconv.Itoa(held.PID))
	case held.PID != 0:
		return l.Say("restore.in_use.process", "Process", strconv.Itoa(held.PID))
	}
	return l.Say("restore.in_use.unknown")
}
