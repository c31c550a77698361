package target

import (
	"time"

	"comanda/schema/effect"
	"comanda/schema/translate"
)

// Retries are the retry settings of a table. Each is 0 if the table leaves it out.
type Retries struct {
	Base, Max time.Duration
	Budget    int
}

// Retries reads retry-base, retry-max and retry-budget, within the bounds of the flags of those names.
func (c Config) Retries() (r Retries, faults []Problem) {
	wait := func(key, text string) time.Duration {
		if text == "" {
			return 0
		}
		d, _ := time.ParseDuration(text) // 0 for a text that is no duration
		if d < effect.MinBackoff || d > effect.MaxBackoff {
			faults = append(faults, problem(key, translate.Errorf(`%s must be a time between "1ms" and "24h", not %q`, key, text)))
		}
		return d
	}
	r.Base = wait("retry-base", c.RetryBase)
	r.Max = wait("retry-max", c.RetryMax)
	if c.RetryBudget == nil {
		return r, faults
	}
	r.Budget = *c.RetryBudget
	if r.Budget < 1 || r.Budget > effect.MaxRetryBudget {
		faults = append(faults, problem("retry-budget", translate.Errorf("retry-budget must be between 1 and 1000, not %d", r.Budget)))
	}
	return r, faults
}
