package jq

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/itchyny/gojq"

	"comanda/schema/schedule"
)

// maxCronBytes leaves room for a list of every value in every field. The bounds of a run can't interrupt the parser.
const maxCronBytes = 1024

var cronFunction = gojq.WithFunction("cron_next", 2, 2, func(input any, args []any) any {
	slot, err := cronNext(input, args[0], args[1])
	if err != nil {
		return fmt.Errorf("cron_next: %w", err)
	}
	return slot
})

// cronNext returns the first slot after a time. It is in UTC, like the slot of a periodic ticket.
func cronNext(input, expression, zoneName any) (string, error) {
	text, _ := input.(string)
	after, err := time.Parse(time.RFC3339, strings.ToUpper(text)) // RFC 3339 allows t and z
	if err != nil {
		return "", fmt.Errorf(`the input must be an RFC 3339 time such as "2030-01-31T09:00:00Z", not %s`, gojq.Preview(input))
	}
	spec, err := cronSpec(expression)
	if err != nil {
		return "", err
	}
	slots, err := schedule.ParseSlots(spec)
	if err != nil {
		return "", err
	}
	zone, isKnown := namedZone(zoneName)
	if !isKnown {
		return "", fmt.Errorf(`the zone must be a name of the time zone database such as "Europe/Madrid", not %s`, gojq.Preview(zoneName))
	}
	slot := slots.Next(after.In(zone)).UTC()
	const lastYear = 9999 // of RFC 3339
	if slot.IsZero() || slot.Year() > lastYear {
		return "", fmt.Errorf("found no slot of %.50q after %s", spec, after.Format(time.RFC3339))
	}
	return slot.Format(time.RFC3339), nil
}

func cronSpec(expression any) (string, error) {
	spec, isText := expression.(string)
	switch {
	case !isText:
		return "", fmt.Errorf(`the schedule must be a string such as "0 9 * * mon", not %s`, gojq.Preview(expression))
	case len(spec) > maxCronBytes:
		return "", fmt.Errorf("the schedule has %d bytes, and may have %d", len(spec), maxCronBytes)
	case strings.Contains(spec, "TZ="): // it would silently overrule the zone
		return "", errors.New("give the zone as the second argument, not as CRON_TZ in the schedule")
	}
	return spec, nil
}

// databaseName matches the names of the time zone database. A machine keeps other files among them, such as "localtime".
var databaseName = regexp.MustCompile(`^[A-Z][\w/+-]{0,63}$`)

// namedZone refuses the names of the machine's own zone, since all processes must find the same slot.
func namedZone(value any) (zone *time.Location, isKnown bool) {
	name, _ := value.(string)
	if name == "Local" || !databaseName.MatchString(name) {
		return nil, false
	}
	zone, err := time.LoadLocation(name)
	return zone, err == nil
}
