// Package effect has what the settings and Go programs agree on about an effect: the errors of a function, and the bounds of its
// options.
package effect

import (
	"errors"
	"fmt"
	"time"
)

// The errors by which a function says what has happened. Package queue documents them.
var (
	ErrPermanent   = errors.New("refused for good")
	ErrUnavailable = errors.New("the service is down")
)

// LaterError says that a function has done nothing yet, and is to be called again.
type LaterError struct{ Wait time.Duration }

func (e *LaterError) Error() string { return fmt.Sprintf("try again in %s", e.Wait) }

// The bounds of an effect's options.
const (
	MinBackoff     = time.Millisecond
	MaxBackoff     = 24 * time.Hour
	MaxRetryBudget = 1000
	MaxConcurrency = 256
	MinTimeout     = 100 * time.Millisecond
	MaxKeyTTL      = 8760 * time.Hour
	MaxKeep        = 36500 * 24 * time.Hour // as for `comanda prune`
)

// UsualKeyTTL is the key-ttl that advice proposes, and that follows from a promise that a service stores its rejections.
const (
	UsualKeyTTL   = UsualKeyHours * time.Hour
	UsualKeyHours = 24
)

// NoKeyTTLWarning precedes the names of the exactly-once effects that have neither a stated key-ttl nor a lookup.
const NoKeyTTLWarning = "these effects state no key-ttl, so a send in doubt goes to review: state how long each service keeps " +
	"idempotency keys, or that it keeps none"

// DefaultConcurrency is the number of workers of an HTTP effect whose settings and preset name none. Many requests at once make a
// slow service time out, so the more a timeout costs, the fewer there are: it is repeated without harm, or needs a lookup, or
// may double the work, or parks its ticket.
func DefaultConcurrency(keyTTL time.Duration, isAtLeastOnce, hasLookup bool) int {
	switch {
	case isAtLeastOnce:
		return 16
	case keyTTL > 0:
		return 64
	case hasLookup:
		return 16
	}
	return 4
}
