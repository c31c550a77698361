package retryafter

import (
	"net/http"
	"testing"
	"time"
)

func TestRead(t *testing.T) {
	now := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]time.Duration{
		"":                                 0,
		"0":                                0,
		"7":                                7 * time.Second,
		" 120 ":                            2 * time.Minute,
		"86400":                            24 * time.Hour,
		"86401":                            24 * time.Hour,
		"99999999999999999999999999":       0,
		"9223372036854775807":              24 * time.Hour,
		"-5":                               0,
		"30.0":                             30 * time.Second,
		"1.5":                              2 * time.Second,
		"0.001":                            time.Second,
		"86400.5":                          24 * time.Hour,
		"1.2.3":                            0,
		"1e3":                              0,
		"Infinity":                         0,
		"soon":                             0,
		"Mon, 30 Nov 2026 12:00:30 GMT":    30 * time.Second,
		"Monday, 30-Nov-26 12:01:00 GMT":   time.Minute,
		"Mon Nov 30 13:00:00 2026":         time.Hour,
		"Mon, 30 Nov 2026 11:59:59 GMT":    0,
		"Wed, 30 Nov 2126 12:00:00 GMT":    24 * time.Hour,
		"Thu, 01 Jan 1970 00:00:00 GMT":    0,
		"Mon, 30 Nov 2026 12:00:30 +07:00": 0,
	} {
		h := http.Header{}
		if text != "" {
			h.Set("Retry-After", text)
		}
		if got := Read(h, now); got != want {
			t.Errorf("%q is %v, want %v", text, got, want)
		}
	}
}
