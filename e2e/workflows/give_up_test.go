package workflows

import (
	"testing"
	"time"

	relaynode "comanda/relay/node"
	"comanda/schema/workflow"
)

func withFallback(givesUp bool) setup {
	return setup{others: atLeastOnce, steps: []workflow.Step{
		{Name: "sms", Effect: "charge", Optional: true, GiveUp: givesUp},
		{Name: "mail", Effect: "ship", After: []string{"sms"}, When: ".errors.sms", Payload: ".errors.sms"},
	}}
}

func TestStepGivesUp(t *testing.T) {
	t.Parallel()
	for want, replies := range map[string][]reply{
		`{"cause":"gave_up","message":"oops","status":500}`:      {fails, fails, fails},
		`{"cause":"gave_up","message":"declined","status":422}`:  {fails, refuses},
		`{"cause":"rejected","message":"declined","status":422}`: {refuses},
	} {
		sc := newScene(t, withFallback(true))
		sc.will("charge", replies...)
		sc.begin()
		sc.Advance(time.Hour)
		sc.ends("completed", "ship")
		sc.sent("ship", want)
	}
}

func TestOnlyAStepWithTheKeyGivesUp(t *testing.T) {
	t.Parallel()
	sc := newScene(t, withFallback(false))
	sc.will("charge", fails, fails, fails)
	sc.begin()
	sc.Advance(time.Hour)
	sc.waits("running", workflow.WaitsInDoubt, "sms")
}

func TestGiveUpNeedsAnAtLeastOnceEffect(t *testing.T) {
	notify := workflow.Definition{Name: "notify", Steps: withFallback(true).steps}
	problems := relaynode.Definitions{Ordered: map[string]bool{"charge": false, "ship": false}, Workflows: []workflow.Definition{notify}}.Check()
	if len(problems) != 1 || problems[0].Key != "give-up" {
		t.Errorf("the problems are %+v", problems)
	}
}
