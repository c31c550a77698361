package send

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
)

func TestFailedWriteIsNotReportedAsDone(t *testing.T) {
	var log bytes.Buffer
	opt := config.Settings{}.WithDefaults()
	s := &Sender{target: &job.Target{Opt: &opt, Log: slog.New(slog.NewTextHandler(&log, nil))}}
	sum := s.Report(&job.Job{}, job.End{Outcome: claims.OutcomeDone}.With(errors.New("the row is held")), time.Now())
	if sum.Done != 0 || !strings.Contains(log.String(), "outcome=unsettled") {
		t.Errorf("%d are counted as done, and the log says %s", sum.Done, &log)
	}
}
