package runs

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"time"
)

// A machine's time zone often has no name, as in a container with a copy of /etc/localtime. So its rules are stored.

// Location returns the time zone in which all processes read the schedule.
func (s Schedule) Location() (*time.Location, error) {
	name := cmp.Or(s.Zone, "Local")
	if name != "Local" || s.zoneRules == "" {
		return time.LoadLocation(name)
	}
	data, err := base64.StdEncoding.DecodeString(s.zoneRules)
	if err != nil {
		return nil, err
	}
	return time.LoadLocationFromTZData(name, data)
}

// ZoneRules returns a zone's offsets from 2020 to 2100 as a TZif file (RFC 9636) in base64.
func ZoneRules(zone *time.Location) string {
	var offsets []int
	var times, indexes []byte
	previous := -1
	for at := time.Date(2020, time.January, 1, 0, 0, 0, 0, zone); !at.IsZero() && at.Year() < 2100; at = nextZoneBound(at) {
		_, offset := at.Zone()
		if !slices.Contains(offsets, offset) {
			offsets = append(offsets, offset)
		}
		index := slices.Index(offsets, offset)
		if index != previous {
			times = binary.BigEndian.AppendUint64(times, uint64(at.Unix()))
			indexes = append(indexes, byte(index))
		}
		previous = index
	}
	file := slices.Concat(tzifHeader(0, 0, 0), tzifHeader(len(indexes), len(offsets), 1), times, indexes) // the 32-bit block is empty
	for _, offset := range offsets {
		const isSummerTime, nameIndex = 0, 0
		file = append(binary.BigEndian.AppendUint32(file, uint32(offset)), isSummerTime, nameIndex)
	}
	const emptyName = 0
	return base64.StdEncoding.EncodeToString(append(file, emptyName))
}

// nextZoneBound is the zero time if the offset never changes again.
func nextZoneBound(at time.Time) time.Time {
	_, end := at.ZoneBounds()
	if !end.IsZero() && !end.After(at) { // beyond a zone's listed changes, Go ends even a leap year after 365 days
		return end.Add(24 * time.Hour)
	}
	return end
}

func tzifHeader(transitions, offsets, nameBytes int) []byte {
	header := append([]byte("TZif2"), make([]byte, 15)...)
	for _, count := range []int{0, 0, 0, transitions, offsets, nameBytes} {
		header = binary.BigEndian.AppendUint32(header, uint32(count))
	}
	return header
}
