package page

import (
	"context"

	"comanda/schema/translate"
)

// Restart is a change that takes effect by starting the server anew, within the same process.
type Restart struct {
	Between func(context.Context) error // runs while the database is closed; may be nil
	Undo    func(context.Context) error // puts the old state back if Between or the start fails; may be nil
	Adopt   bool                        // the start adopts the file, as with --adopt
	Ended   func(failure error)         // is told before any further request is answered
}

// Memory is what a console hands on to that of the next start. The zero value is empty.
type Memory struct{ flashes flashes }

// Restart starts the server anew and redirects to a page, which waits for that. The page shows done, or why the old
// state goes on.
func (v *Visit) Restart(path string, done *Flash, r Restart) error {
	kept, failed := &v.Site.Memory.flashes, v.Lang.Say("restart.failed")
	ended := r.Ended
	r.Ended = func(failure error) {
		if ended != nil {
			ended(failure)
		}
		if failure == nil {
			return
		}
		kept.mu.Lock()
		defer kept.mu.Unlock()
		done.Text, done.Warn, done.Notes = failed, true, translate.Lines(failure, v.Lang.Code)
		if fault := RestoreFault(failure); fault != "" {
			done.Text, done.Notes = v.Lang.Say(string(fault)), nil
		}
	}
	v.Site.Restart(r)
	return v.Tell(path, done)
}
