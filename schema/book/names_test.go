package book

import "testing"

// A restore has entered a refund under the key that our ticket then sends again.
func TestEarlierRefundUnderOurKeyIsNotTheOneThatWeSent(t *testing.T) {
	for _, c := range []struct {
		name, answeredID string
		earlier          Progress
		refunds          int
		givenBack        string
	}{
		{"it had failed", "re_2", Failed, 2, "300"},
		{"the gateway has forgotten the key", "re_2", Done, 2, "600"},
		{"the gateway remembers the key", "re_1", Done, 1, "300"},
		{"the answer has the shop's id", "51", Done, 1, "300"},
	} {
		entered := changed(outside("re_1", "300", c.earlier), func(m *Movement) { m.Key = "kA" })
		got := play(entered, part("A", "300"), answer("A", c.answeredID, Done))
		if len(got.Refunds) != c.refunds || got.GivenBack.Cmp(amount(c.givenBack)) != 0 {
			t.Errorf("%s: %d refunds have given back %s; want %d and %s", c.name, len(got.Refunds), got.GivenBack, c.refunds, c.givenBack)
		}
	}
}
