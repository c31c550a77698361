package target

import (
	"strconv"
	"strings"
	"time"

	"comanda/schema/effect"
	"comanda/schema/translate"
)

const day = 24 * time.Hour

// KeptFor reads keep, which is whole days such as "7d" or a duration such as "12h". It is 0 for a table without keep, and
// otherwise at least a millisecond.
func (c Config) KeptFor() (time.Duration, error) {
	if c.Keep == "" {
		return 0, nil
	}
	keep, ok := daysOrDuration(c.Keep)
	if !ok || keep < 0 || keep > effect.MaxKeep {
		return 0, translate.Errorf(`keep must be a time such as "7d" or "12h", of at most 36500 days, not %q`, c.Keep)
	}
	return max(keep, time.Millisecond), nil
}

func daysOrDuration(text string) (time.Duration, bool) {
	number, inDays := strings.CutSuffix(text, "d")
	if inDays {
		days, err := strconv.ParseUint(number, 10, 16) // 16 bits of days can't overflow a duration
		return time.Duration(days) * day, err == nil
	}
	d, err := time.ParseDuration(text)
	return d, err == nil
}
