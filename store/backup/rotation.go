package backup

import "slices"

// Rotation says which backups of a series go when another is made, and how that one is numbered. The numbers order a
// series, since clocks are set. It knows no format, and touches no file.
type Rotation struct {
	Keep int // how many stay, the new one included

	kept []rotated // oldest first
	last int
}

type rotated struct {
	file     string
	verified bool
}

// Reserve notes a number that a file has, be it of this series or not.
func (r *Rotation) Reserve(number int) { r.last = max(r.last, number) }

// Next is the number of the new backup.
func (r *Rotation) Next() int { return r.last + 1 }

// Add notes a backup of the series, which is newer than those that were added before.
func (r *Rotation) Add(file string, verified bool) {
	r.kept = append(r.kept, rotated{file, verified})
}

// Surplus lists the backups that go once a new one is made, oldest first: those beyond Keep, except the newest verified
// one if the new one is not verified.
func (r *Rotation) Surplus(newIsVerified bool) (files []string) {
	hasVerified := newIsVerified
	for i, old := range slices.Backward(r.kept) {
		newer := len(r.kept) - i // the new one included
		lastVerified := old.verified && !hasVerified
		if newer >= r.Keep && !lastVerified {
			files = append(files, old.file)
		}
		hasVerified = hasVerified || old.verified
	}
	slices.Reverse(files)
	return files
}

// expendable lists the backups that may go before a new one is made, to make room. The newest is never among them.
func (r *Rotation) expendable() []string {
	return slices.DeleteFunc(r.Surplus(false), func(file string) bool { return file == r.kept[len(r.kept)-1].file })
}

// forget takes a backup that was removed out of the series.
func (r *Rotation) forget(file string) {
	r.kept = slices.DeleteFunc(r.kept, func(old rotated) bool { return old.file == file })
}
