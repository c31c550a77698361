package testrun

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// doomed is a test whose failure is kept, and ends only its goroutine.
type doomed struct {
	testing.TB
	said string
}

func (d *doomed) Fatalf(format string, args ...any) {
	d.said = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestAwait(t *testing.T) {
	for name, c := range map[string]struct {
		wait        Wait
		comes, ends time.Duration
		says        string
	}{
		"at once":        {},
		"just in time":   {comes: 20 * time.Second, ends: 20 * time.Second},
		"too late":       {comes: time.Minute, ends: 20*time.Second + 2*time.Millisecond, says: "waited in vain for it"},
		"with more time": {wait: Wait{Within: time.Hour, Every: time.Minute}, comes: 90 * time.Second, ends: 2 * time.Minute},
		"what was seen": {wait: Wait{Within: time.Second, Every: time.Second, Seen: func() string { return "nothing" }},
			comes: time.Minute, ends: 2 * time.Second, says: "waited in vain for it: nothing"},
	} {
		synctest.Test(t, func(t *testing.T) {
			test, began, ended := &doomed{TB: t}, time.Now(), make(chan struct{})
			go func() {
				defer close(ended)
				c.wait.Await(test, "it", func() bool { return time.Since(began) >= c.comes })
			}()
			<-ended
			if took := time.Since(began); took != c.ends || test.said != c.says {
				t.Errorf("%s: %q after %v, want %q after %v", name, test.said, took, c.says, c.ends)
			}
		})
	}
}
