package whole

import "time"

const (
	day = 24 * time.Hour

	// MostLost is the trade that a dead disk may cost a shop whose file is not large.
	MostLost = 15 * time.Minute

	largeFile  = 100_000_000    // bytes, above which the stick's wear sets the pace
	bytesOfDay = 10_000_000_000 // that the schedule writes of a large file
)

// turnsOfDay is how many backups of a large file fit into bytesOfDay, with their settings and their encryption.
func turnsOfDay(bytes int64) int64 { return bytesOfDay / (bytes + bytes/1000) }

// interval is the time between two backups of a file while there is trade.
func interval(bytes int64) time.Duration {
	if bytes <= largeFile {
		return MostLost
	}
	turns := turnsOfDay(bytes)
	if turns < 2 {
		return day * time.Duration(1+(bytes+bytes/1000)/bytesOfDay)
	}
	exact := day / time.Duration(turns-1) // one turn is left for a closing
	return max(MostLost, (exact + time.Minute - 1).Truncate(time.Minute))
}

// pace says when trade that is not on the stick is to be written to it.
type pace struct {
	Next         time.Time `json:"next"`
	AfterClosing time.Time `json:"after_closing"` // the same, if a drawer was closed
}

// after is the pace that follows a backup of a file as it was at one moment. asked says that a person wanted it.
func (p pace) after(at time.Time, took time.Duration, bytes int64, asked bool) pace {
	every := interval(bytes)
	if bytes <= largeFile {
		// Until the next backup has ended this one is the newest, so the next begins early, and may take twice as long.
		early := min(2*took+30*time.Second, 10*time.Minute)
		return pace{Next: at.Add(every - early), AfterClosing: at}
	}
	// A closing takes the next turn early, and the turn after that keeps its time. A turn that lies further ahead was set by
	// a wrong clock.
	turn := at
	ahead := p.Next.Sub(at)
	isEarly := ahead > 0 && ahead <= every
	if isEarly && !asked {
		turn = p.Next
	}
	if turnsOfDay(bytes) < 2 {
		return pace{Next: turn.Add(every), AfterClosing: turn.Add(every)}
	}
	return pace{Next: turn.Add(every), AfterClosing: turn}
}

func (p pace) dueAt(closed bool) time.Time {
	if closed {
		return p.AfterClosing
	}
	return p.Next
}
