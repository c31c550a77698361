package ticket

import (
	"time"

	"comanda/schema/effect"
)

// Later is the error by which an effect's function says that it has done nothing yet, and is to be called again after
// wait. That uses up no retry budget, and other tickets go on. It may be wrapped.
//
// The longest wait is 24 hours. A wait of zero or less means a second.
func Later(wait time.Duration) error { return &LaterError{Wait: wait} }

// LaterError is the error of [Later].
type LaterError = effect.LaterError
