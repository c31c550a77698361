package systemd

import (
	"fmt"
	"time"
)

// InProcess is a Service whose manager is a part of this process, as on Windows. That gets the messages of sd_notify, and
// wants to be fed within watched.
func InProcess(watched time.Duration, notify func(message string)) *Service {
	return &Service{watched: watched, turn: make(chan struct{}, 1), notify: notify}
}

// TimeAsked is how long a manager should wait after a message before it takes the process for hung. It is 0 for a message
// that asks for no time.
func TimeAsked(message string, watched time.Duration) time.Duration {
	if message == ServiceContent {
		return watched
	}
	var microseconds int64
	_, _ = fmt.Sscanf(message, "EXTEND_TIMEOUT_USEC=%d", &microseconds) // 0 for any other message
	return time.Duration(microseconds) * time.Microsecond
}
