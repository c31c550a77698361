package acts

import (
	"fmt"

	"comanda/store/outbox"
)

// AtLeastOnceAdvice names the setting with which a ticket would not wait for a person. It is "" where that would not help.
func AtLeastOnceAdvice(tx *outbox.Tx, t outbox.Ticket) (string, error) {
	if t.Status != outbox.StatusReview {
		return "", nil
	}
	target, err := tx.Target(t.EffectType)
	if err != nil {
		return "", err
	}
	if !target.AtLeastOnceWouldSend(t.Cause) {
		return "", nil
	}
	change := fmt.Sprintf(`add delivery = "at-least-once" to the effect %s in the settings`, target.Name)
	if target.Address == outbox.InCode {
		change = `give its function EffectOptions.AtLeastOnce, which is Go for delivery = "at-least-once"`
	}
	return "if a repeat does no harm, " + change + ": such tickets are then sent again without a person, this one too", nil
}
