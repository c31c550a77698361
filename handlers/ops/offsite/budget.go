package offsite

import (
	"slices"
	"time"
)

const (
	day  = 24 * time.Hour
	week = 7 * day

	// UsualInterval is the time between two uploads while there is trade, unless the backup is large.
	UsualInterval = time.Hour

	gigabyte = 1_000_000_000

	// dailyBytes bounds the total size of the backups of any 24 hours. The rest of a gigabyte is for the protocols.
	dailyBytes = 960_000_000

	spareUploads = 2 // of a day, for a closing and a retry
)

// interval is the time between two uploads of a size while there is trade, in whole hours.
func interval(bytes int64) time.Duration {
	uploads := dailyBytes/max(bytes, 1) - spareUploads
	if uploads <= 1 {
		return day
	}
	hours := (24 + uploads - 1) / uploads
	return time.Duration(hours) * time.Hour
}

// allowance is the most bytes to send within 24 hours if a backup has some size. One that exceeds a gigabyte gets room for retries,
// and none for a second backup.
func allowance(bytes int64) int64 {
	if bytes > gigabyte {
		return bytes + bytes/2
	}
	return max(dailyBytes, bytes)
}

// spending is some bytes that were sent, or may have been.
type spending struct {
	At    int64 `json:"at"` // in Unix milliseconds
	Bytes int64 `json:"bytes"`
}

// budget is a sliding window over the spendings of the last 24 hours, oldest first.
type budget []spending

// roomAt is the first moment, from now on, at which some more bytes stay within a limit.
func (b budget) roomAt(now time.Time, bytes, limit int64) time.Time {
	for _, s := range slices.Backward(b) {
		bytes += s.Bytes
		expires := time.UnixMilli(s.At).Add(day)
		if bytes > limit && expires.After(now) {
			return expires
		}
	}
	return now
}

// with adds a spending, and leaves the expired ones out.
func (b budget) with(now time.Time, bytes int64) budget {
	hasExpired := func(s spending) bool { return s.At <= now.Add(-day).UnixMilli() }
	return append(slices.DeleteFunc(slices.Clone(b), hasExpired), spending{At: now.UnixMilli(), Bytes: bytes})
}

// notAfter dates back the spendings from a clock that was ahead, which would otherwise stop the uploads until then.
func (b budget) notAfter(now time.Time) budget {
	b = slices.Clone(b)
	for i := range b {
		b[i].At = min(b[i].At, now.UnixMilli())
	}
	return b
}
