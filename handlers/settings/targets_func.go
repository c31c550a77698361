package settings

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"comanda/store/outbox"
)

// CheckFunc checks the target of a Go function by the rules of an [effect.NAME], and completes it. The function's settings
// stand in t.Table(), apart from Timeout, Rate and Concurrency, whose defaults and bounds are not those of a request.
func (c RelayConfig) CheckFunc(t TargetConfig) (TargetConfig, error) {
	if faults := t.Table().Check(); len(faults) > 0 {
		return t, fmt.Errorf("%s: %w", t.Setting(faults[0].Key), faults[0].Why)
	}
	if t.Concurrency < 0 || t.Timeout < 0 || !(t.Rate >= 0) { // so written, it refuses NaN too
		return t, fmt.Errorf("the effect %s has a negative Concurrency, Rate or Timeout", t.Name)
	}
	t.NeedsExactlyOnce = t.Table().RemembersRefusals
	if t.NeedsExactlyOnce && t.Table().Mode() == outbox.AtLeastOnce {
		return t, fmt.Errorf("the effect %s has both RemembersRefusals and Delivery: app.AtLeastOnce: leave one of them out", t.Name)
	}
	t.readTable()
	lease := cmp.Or(c.Lease, 2*time.Minute) // settings that were made in code may leave it at 0
	t.Timeout = cmp.Or(t.Timeout, lease/2)
	t.Concurrency = cmp.Or(t.Concurrency, c.Workers)
	if err := checkLease(lease, t.Setting("timeout"), t.Timeout); err != nil {
		return t, err
	}
	return t, t.checkWaits(c.Remote.Retry)
}

// funcField is the field of app.Func for a key of a table: RetryMax for retry-max.
func funcField(key string) string {
	var field string
	for word := range strings.SplitSeq(key, "-") {
		field += strings.ToUpper(word[:1]) + word[1:]
	}
	return field
}
