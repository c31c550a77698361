package recovery

import (
	"slices"

	"comanda/store/outbox"
)

// IsPausedByGuards reports whether comanda itself has paused a target, when it gave a database the guards of a lost one.
func IsPausedByGuards(tx *outbox.Tx, target outbox.Target) (bool, error) {
	if target.PausedAt == nil {
		return false, nil
	}
	lines, err := tx.ActsOf(target.Name, "") // the line of a pause has no code, but it has the pause's time
	isThatPause := func(line outbox.OperatorAction) bool { return line.Who == byGuards && line.At == *target.PausedAt }
	return slices.ContainsFunc(lines, isThatPause), err
}
