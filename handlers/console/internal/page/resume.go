package page

import (
	"comanda/handlers/acts"
	"comanda/store/outbox"
)

// ResumeLabel words the button that ends the wait of a target which is not up. It returns resume only for an operator's pause, since
// comanda ends every other wait by itself.
func (l *Language) ResumeLabel(t acts.Target, resume string) string {
	switch {
	case t.Cautious():
		return l.Say("target.try_next")
	case t.State == outbox.TargetPaused && !t.IsPausedByAnswer():
		return resume
	}
	return l.Say("target.try_now")
}
