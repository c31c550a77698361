package upkeep

import (
	"comanda/schema/trouble"
	"comanda/store/views"
)

// Trouble is a trouble in English words, as the deprecated methods give and take it.
type Trouble struct {
	views.Condition
	// Wedged means that the trouble will not end by itself, and a restart may help.
	Wedged bool
}

// Troubles returns the faults and the warnings of TroubleList.
//
// Deprecated: use TroubleList.
func (w *Watchdog) Troubles() (wrong, warnings []Trouble) { return inWords(w.TroubleList()) }

// Troubles returns the faults and the warnings of TroubleList.
//
// Deprecated: use TroubleList.
func (r *Rail) Troubles() (wrong, warnings []Trouble) { return inWords(r.TroubleList()) }

// Troubles returns the faults and the warnings of TroubleList.
//
// Deprecated: use TroubleList.
func (b *BootReport) Troubles() (wrong, warnings []Trouble) { return inWords(b.TroubleList()) }

func inWords(troubles trouble.List) (wrong, warnings []Trouble) {
	for _, t := range troubles.AtLeast(trouble.Fault) {
		wrong = append(wrong, Trouble{conditionOf(t), t.Level == trouble.Wedged})
	}
	for _, t := range troubles.Below(trouble.Fault) {
		warnings = append(warnings, Trouble{Condition: conditionOf(t)})
	}
	return wrong, warnings
}

// Details is Troubles as sentences.
//
// Deprecated: use TroubleList.
func (w *Watchdog) Details() (wrong, warnings []string) {
	all := w.TroubleList()
	return all.AtLeast(trouble.Fault).Sentences(), all.Below(trouble.Fault).Sentences()
}

// WarnOf adds a source of warnings, which returns one detail for each cause. Call it before the watchdog is in use.
//
// Deprecated: set Others.
func (w *Watchdog) WarnOf(source func() (causes, details []string)) {
	w.warners = append(w.warners, source)
}

// quoted returns the findings of Also and WarnOf.
func (w *Watchdog) quoted() (all trouble.List) {
	if w.Also != nil {
		wrong, warnings := w.Also()
		for _, t := range wrong {
			level := trouble.Fault
			if t.Wedged {
				level = trouble.Wedged
			}
			all = append(all, trouble.Quote(level, t.Cause, t.Detail))
		}
		for _, t := range warnings {
			all = append(all, trouble.Quote(trouble.Warning, t.Cause, t.Detail))
		}
	}
	for _, warner := range w.warners {
		causes, details := warner()
		for i := range causes {
			all = append(all, trouble.Quote(trouble.Warning, causes[i], details[i]))
		}
	}
	return all
}

// listOfLoop quotes the sentences of a loop that has no list.
func listOfLoop(loop Loop) (all trouble.List) {
	if typed, has := loop.(interface{ TroubleList() trouble.List }); has {
		return typed.TroubleList()
	}
	for _, late := range loop.Late() {
		all = append(all, trouble.Quote(trouble.Wedged, "relay stalled", late))
	}
	if again := loop.Restarted(); again != "" {
		all = append(all, trouble.Quote(trouble.Warning, "relay panicked", again))
	}
	return all
}
