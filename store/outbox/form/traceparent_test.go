package form

import (
	"strings"
	"testing"
)

func TestTraceparent(t *testing.T) {
	const good = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	for _, value := range []string{good, " " + good + "\t", "01" + good[2:] + "-more", good[:53] + "fd"} {
		if Traceparent(value) != good {
			t.Errorf("%q gives %q", value, Traceparent(value))
		}
	}
	for _, value := range []string{
		"junk", good[:54], good + "-more", good + "\r\nX: y", "ff" + good[2:], strings.ToUpper(good), strings.Replace(good, "a3", "\n3", 1),
		good[:36] + "0000000000000000-01", "00-" + strings.Repeat("0", 32) + good[35:],
	} {
		if Traceparent(value) != "" {
			t.Errorf("%q is taken", value)
		}
	}
}
