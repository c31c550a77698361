package jq

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/itchyny/gojq"
	"github.com/itchyny/timefmt-go"
)

// jq's own localtime and strflocaltime read the machine's time zone. Two processes would then give two values, and a container
// another one than a laptop.

// errNoZone refuses an expression that has not passed InZone.
var errNoZone = errors.New(`local time needs a time zone: write a line such as zone = "Europe/Madrid" before the first table of the settings`)

// UsesLocalTime reports whether an expression depends on a time zone.
func UsesLocalTime(source string) bool {
	return strings.Contains(source, "localtime") && (Uses(source, "localtime") || Uses(source, "strflocaltime"))
}

// InZone returns an expression whose local time is that of a named zone. It changes nothing if the zone is "".
func InZone(source, zone string) string {
	if zone == "" || !UsesLocalTime(source) {
		return source
	}
	name, _ := gojq.Marshal(zone) // it has no error for a string
	return fmt.Sprintf("def localtime: _localtime(%[1]s); def strflocaltime($format): _strflocaltime(%[1]s; $format); %s", name, source)
}

// checkZone takes the names of the functions that an expression calls.
func checkZone(named map[string]bool) error {
	if (named["localtime"] || named["strflocaltime"]) && !named["_localtime"] {
		return errNoZone
	}
	return nil
}

var zoneFunctions = []gojq.CompilerOption{
	gojq.WithFunction("_localtime", 1, 1, func(input any, args []any) any {
		at, err := localTime(input, args[0])
		if err != nil {
			return fmt.Errorf("localtime: %w", err)
		}
		seconds := float64(at.Second()) + float64(at.Nanosecond())/1e9
		return []any{at.Year(), int(at.Month()) - 1, at.Day(), at.Hour(), at.Minute(), seconds, int(at.Weekday()), at.YearDay() - 1}
	}),
	gojq.WithFunction("_strflocaltime", 2, 2, func(input any, args []any) any {
		format, isText := args[1].(string)
		if !isText {
			return fmt.Errorf(`strflocaltime needs a format such as "%%Y-%%m", and got %s`, gojq.Preview(args[1]))
		}
		at, err := localTime(input, args[0])
		if err != nil {
			return fmt.Errorf("strflocaltime: %w", err)
		}
		return timefmt.Format(at, format)
	}),
}

// zones spares each call the reading of a file. Its values are *time.Location.
var zones sync.Map

// localTime takes Unix seconds, or an array as localtime gives it.
func localTime(input, zoneName any) (time.Time, error) {
	name, _ := zoneName.(string)
	cached, isCached := zones.Load(name)
	if !isCached {
		loaded, err := time.LoadLocation(name)
		if err != nil {
			return time.Time{}, err
		}
		cached, _ = zones.LoadOrStore(name, loaded)
	}
	zone := cached.(*time.Location)

	parts, isBrokenDown := input.([]any)
	if !isBrokenDown {
		parts = []any{input}
	}
	var whole [6]int // year, month from 0, day, hour, minute and second; or only Unix seconds
	var nanoseconds int
	for i, part := range parts[:min(len(parts), len(whole))] {
		number, isNumber := gojq.ToFloat64(part)
		if !isNumber || math.IsNaN(number) || math.Abs(number) > 1e15 {
			return time.Time{}, fmt.Errorf("it needs Unix seconds, as fromdate gives them, and got %s", gojq.Preview(input))
		}
		whole[i] = int(math.Floor(number))
		nanoseconds = int(math.Round((number - math.Floor(number)) * 1e9))
	}
	if !isBrokenDown {
		return time.Unix(int64(whole[0]), int64(nanoseconds)).In(zone), nil
	}
	return time.Date(whole[0], time.Month(whole[1]+1), whole[2], whole[3], whole[4], whole[5], nanoseconds, zone), nil
}
