package settings

import (
	"testing"

	"comanda/store/outbox"
)

func TestSettingIsNamedWhereItIsWritten(t *testing.T) {
	for _, c := range []struct {
		target           TargetConfig
		alone, withValue string
	}{
		{TargetConfig{Name: "refund"}, "--refund-rate", "--refund-rate 5/s"},
		{TargetConfig{Name: "refund.stripe"}, "rate in the [[refund]] of stripe", `[[refund]] (stripe) rate = "5/s"`},
		{TargetConfig{Name: "mail", Effect: true}, "rate in [effect.mail]", `[effect.mail] rate = "5/s"`},
		{TargetConfig{Name: outbox.Centre, Effect: true}, "rate in [centre]", `[centre] rate = "5/s"`},
	} {
		if got := c.target.Setting("rate"); got != c.alone {
			t.Errorf("got %s, want %s", got, c.alone)
		}
		if got := c.target.SettingWith("rate", "5/s"); got != c.withValue {
			t.Errorf("got %s, want %s", got, c.withValue)
		}
	}
}
