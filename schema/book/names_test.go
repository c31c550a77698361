package book

import "testing"

func TestTwoIDsUnderOneKeyAreTwoRefunds(t *testing.T) {
	underKey := func(state Progress) step {
		return changed(outside("re_1", "300", state), func(m *Movement) { m.Key = "kA" })
	}
	promise := part("A", "300")
	for _, c := range []struct {
		name      string
		steps     []step
		refunds   int
		givenBack string
	}{
		{"a failure that a restore has entered", []step{underKey(Failed), promise, answer("A", "re_2", Done)}, 2, "300"},
		{"a failure between two sends", []step{promise, send("A"), underKey(Failed), answer("A", "re_2", Done)}, 2, "300"},
		{"a failure that is reported late", []step{promise, send("A"), answer("A", "re_2", Done), underKey(Failed)}, 2, "300"},
		{"the gateway has forgotten the key", []step{underKey(Done), promise, answer("A", "re_2", Done)}, 2, "600"},
		{"the gateway remembers the key", []step{underKey(Done), promise, answer("A", "re_1", Done)}, 1, "300"},
		{"the answer has the shop's id", []step{underKey(Done), promise, answer("A", "51", Done)}, 1, "300"},
		{"the answer has no id", []step{underKey(Done), promise, answer("A", "", Done)}, 1, "300"},
	} {
		got := play(c.steps...)
		if len(got.Refunds) != c.refunds || got.GivenBack.Cmp(amount(c.givenBack)) != 0 {
			t.Errorf("%s: %d refunds have given back %s; want %d and %s", c.name, len(got.Refunds), got.GivenBack, c.refunds, c.givenBack)
		}
	}
}
