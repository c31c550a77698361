package console

import (
	"errors"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/internal/recovery"
	"comanda/handlers/internal/whole"
	"comanda/schema/translate"
	"comanda/store"
)

// actOnBackup is POST /restore/act. All but "discard" start the server anew.
func (c *Console) actOnBackup(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	desk, do, id := c.opt.Recovery, f.Get("do"), f.Get("id")
	begun := &flash{}
	plan := map[string]func(restoreSheet, url.Values) (recovery.Step, error){
		"restore": v.planRestore, "look": v.planLook,
		"anew":  func(s restoreSheet, f url.Values) (recovery.Step, error) { return v.planAnew(s, f, begun) },
		"leave": func(restoreSheet, url.Values) (recovery.Step, error) { return desk.Leave(), nil },
	}[do]
	switch {
	case do == "discard":
		desk.Discard(id)
		return v.back("/restore")
	case plan == nil, id == "" && (do == "restore" || do == "look"):
		return refusal{http.StatusBadRequest, "error.form", ""}
	}
	b, err := desk.Claim(id)
	if err != nil {
		return err
	}
	if id == "" {
		b = nil
	}
	s, err := v.readDesk(b)
	var step recovery.Step
	if err == nil {
		step, err = plan(s, f)
	}
	if err != nil {
		desk.Release()
		return err
	}
	r := Restart{Between: step.Do, Undo: step.Undo, Ended: step.Ended, Adopt: do == "restore"}
	switch do {
	case "restore": // it may take longer than a flash lasts, so the desk keeps its outcome
		c.opt.Restart(r)
		return v.back("/restore")
	case "anew":
		return v.restart("/", begun, r)
	case "leave":
		return v.restart("/restore", &flash{Text: v.lang.say("restore.left")}, r)
	}
	return v.restart("/", &flash{Text: v.lang.say("restore.done." + do)}, r)
}

func (v *visit) planRestore(s restoreSheet, f url.Values) (step recovery.Step, err error) {
	if !s.Opened() || s.Barred() {
		return step, recovery.ErrChanged
	}
	visitor, err := v.wayIn(s, f)
	return v.console.opt.Recovery.Restore(s.Backup, visitor), err
}

// planAnew fills in done, for the user as whom the visitor will come back.
func (v *visit) planAnew(s restoreSheet, f url.Values, done *flash) (step recovery.Step, err error) {
	switch {
	case s.Loss == nil || s.Backup != nil:
		return step, recovery.ErrChanged
	case f.Get("sure") == "":
		return step, accessFault("restore.fault.unsure")
	case recovery.DiskRefuses(s.Loss.File) != "": // before wayIn replaces the cookie, or the visitor would not see this
		return step, accessFault("restore.fault.no_write")
	}
	visitor, err := v.wayIn(s, f)
	desk := v.console.opt.Recovery
	done.Text, done.Notes, done.reader = v.lang.say("restore.done.anew"), v.notesOfGuards(desk.GuardsAnew()), visitor.Account
	return desk.BeginAnew(visitor), err
}

// planLook is refused on a box that has a shop of its own, which would take no orders meanwhile.
func (v *visit) planLook(s restoreSheet, _ url.Values) (step recovery.Step, err error) {
	if !s.Opened() || s.HasShop() {
		return step, recovery.ErrChanged
	}
	var users []store.Account
	if err := v.view(func(tx *store.Tx) (err error) { users, err = tx.Accounts(); return err }); err != nil {
		return step, err
	}
	visitor := store.NewSession{Who: v.who()}
	for _, u := range users {
		if u.Name == access.VisitorOf(v.Context).Account {
			visitor = access.CarryOver(v.Context, u)
		}
	}
	return v.console.opt.Recovery.Look(s.Backup, users, visitor), nil
}

// wayIn asks for the password, and returns the visitor's login for the file that will take this one's place. That is their own
// user, or a new one, or for a visitor with the code the backup's owner. At the machine itself there may be none.
func (v *visit) wayIn(s restoreSheet, f url.Values) (visitor store.NewSession, err error) {
	name, err := v.confirmPerson(f)
	var user store.Account
	switch {
	case err != nil:
	case name != "":
		err = v.view(func(tx *store.Tx) (err error) { user, _, err = tx.Account(name); return err })
	case s.NewUser:
		var change accountChange
		f = url.Values{"do": {"add"}, "role": {store.RoleOperate}, "name": f["name"], "password": f["password"], "again": f["again"]}
		change, err = v.console.readAccountChange(v, f)
		user = store.Account{Name: change.name, Password: change.password}
	case access.VisitorOf(v.Context).ByCode:
		user = store.Account{Name: s.Backup.Owner, Password: s.Backup.OwnersPassword}
	}
	if err != nil || user.Name == "" {
		return store.NewSession{Who: v.who()}, err
	}
	return access.CarryOver(v.Context, user), nil
}

// tellOutcome leads on to the refunds that wait, or back to the backup.
func (v *visit) tellOutcome(o *recovery.Outcome) error {
	l := v.lang
	if held, is := errors.AsType[*store.InUseError](o.Failure); is {
		return v.tell("/restore", &flash{Text: l.inUse(held), Warn: true})
	}
	if fault := restoreFault(o.Failure); fault != "" {
		return v.refuseRestore(fault)
	} else if o.Failure != nil {
		return v.tell("/restore", &flash{Text: l.say("restore.failed"), Warn: true, Notes: translate.Lines(o.Failure, l.code)})
	}
	settingsAside := o.Without != "" && o.Settings != ""
	done := &flash{Text: l.say("restore.done", "N", o.Orders), Warn: settingsAside && o.Without != whole.Later}
	note := func(when bool, id string, pairs ...any) {
		if when {
			done.Notes = append(done.Notes, l.say(id, pairs...))
		}
	}
	you := access.VisitorOf(v.Context).Account
	note(you != "", "restore.note.you", "Name", you)
	someRevived := len(o.Access.Users)+len(o.Access.Tokens) > 0 // the page Attention lists them
	note(o.Access.Changes > 0 && !someRevived, "restore.note.access_kept")
	note(o.Access.NewerKey, "restore.note.key_kept")
	note(v.refundsArePaused(), "loss.note.paused")
	note(o.Replaced != "", "restore.note.replaced", "File", filepath.Base(o.Replaced))
	note(o.Forgotten > 0, "restore.note.forgotten", "N", o.Forgotten)
	note(len(o.Closed) > 0, "restore.note.closed", "N", len(o.Closed), "Sums", l.sums(o.Closed))
	note(o.Unread != "" && !o.OnlyTill, "restore.note.unread")
	note(settingsAside, "restore.note.without."+o.Without, "File", o.Settings)
	done.Notes = append(done.Notes, o.Problems...)
	note(len(o.LeftOut) > 0, "restore.note.left_out", "Names", strings.Join(o.LeftOut, ", "))
	note(len(o.Senders) > 0, "restore.note.senders", "Names", strings.Join(o.Senders, ", "))
	return v.tell("/attention", done)
}

// refundsArePaused is false if the file can't be read, which the next page tells.
func (v *visit) refundsArePaused() bool {
	var targets []store.Target
	_ = v.view(func(tx *store.Tx) (err error) { targets, err = tx.Targets(); return err })
	return slices.ContainsFunc(targets, func(t store.Target) bool {
		return t.Name == store.LedgerRefund && t.Paused != nil && *t.Paused == "operator"
	})
}

// inUse names the program that holds the file, as far as the system tells it.
func (l *language) inUse(held *store.InUseError) string {
	switch {
	case held.Program != "":
		return l.say("restore.in_use.program", "Program", visible(held.Program), "Process", strconv.Itoa(held.PID))
	case held.PID != 0:
		return l.say("restore.in_use.process", "Process", strconv.Itoa(held.PID))
	}
	return l.say("restore.in_use.unknown")
}
