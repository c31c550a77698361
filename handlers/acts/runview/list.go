package runview

import (
	"strconv"
	"strings"
	"time"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// Listed is a run as a list shows it.
type Listed struct {
	runs.Run
	DurationMS int64          `json:"duration_ms"` // so far, if it has not ended
	Fault      *runs.RunFault `json:"fault,omitempty"`

	ShortOutput string `json:"-"` // see the function of that name; "" unless an expression has given the run an output
}

// List reads runs with their positions, durations and faults, newest first.
func List(tx *outbox.Tx, f runs.RunFilter) ([]Listed, error) {
	runs, err := runs.In(tx).Runs(f)
	if err != nil {
		return nil, err
	}
	return Describe(tx, runs...)
}

// Describe is List for runs that were read already.
func Describe(tx *outbox.Tx, all ...runs.Run) ([]Listed, error) {
	if err := runs.In(tx).LocateRuns(all); err != nil {
		return nil, err
	}
	var completed []int64
	for _, r := range all {
		if r.State == workflow.Completed {
			completed = append(completed, r.ID)
		}
	}
	outputs, err := runs.In(tx).OutputBeginnings(completed)
	if err != nil {
		return nil, err
	}
	return outbox.Map(tx, all, func(r runs.Run) (Listed, error) {
		end := tx.Now()
		if r.EndedAt != nil {
			end = *r.EndedAt
		}
		fault, err := runs.In(tx).RunFault(r)
		return Listed{Run: r, DurationMS: max(0, end-r.StartedAt), Fault: fault, ShortOutput: ShortOutput(outputs[r.ID])}, err
	})
}

// Period bounds the starts of runs. Each bound is "", a time, or an age such as "15m" or "7d".
type Period struct{ Since, Until string }

// apply sets the bounds of a filter. A time without a zone is in that of now.
func (p Period) apply(f *runs.RunFilter, now time.Time) (err error) {
	f.Since, err = readBound("since", p.Since, now)
	if err != nil {
		return err
	}
	f.Until, err = readBound("until", p.Until, now)
	if err != nil {
		return err
	}
	if f.Until != 0 && f.Until < f.Since {
		return wrongField("until", "until lies before since")
	}
	return nil
}

func readBound(name, text string, now time.Time) (unixMS int64, err error) {
	if text == "" {
		return 0, nil
	}
	text = strings.TrimSpace(text)
	age, isAge := ReadAge(strings.ToLower(text))
	if isAge {
		return max(1, now.Add(-age).UnixMilli()), nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly} {
		at, err := time.ParseInLocation(layout, strings.ToUpper(strings.Replace(text, " ", "T", 1)), now.Location())
		if err == nil {
			return max(1, at.UnixMilli()), nil
		}
	}
	return 0, wrongField(name, "%s must be an age such as 15m, 2h or 7d, or a time such as 2030-01-31T09:00:00Z, not %.50q", name, text)
}

// ReadAge reads a duration of package time, or whole days such as "7d".
func ReadAge(text string) (age time.Duration, isAge bool) {
	number, inDays := strings.CutSuffix(text, "d")
	if inDays {
		days, err := strconv.ParseUint(number, 10, 16) // 16 bits of days can't overflow a duration
		return time.Duration(days) * 24 * time.Hour, err == nil
	}
	age, err := time.ParseDuration(text)
	return age, err == nil && age >= 0
}
