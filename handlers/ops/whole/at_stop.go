package whole

import (
	"context"
	"errors"
	"time"

	"comanda/schema/translate"
)

// StopOutcome says how the backup of an orderly stop has ended.
type StopOutcome string

// The outcomes. The zero value says that the stop had nothing to save, or nowhere to save it.
const (
	StopSaved      StopOutcome = "saved"
	StopFailed     StopOutcome = "failed"
	StopUnfinished StopOutcome = "unfinished" // the time ran out, or the process was ended
)

// Stop is the backup of the latest orderly stop.
type Stop struct {
	At      time.Time   `json:"at"`
	Outcome StopOutcome `json:"outcome"`
	Detail  string      `json:"detail"` // the backup's path, or the failure in English
}

// LeftUnsaved reports whether the stick lacked changes while comanda was off.
func (s Stop) LeftUnsaved() bool { return s.Outcome == StopFailed || s.Outcome == StopUnfinished }

// LastStop is remembered across a restart.
func (k *Keeper) LastStop() Stop { return k.note.Load().Stop }

// SaveAtStop writes a backup to the stick if that lacks a change, however recent its last one is. It follows the last commit
// and the end of Run, or comes before a suspend. It blocks on a stick that hangs, so the caller bounds its own wait too.
func (k *Keeper) SaveAtStop(ctx context.Context) Stop {
	k.readNote()
	s, err := k.standing(ctx)
	if err != nil {
		return k.noteStop(ctx, StopFailed, translate.Text(err))
	}
	if s.Stick.Detail == "" {
		return k.noteStop(ctx, "", "")
	}
	if s.stickHasShop() && !k.lacksChange(ctx, s) {
		return k.noteStop(ctx, "", "")
	}
	unfinished := k.noteStop(ctx, StopUnfinished, "") // first, since the process may be killed at any moment
	k.writing.Lock()                                  // the stop has cancelled any other backup, which may still hang
	defer k.writing.Unlock()
	s, err = k.standing(ctx) // that one may have ended after all
	var path string
	if err == nil {
		if s.stickHasShop() && !k.lacksChange(ctx, s) {
			return k.noteStop(ctx, "", "")
		}
		path, err = k.writeToChosen(ctx, s, scheduled)
	}
	if path != "" {
		return k.noteStop(ctx, StopSaved, path)
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return unfinished
	}
	return k.noteStop(ctx, StopFailed, translate.Text(err))
}

func (k *Keeper) noteStop(ctx context.Context, outcome StopOutcome, detail string) (stop Stop) {
	if outcome != "" {
		stop = Stop{At: k.db.Now().UTC(), Outcome: outcome, Detail: detail}
	}
	k.changeNote(ctx, func(note *stickNote) { note.Stop = stop })
	return stop
}
