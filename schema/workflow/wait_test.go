package workflow

import "testing"

func TestCauseThatNeedsADecisionComesFirst(t *testing.T) {
	for _, pair := range [][2]WaitCause{{WaitsRefused, WaitsBlocked}, {WaitsExpression, WaitsBlocked}, {WaitsBlocked, WaitsStalled}} {
		for first := range pair {
			var p planner
			p.wait(Wait{Cause: pair[first]})
			p.wait(Wait{Cause: pair[1-first]})
			if p.plan.Wait.Cause != pair[0] {
				t.Errorf("of %v, the run waits as %s", pair, p.plan.Wait.Cause)
			}
		}
	}
}
