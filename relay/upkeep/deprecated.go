package upkeep

import (
	"comanda/schema/health"
	"comanda/store/views"
)

// Trouble is a trouble in English words, as the deprecated methods give and take it.
type Trouble struct {
	views.Condition
	// Wedged means that the trouble will not end by itself, and a restart may help.
	Wedged bool
}

// Troubles returns the faults and the warnings of Problems.
//
// Deprecated: use Problems.
func (w *Watchdog) Troubles() (wrong, warnings []Trouble) { return inWords(w.Problems()) }

// Troubles returns the faults and the warnings of Problems.
//
// Deprecated: use Problems.
func (b *BootReport) Troubles() (wrong, warnings []Trouble) { return inWords(b.Problems()) }

func inWords(troubles health.List) (wrong, warnings []Trouble) {
	for _, t := range troubles.AtLeast(health.Fault) {
		wrong = append(wrong, Trouble{conditionOf(t), t.Level == health.Wedged})
	}
	for _, t := range troubles.Below(health.Fault) {
		warnings = append(warnings, Trouble{Condition: conditionOf(t)})
	}
	return wrong, warnings
}

// quoted returns the findings of Also and WarnOf.
func (w *Watchdog) quoted() (all health.List) {
	if w.Also != nil {
		wrong, warnings := w.Also()
		for _, t := range wrong {
			level := health.Fault
			if t.Wedged {
				level = health.Wedged
			}
			all = append(all, health.Quote(level, t.Cause, t.Detail))
		}
		for _, t := range warnings {
			all = append(all, health.Quote(health.Warning, t.Cause, t.Detail))
		}
	}
	for _, warner := range w.warners {
		causes, details := warner()
		for i := range causes {
			all = append(all, health.Quote(health.Warning, causes[i], details[i]))
		}
	}
	return all
}

// listOfLoop quotes the sentences of a loop that has no list.
func listOfLoop(loop Loop) (all health.List) {
	if typed, has := loop.(interface{ Problems() health.List }); has {
		return typed.Problems()
	}
	for _, late := range loop.Late() {
		all = append(all, health.Quote(health.Wedged, "relay stalled", late))
	}
	if again := loop.Restarted(); again != "" {
		all = append(all, health.Quote(health.Warning, "relay panicked", again))
	}
	return all
}
