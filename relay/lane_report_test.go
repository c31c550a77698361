package relay

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestFailedWriteIsNotReportedAsDone(t *testing.T) {
	l := remoteRunner(t, openRemote(t, "test"), remoteOf(newGateway())).lanes[0]
	var log bytes.Buffer
	l.log = slog.New(slog.NewTextHandler(&log, nil))
	sum := l.report(&job{}, end{outcome: outcomeDone}.with(errors.New("the row is held")), time.Now())
	if sum.Done != 0 || !strings.Contains(log.String(), "outcome=unsettled") {
		t.Errorf("%d are counted as done, and the log says %s", sum.Done, &log)
	}
}
