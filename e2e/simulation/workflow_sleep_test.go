//go:build integration

package simulation

import "time"

const onboardingDelay = 8 * time.Minute

// restoreSleepingRuns counts the reviews that a restore causes for a run whose delay outlasts it. Each is needless, unless a
// service honours no keys.
func (w *walk) restoreSleepingRuns() bool {
	onboarding := w.flows.flows[4]
	r := w.startRunOf(onboarding)
	w.pass(time.Second)
	w.restoreRuns()
	restoredAt := time.Now()
	hasSlept := restoredAt.Sub(r.startedAt) < onboardingDelay
	w.pass(onboardingDelay + time.Minute)

	hasCrashed := len(w.lapses) > 0 && w.lapses[len(w.lapses)-1].After(restoredAt)
	withoutKeys := those(w.flows.services, func(s *stepService) bool { return r.calls[callRef{Step: s.name}] != nil && !s.honoursKeys })
	if !hasSlept || hasCrashed || len(withoutKeys) > 0 {
		return true
	}
	w.counts.add("a run sleeps through a restore")
	for _, l := range those(w.listRuns(), func(l listedRun) bool { return l.Key == r.key && l.WaitsFor == "in_doubt" }) {
		if r.calls[callRef{Step: l.WaitsStep}].requests == 0 {
			w.counts.add("a needless review after a restore")
			w.faultOfRun(r, needlessQuestion, "%s is in doubt, although no database can have sent it", l.WaitsStep)
		}
	}
	return true
}
