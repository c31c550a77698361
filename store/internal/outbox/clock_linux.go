package outbox

import "golang.org/x/sys/unix"

// ClockSynchronised asks the kernel whether something keeps the clock right.
func ClockSynchronised() (bool, error) {
	var t unix.Timex
	state, err := unix.Adjtimex(&t)
	if err != nil {
		return false, err
	}
	return state != unix.TIME_ERROR && t.Status&unix.STA_UNSYNC == 0, nil
}
