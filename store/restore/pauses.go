package restore

import (
	"cmp"

	"comanda/store/outbox"
)

// A restore adds the replaced file's pauses to the backup's, and lifts none. A pause by a target's response is not carried
// over, since the next response brings it back.

// pauses are those of operators.
type pauses struct {
	ofRelay bool
	targets []pausedTarget // effects and workflows too
}

type pausedTarget struct{ name, why string }

const (
	sqlReplacedRelayPause = `SELECT paused <> 0 FROM relay_state`
	sqlReplacedPauses     = `SELECT name, paused_why FROM targets WHERE paused = 'operator' ORDER BY name`
)

func (c *comparison) readPauses() error {
	relayErr := c.replaced.each(sqlReplacedRelayPause, nil, func(scan func(...any) error) error { return scan(&c.pauses.ofRelay) })
	targetsErr := c.replaced.each(sqlReplacedPauses, nil, func(scan func(...any) error) error {
		var t pausedTarget
		if err := scan(&t.name, &t.why); err != nil {
			return err
		}
		c.pauses.targets = append(c.pauses.targets, t)
		return nil
	})
	return cmp.Or(relayErr, targetsErr)
}

func (p pauses) apply(tx *outbox.Tx) error {
	for _, t := range p.targets {
		if err := tx.PauseTarget(t.name, outbox.RestoreWho, t.why); err != nil {
			return err
		}
	}
	if !p.ofRelay {
		return nil
	}
	return tx.Pause(true, outbox.RestoreWho)
}
