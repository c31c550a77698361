package home

import (
	"slices"

	backuppages "comanda/handlers/console/internal/backup"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/schema/health"
	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/restore"
)

// afterRestore is the part of the first page that a restore adds.
type afterRestore struct {
	epoch   outbox.Epoch
	waiting backup.GapRefunds
	list    backuppages.Checklist
	Missing []settings.MissingTarget
}

func (a *afterRestore) read(tx *outbox.Tx, c *Pages) (err error) {
	if a.epoch, err = tx.Epoch(); err != nil || a.epoch.Number == 0 {
		return err
	}
	if a.waiting, err = restore.In(tx).AwaitingCatchUp(); err != nil {
		return err
	}
	a.list, err = backuppages.ReadChecklist(tx, c.DB.Path(), a.epoch)
	if err != nil {
		return err
	}
	a.Missing, err = c.SettingsPages.ReadMissing(tx)
	return err
}

// unfinished reports whether the latest restore still needs a person.
func (a *afterRestore) unfinished() bool {
	return a.epoch.Open() || len(a.waiting) > 0 || a.list.Left() > 0
}

// nextStep is the first page's sentence about an unfinished restore.
func (a *afterRestore) nextStep(l *page.Language) string {
	switch {
	case a.epoch.Promoted && a.list.Left() > 0:
		return l.Say("restored.say_steps_promoted", "N", a.list.Left())
	case a.epoch.Promoted && a.epoch.Open():
		return l.Say("restored.say_promoted")
	case a.epoch.Promoted:
		return l.Say("restored.say_left_promoted")
	case a.epoch.FollowsDamage() && a.list.Left() > 0:
		return l.Say("restored.say_steps_damage", "N", a.list.Left())
	case a.epoch.FollowsDamage():
		return l.Say("restored.say_damage")
	case a.list.Left() > 0:
		return l.Say("restored.say_steps", "N", a.list.Left())
	case a.epoch.Open():
		return l.Say("restored.say")
	}
	return l.Say("restored.say_left")
}

// untold leaves out of the server's troubles each target that the page asks for by a form. While the file is held it leaves
// out every warning, since nothing can be mended yet.
func (a *afterRestore) untold(ofServer health.List, held bool) health.List {
	if held {
		return ofServer.AtLeast(health.Fault)
	}
	return slices.DeleteFunc(slices.Clone(ofServer), func(t health.Problem) bool {
		isMissing := slices.ContainsFunc(a.Missing, func(m settings.MissingTarget) bool { return m.Name == t.Subject })
		return t.Code == health.TargetUnaddressed && isMissing
	})
}
