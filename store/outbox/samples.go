package outbox

import (
	"strconv"
	"strings"
	"time"
)

// SampleKind is how a request or a run has ended. Its numbers are stored.
type SampleKind int

// The kinds.
const (
	SampleOK         SampleKind = iota // done or accepted; a run has completed
	SampleRejected                     // for good
	SampleError                        // a 5xx, a function's error, or an unclear response
	SampleNoResponse                   // a timeout, or no connection
	SampleThrottled                    // the service or the function has asked for a wait
	SampleDenied                       // 401, 403, 404 or 405
	SampleRolledBack
	SampleFailed
	SampleCancelled

	SampleKinds // their number
)

// String is the kind's code, such as "no_response".
func (k SampleKind) String() string {
	return [SampleKinds]string{"ok", "rejected", "error", "no_response", "throttled", "denied", "rolled_back", "failed", "cancelled"}[k]
}

// SampleKind classifies a reply. A function has no status, and so always responds.
func (r Reply) SampleKind(ofFunction bool) SampleKind {
	switch r.Evidence {
	case Happened, Accepted:
		return SampleOK
	case Rejected, Failed:
		return SampleRejected
	case NotYet:
		return SampleThrottled
	case Denied, NoPlace:
		return SampleDenied
	}
	if r.Status == 0 && !ofFunction {
		return SampleNoResponse
	}
	return SampleError
}

// Sample is a request or a run that has ended. It is stored in the transaction of that end, so that no crash loses or doubles
// it. Package trend counts it later.
type Sample struct {
	Target string
	Kind   SampleKind
	Took   time.Duration
	ID     int64 // of its attempt or run
}

func encodeSamples(all []Sample) string {
	var text []byte
	for _, s := range all {
		for _, n := range [...]int64{int64(s.Kind), max(0, s.Took.Microseconds()), s.ID} {
			text = append(strconv.AppendInt(text, n, 10), ' ')
		}
		text = append(append(text, s.Target...), '\n')
	}
	return string(text)
}

// DecodeSamples reads the column lines. It skips a damaged line, which must not stop the counting for good.
func DecodeSamples(lines string) (all []Sample) {
	for line := range strings.Lines(lines) {
		fields := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 4)
		if len(fields) < 4 {
			continue
		}
		kind, _ := strconv.Atoi(fields[0])
		micros, _ := strconv.ParseInt(fields[1], 10, 64)
		id, _ := strconv.ParseInt(fields[2], 10, 64)
		if kind >= 0 && kind < int(SampleKinds) {
			all = append(all, Sample{Target: fields[3], Kind: SampleKind(kind), Took: time.Duration(micros) * time.Microsecond, ID: id})
		}
	}
	return all
}

const (
	sqlAddSamples = `INSERT INTO samples (seq, at, lines) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING`
	// A result is written again after a commit with an unknown outcome, and its attempt may have ended then.
	sqlAddRequestSamples = `INSERT INTO samples (seq, at, lines) SELECT CAST($1 AS BIGINT), CAST($2 AS BIGINT), CAST($3 AS TEXT)
	FROM attempts WHERE id = $4 AND ended_at IS NULL ON CONFLICT DO NOTHING`
)

// AddSamples stores some samples under a sequence number of this transaction.
func AddSamples(tx *Tx, seq int64, all []Sample) error {
	if len(all) == 0 {
		return nil
	}
	return tx.sql.Do(sqlAddSamples, seq, tx.now, encodeSamples(all))
}

// sampleRequests comes before the attempts are ended.
func (tx *Tx) sampleRequests(seq int64, ends []Ended) error {
	var all []Sample
	for _, e := range ends {
		if e.Sample.Target != "" {
			e.Sample.ID = e.ID
			all = append(all, e.Sample)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return tx.sql.Do(sqlAddRequestSamples, seq, tx.now, encodeSamples(all), all[0].ID)
}
