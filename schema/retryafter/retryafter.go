// Package retryafter reads how long another system's answer asks comanda to wait.
package retryafter

import (
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Longest is the longest wait that an answer can ask for.
const Longest = 24 * time.Hour

// seconds are whole in RFC 9110, 10.2.3. Shopify writes them with a decimal point.
var seconds = regexp.MustCompile(`^([0-9]+)(?:\.([0-9]*))?$`)

// Read reads the header Retry-After. It holds seconds, of which a fraction is rounded up, or a date. A date counts from
// the answer's own Date, since our clock may be wrong. A missing, past or unreadable value is 0.
func Read(h http.Header, now time.Time) time.Duration {
	text := strings.TrimSpace(h.Get("Retry-After"))
	if parts := seconds.FindStringSubmatch(text); parts != nil {
		whole, err := strconv.ParseInt(parts[1], 10, 64)
		if err != nil {
			return 0 // more digits than fit mean nothing
		}
		wait := time.Duration(min(whole, int64(Longest/time.Second))) * time.Second
		if strings.Trim(parts[2], "0") != "" {
			wait += time.Second
		}
		return min(wait, Longest)
	}
	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	if theirs, err := http.ParseTime(h.Get("Date")); err == nil {
		now = theirs
	}
	return max(0, min(at.Sub(now), Longest))
}
