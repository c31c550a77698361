package translate

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

// copiedTimeout has the words of a timeout without wrapping it, as the errors of net/http do.
type copiedTimeout struct{}

func (copiedTimeout) Error() string        { return context.DeadlineExceeded.Error() + " (awaiting headers)" }
func (copiedTimeout) Is(target error) bool { return target == context.DeadlineExceeded }

func TestTimeoutIsInPlainWords(t *testing.T) {
	for want, err := range map[string]error{
		"timed out":                           context.DeadlineExceeded,
		"read the list: timed out":            fmt.Errorf("read the list: %w", context.DeadlineExceeded),
		"timed out (awaiting headers)":        copiedTimeout{},
		"they say: context deadline exceeded": errors.New("they say: context deadline exceeded"), // a service's own words stay
	} {
		var log strings.Builder
		Logger(slog.NewTextHandler(&log, nil)).With("a", 1).Warn("it failed", "error", err)
		if Text(err) != want || In(err, "en") != want || !strings.Contains(log.String(), fmt.Sprintf("a=1 error=%q", want)) {
			t.Errorf("want %q, got %q, %q and %s", want, Text(err), In(err, "en"), &log)
		}
	}
	err := Errorf("%s can't be read: %w", "x", context.DeadlineExceeded)
	if got := In(err, "es"); got != "x no se puede leer: se agotó el tiempo de espera" {
		t.Errorf("in Spanish: %s", got)
	}
}
