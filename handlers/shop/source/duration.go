package source

import (
	"fmt"
	"time"
)

// Duration is a time such as "15m" or "24h". The zero value is not given; "0s" is given and 0.
type Duration struct {
	time.Duration
	Given bool
}

// UnmarshalText reads what time.ParseDuration takes, from 0 on.
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := time.ParseDuration(string(text))
	if err != nil || parsed < 0 {
		return fmt.Errorf("%q is no duration: write it like 90s, 15m or 24h", text)
	}
	*d = Duration{parsed, true}
	return nil
}

// Or is the duration, or another where none was given.
func (d Duration) Or(other time.Duration) time.Duration {
	if d.Given {
		return d.Duration
	}
	return other
}
