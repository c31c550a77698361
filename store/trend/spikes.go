package trend

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// How long a warning stays after its latest failure, if no successes end it.
const (
	SpikeLapsesAfter          = time.Hour
	NeverSucceededLapsesAfter = 24 * time.Hour
)

// firstRejections is how many rejections are a warning at an address where the effect has never succeeded.
const firstRejections = 3

// The table has one row for each target.
const sqlSpikes = `SELECT name FROM trend_states WHERE spike_at <> 0 AND abs(spike_at - $1) <= $2 ORDER BY name`

// Spikes has a warning for each effect whose rejections have suddenly risen or that has had nothing but rejections, and for each
// workflow whose rollbacks have risen.
func (tx *Tx) Spikes() (health.List, error) {
	names, err := db.Collect(tx.sql, sqlSpikes, []any{tx.sql.Now(), NeverSucceededLapsesAfter.Milliseconds()}, db.ScanText)
	if err != nil {
		return nil, err
	}
	warnings, err := db.Map(tx.sql, names, tx.warningOf)
	return slices.Concat(warnings...), err
}

// warningOf returns one warning or none.
func (tx *Tx) warningOf(name string) (health.List, error) {
	s, err := tx.stateOf(name)
	if err != nil {
		return nil, err
	}
	neverSucceeded, err := tx.hasNeverSucceeded(s)
	if err != nil {
		return nil, err
	}
	d := s.Detector
	age := time.Duration(tx.sql.Now()-d.LastBadAt) * time.Millisecond
	var args []any
	switch {
	case d.Spike != nil && age.Abs() <= SpikeLapsesAfter:
		var usual string
		if d.Usual.All > 0 {
			usual = fmt.Sprint(math.Round(100 * d.Usual.share()))
		}
		args = []any{"N", d.Spike.Bad, "Of", d.Spike.All, "Usual", usual}
	case neverSucceeded:
		args = []any{"N", firstRejections, "Of", firstRejections, "Usual", ""}
	default:
		return nil, nil
	}
	code, readResponse := health.RejectionsSpike, tx.responseOfAttempt
	if s.IsWorkflow {
		code, readResponse = health.RollbacksSpike, tx.faultOfRun
	}
	response, err := readResponse(s.LastBad)
	args = append(args, "NeverSucceeded", neverSucceeded, "Response", Quote(response), "At", d.LastBadAt)
	return health.List{health.New(code, name, args...)}, err
}

const sqlCountAtUnprovenAddress = `SELECT count(*) FROM attempts JOIN targets ON targets.name = attempts.target
	WHERE attempts.id IN (SELECT value FROM json_each($1)) AND attempts.address = targets.url AND targets.proven_url <> targets.url`

// hasNeverSucceeded reports whether an effect has had firstRejections at its current address, and no success there.
func (tx *Tx) hasNeverSucceeded(s state) (bool, error) {
	if s.IsWorkflow || len(s.Rejections) < firstRejections {
		return false, nil
	}
	var n int64
	_, err := tx.sql.Find(sqlCountAtUnprovenAddress, []any{db.IDList(s.Rejections)}, &n)
	return n == firstRejections, err
}

func (tx *Tx) responseOfAttempt(id int64) (string, error) {
	attempt, _, err := db.First(tx.sql, sqlAttemptsAmong, []any{db.IDList([]int64{id})}, outbox.ScanAttempt)
	return attempt.Detail, err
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

// Quote shortens and masks a service's response for an alert, which leaves the machine. Credentials were hidden before it was stored.
func Quote(response string) string {
	return Shortened(chatMarkup.Replace(strings.Join(strings.Fields(Mask(response)), " ")))
}

// Mask hides mail addresses, long numbers and ids.
func Mask(response string) string {
	const mask = "•••"
	text := mailAddress.ReplaceAllLiteralString(response, mask)
	text = longWord.ReplaceAllStringFunc(text, func(word string) string {
		if strings.ContainsAny(word, "0123456789") && !fieldName.MatchString(word) {
			return mask
		}
		return word
	})
	return longNumber.ReplaceAllLiteralString(text, mask)
}

// Shortened cuts a text to the length of a quote.
func Shortened(text string) string {
	letters := []rune(text)
	if len(letters) > longestQuote {
		return string(letters[:longestQuote]) + "…"
	}
	return string(letters)
}
