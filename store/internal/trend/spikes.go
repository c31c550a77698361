package trend

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"

	"comanda/schema/trouble"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/runs"
)

// SpikeLapsesAfter is how long a spike stays a warning after its latest failure, if no successes end it.
const SpikeLapsesAfter = time.Hour

// The table has one row for each target.
const sqlSpikes = `SELECT name FROM trend_states WHERE spike_at <> 0 AND abs(spike_at - $1) <= $2 ORDER BY name`

// Spikes has a warning for each effect whose rejections have suddenly risen, and for each workflow whose rollbacks have.
func (tx *Tx) Spikes() (trouble.List, error) {
	names, err := engine.Collect(tx.sql, sqlSpikes, []any{tx.sql.Now(), SpikeLapsesAfter.Milliseconds()}, engine.ScanText)
	if err != nil {
		return nil, err
	}
	return engine.Map(tx.sql, names, tx.spikeOf)
}

func (tx *Tx) spikeOf(name string) (trouble.Trouble, error) {
	s, err := tx.stateOf(name)
	if err != nil {
		return trouble.Trouble{}, err
	}
	d := s.Detector
	var since tally
	if d.Spike != nil { // or else the row is damaged
		since = *d.Spike
	}
	var usual string
	if d.Usual.All > 0 {
		usual = fmt.Sprint(math.Round(100 * d.Usual.share()))
	}
	if s.IsWorkflow {
		response, err := tx.faultOfRun(s.LastBad)
		return trouble.New(trouble.RollbacksSpike, name, "N", since.Bad, "Of", since.All, "Usual", usual, "Response", Quote(response), "At", d.LastBadAt), err
	}
	last, _, err := engine.First(tx.sql, sqlAttemptsAmong, []any{engine.IDList([]int64{s.LastBad})}, outbox.ScanAttempt)
	return trouble.New(trouble.RejectionsSpike, name, "N", since.Bad, "Of", since.All, "Usual", usual, "Response", Quote(last.Detail), "At", d.LastBadAt), err
}

func (tx *Tx) faultOfRun(id int64) (string, error) {
	run, err := runs.In(tx.outbox).Run(id)
	if errors.Is(err, outbox.ErrNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	if run.CancelledBy == "deadline" {
		return runs.RunFault{Cause: "deadline"}.String(), nil
	}
	fault, err := runs.In(tx.outbox).RunFault(run)
	if fault == nil {
		return "", err
	}
	return fault.String(), err
}

var (
	mailAddress = regexp.MustCompile(`[^\s"'<>]+@[^\s"'<>]+`)
	longNumber  = regexp.MustCompile(`\d([ .()-]{0,2}\d){4,}`)
	longWord    = regexp.MustCompile(`[\w+/=-]{8,}`)
	fieldName   = regexp.MustCompile(`^[a-z_]{1,20}\d$`) // such as address_line2
	// A chat takes angle brackets and at signs for links and mentions.
	chatMarkup = strings.NewReplacer("<", "‹", ">", "›", "@", "(at)")
)

const longestQuote = 160

// Quote shortens a service's response for an alert, which leaves the machine. Credentials were hidden before it was stored. This
// also masks mail addresses, long numbers and ids.
func Quote(response string) string {
	const mask = "•••"
	text := mailAddress.ReplaceAllLiteralString(response, mask)
	text = longWord.ReplaceAllStringFunc(text, func(word string) string {
		if strings.ContainsAny(word, "0123456789") && !fieldName.MatchString(word) {
			return mask
		}
		return word
	})
	text = longNumber.ReplaceAllLiteralString(text, mask)
	letters := []rune(chatMarkup.Replace(strings.Join(strings.Fields(text), " ")))
	if len(letters) > longestQuote {
		return string(letters[:longestQuote]) + "…"
	}
	return string(letters)
}
