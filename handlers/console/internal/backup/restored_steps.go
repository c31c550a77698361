package backup

import (
	"errors"
	"net/http"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/recovery"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/repair"
	"comanda/store/restore"
)

// RestoredStep is one thing to do after a restore, in a shop that has a till.
type RestoredStep struct {
	Name  string
	Links []stepLink
	Done  bool
}

// stepLink leads to a page on which a step is done. Title is the id of a message.
type stepLink struct{ Path, Title string }

// OldOrders is the step that the button of the waiting refunds ends.
const OldOrders = "orders"

// restoredSteps come out right only in this order. A sale or a payment that is entered again raises the cash that its drawer
// expects and lowers the stock, though the cash and the goods have moved long ago. So does an old order to the stock. A
// count puts either right, and so comes after them.
var restoredSteps = []RestoredStep{
	{Name: "lists", Links: []stepLink{{"/customers", "nav.customers"}, {"/articles", "nav.articles"}}},
	{Name: "sales", Links: []stepLink{{"/till", "till.title"}}},
	{Name: "payments", Links: []stepLink{{"/till/drawer", "till_drawer.title"}, {"/customers", "nav.customers"}, {"/till/return", "till_return.title"}}},
	{Name: "drawer", Links: []stepLink{{"/till/drawer", "till_drawer.title"}}},
	{Name: OldOrders},
	{Name: "shelves", Links: []stepLink{{"/articles/stock?kind=counted", "stock.title.counted"}}},
}

// Checklist is what a shop has to do after its latest restore.
type Checklist struct {
	Steps          []RestoredStep // none without a till, or when all is done
	AwaitsOrders   bool           // senders have to repeat their old orders, and a person has to say when they are in
	AccessOfBackup bool
	HasInterim     bool // InterimPath has a list

	Repair      *repair.Report // nil unless a repair has begun the epoch, and its note can be read
	EntersAgain bool           // whole acts are lost, so Steps are those of a restore
}

// ReadChecklist reads the steps that are done and left since the restore that began an epoch of the database at path.
func ReadChecklist(tx *outbox.Tx, path string, epoch outbox.Epoch) (list Checklist, err error) {
	progress, err := restore.In(tx).RestoreProgress(epoch)
	if err != nil {
		return list, err
	}
	list.AccessOfBackup, list.AwaitsOrders = progress.AccessOfBackup, epoch.Open()
	list.Repair = recovery.RepairOf(path, epoch)
	// An earlier epoch of the same gap may be a restore whose steps were not done.
	list.EntersAgain = list.Repair == nil || list.Repair.NewestLost || progress.SharesGap
	steps := restoredSteps
	if !list.EntersAgain {
		steps = stepsAfterRepair(*list.Repair)
	}
	kept, err := keptFiles(tx)
	if err != nil {
		return list, err
	}
	list.HasInterim = len(kept) > 0
	if !epoch.Open() && !progress.Begun { // it was ended at a terminal
		return list, nil
	}
	var usesTill, onlyTill bool
	if err := tx.Together(db.Into(&usesTill, journal.In(tx).UsesTill), db.Into(&onlyTill, backup.In(tx).OnlyTill)); err != nil {
		return list, err
	}
	if !usesTill {
		return list, nil
	}
	for _, step := range steps {
		step.Done = slices.Contains(progress.Done, step.Name)
		if step.Name == OldOrders {
			if onlyTill {
				continue
			}
			step.Done = !epoch.Open()
		}
		list.Steps = append(list.Steps, step)
	}
	if list.Left() == 0 { // if the epoch is still open, its button must be there
		list.Steps = nil
	} else if onlyTill {
		list.AwaitsOrders = false
	}
	return list, nil
}

// Left counts the steps that are not done.
func (l Checklist) Left() (n int) {
	for _, step := range l.Steps {
		if !step.Done {
			n++
		}
	}
	return n
}

// tickStep is POST /restore/step.
func (c *Pages) tickStep(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	name, done := f.Get("done"), true
	if name == "" {
		name, done = f.Get("open"), false
	}
	if !isTickable(name) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	var finished bool
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		finished, err = tick(tx, c.DB.Path(), f.Get("gap"), name, done, v.Who())
		return err
	})
	switch {
	case errors.Is(err, db.ErrRefused):
		return page.Refusal{Status: http.StatusConflict, Word: "restored.early"}
	case errors.Is(err, errOtherGap):
		return v.Tell("/attention", &page.Flash{Text: v.Lang.Say("restored.steps_stale"), Warn: true})
	case err != nil:
		return err
	case finished:
		return v.Done("/attention", v.Lang.Say("restored.steps_done"))
	}
	return v.Back("/attention#step-" + name)
}

// tick marks a step. A counter is shown no button for old orders, so its last step ends the epoch. That releases no refund.
func tick(tx *outbox.Tx, path, gap, name string, done bool, who string) (finished bool, err error) {
	epoch, err := tx.Epoch()
	if err != nil {
		return false, err
	}
	if gap != GapName(epoch) {
		return false, errOtherGap
	}
	list, err := ReadChecklist(tx, path, epoch)
	if err != nil {
		return false, err
	}
	changes := func(s RestoredStep) bool { return s.Name == name && s.Done != done }
	if !slices.ContainsFunc(list.Steps, changes) { // another tab was quicker
		return false, nil
	}
	if err := restore.In(tx).TickRestoreStep(name, done, who); err != nil {
		return false, err
	}
	if !done || list.Left() > 1 {
		return false, nil
	}
	_, err = restore.In(tx).CatchUpOnly(who, nil)
	return true, err
}
