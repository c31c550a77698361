//go:build !linux

package outbox

import "errors"

// ClockSynchronised can only be told on Linux.
func ClockSynchronised() (bool, error) { return false, errors.New("this can only be told on Linux") }
