package whole

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"comanda/store/backup"
	"comanda/store/platform"
)

// The kinds of backups on a stick, as their names have them.
const (
	scheduled = "auto"
	asked     = "asked"  // by a person; it takes the place of no scheduled one
	flawed    = "flawed" // it lacks something, and takes the place of a sound one only on a full stick

	// Earlier releases numbered each of these two kinds from 1.
	formerDaily = "daily"
	formerExtra = "extra"
)

// onStick is one backup of a series.
type onStick struct {
	name   string
	kind   string
	minute int // see minuteAfter
	madeAt time.Time
	bytes  int64
	intact bool // see hasWholeLength
}

func (b onStick) sound() bool { return b.intact && b.kind != flawed }

// series is the backups of one shop's file in a folder. All other files there are foreign, and are never touched.
type series struct {
	dir, mark string
	keep      int       // days, and backups that were asked for
	all       []onStick // oldest first
}

func readSeries(dir, mark string, keep int, zone *time.Location) (*series, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	ours := regexp.MustCompile(`^comanda.*_(\d{8}T\d{6}Z)_` + regexp.QuoteMeta(mark) + `-(auto|asked|flawed|daily|extra)-(\d{1,9})` + regexp.QuoteMeta(Suffix) + `$`)
	s := &series{dir: dir, mark: mark, keep: keep}
	for _, e := range entries {
		m := ours.FindStringSubmatch(e.Name())
		if m == nil || !e.Type().IsRegular() {
			continue
		}
		b := onStick{name: e.Name(), kind: m[2]}
		b.madeAt, _ = time.Parse(timeInName, m[1]) // a wrong one is a wrong clock
		b.minute, _ = strconv.Atoi(m[3])           // nine digits always fit
		switch b.kind {
		case formerDaily:
			b.kind, b.minute = scheduled, b.minute*minutesOfDay+minuteOfDay(b.madeAt.In(zone))
		case formerExtra:
			b.kind, b.minute = asked, b.minute+math.MinInt32 // before all others
		}
		st, err := e.Info()
		if err != nil {
			return nil, err
		}
		b.bytes, b.intact = st.Size(), hasWholeLength(st.Size())
		if !beginsWithMagic(filepath.Join(dir, b.name)) { // or can't be read just now, which is no reason to remove it
			b.kind = flawed
		}
		s.all = append(s.all, b)
	}
	slices.SortStableFunc(s.all, func(a, b onStick) int { return cmp.Compare(a.minute, b.minute) })
	return s, nil
}

// hasWholeLength tells a backup from what a pulled stick or a power cut may leave under its name. Only the recovery key
// could prove it whole, but it has the length of a tar archive that age has encrypted for one key
// (https://age-encryption.org/v1). No file that ends at a block of its disk has such a length.
func hasWholeLength(bytes int64) bool {
	const ageHead, ageChunk, ageTag, tarBlock = 168 + 16, 64 << 10, 16, 512
	sealed := bytes - ageHead
	chunks := (sealed + ageChunk + ageTag - 1) / (ageChunk + ageTag)
	archive := sealed - chunks*ageTag
	return archive > 0 && archive%tarBlock == 0
}

func beginsWithMagic(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, int64(len(Magic)))) // an error leaves it short
	return string(head) == Magic
}

// plan names and numbers the next backup. previous is the name of the last one that the shop's file knows of.
func (s *series) plan(f Facts, kind, previous string, zone *time.Location) onStick {
	b := onStick{kind: kind, minute: minuteOfDay(f.MadeAt.In(zone)), madeAt: f.MadeAt, intact: true}
	if n := len(s.all); n > 0 && s.all[n-1].minute >= 0 {
		last := s.all[n-1]
		b.minute = minuteAfter(s.all, f.MadeAt)
		// After a restore the stick's newest backup may hold trade that the file lacks, so it stays as the last of its day.
		if last.name != previous && b.minute/minutesOfDay == last.minute/minutesOfDay {
			b.minute += minutesOfDay
		}
	}
	b.name = fmt.Sprintf("%s_%s-%s-%d%s", f.Name(), s.mark, kind, b.minute, Suffix)
	return b
}

// worths returns the worth of each backup by its name, as it will be once next is on the stick too.
func (s *series) worths(next onStick) map[string]worth {
	all := append(slices.Clone(s.all), next)
	only := func(is func(onStick) bool) []onStick {
		return slices.DeleteFunc(slices.Clone(all), func(b onStick) bool { return !is(b) })
	}
	worths := map[string]worth{}
	// A flawed backup gives way to any later one, and a sound one only to a sound one.
	for name, w := range s.thinned(only(func(b onStick) bool { return b.intact && b.kind != asked })) {
		worths[name] = min(w, withFlaws)
	}
	for name, w := range s.thinned(only(func(b onStick) bool { return b.sound() && b.kind == scheduled })) {
		worths[name] = w
	}
	requests := only(func(b onStick) bool { return b.sound() && b.kind == asked })
	rotation := backup.Rotation{Keep: s.keep}
	for i, b := range requests {
		worths[b.name] = askedFor
		if i < len(requests)-1 { // a rotation counts the newest by itself
			rotation.Add(b.name, true)
		}
	}
	for _, name := range rotation.Surplus(true) {
		worths[name] = surplus
	}
	return worths
}

func (s *series) thinned(some []onStick) map[string]worth {
	var minutes []int
	for _, b := range some {
		minutes = append(minutes, b.minute)
	}
	worths := map[string]worth{}
	for i, w := range thin(minutes, s.keep) {
		worths[some[i].name] = w
	}
	return worths
}

// surplusAfter lists the backups that go once next is on the stick.
func (s *series) surplusAfter(next onStick) []onStick {
	worths := s.worths(next)
	return slices.DeleteFunc(slices.Clone(s.all), func(b onStick) bool { return worths[b.name] != surplus })
}

// roomFor lists the backups that go before next is written, to free some bytes. The newest sound one never does, nor the
// newest that looks intact. If all others would not be enough, none goes.
func (s *series) roomFor(next onStick, lacking int64) (old []onStick) {
	var newestSound, newestIntact string
	for _, b := range s.all {
		if b.sound() {
			newestSound = b.name
		}
		if b.intact {
			newestIntact = b.name
		}
	}
	worths := s.worths(next)
	byWorth := slices.SortedStableFunc(slices.Values(s.all), func(a, b onStick) int { return cmp.Compare(worths[a.name], worths[b.name]) })
	for _, b := range byWorth {
		if lacking > 0 && b.name != newestSound && b.name != newestIntact {
			old = append(old, b)
			lacking -= b.bytes
		}
	}
	if lacking > 0 {
		return nil
	}
	return old
}

func (s *series) remove(old []onStick) error {
	for _, b := range old {
		if err := platform.Remove(filepath.Join(s.dir, b.name)); err != nil {
			return err
		}
		s.all = slices.DeleteFunc(s.all, func(other onStick) bool { return other.name == b.name })
	}
	return nil
}
