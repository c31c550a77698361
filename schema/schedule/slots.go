package schedule

import (
	"time"

	"github.com/robfig/cron/v3"
)

// ParseSlots is Parse for a schedule whose slots must not depend on when they are asked for. Only "@every" differs.
func ParseSlots(spec string) (cron.Schedule, error) {
	s, err := Parse(spec)
	if err != nil {
		return nil, err
	}
	every, isInterval := s.(cron.ConstantDelaySchedule)
	if isInterval {
		return interval(every.Delay), nil
	}
	return s, nil
}

// interval is "@every" with slots at whole multiples since 1970, so that all processes have the same ones. The cron package
// counts from whenever it is asked.
type interval time.Duration

// Next returns the first slot after t, in the location of t.
func (i interval) Next(t time.Time) time.Time {
	seconds := int64(time.Duration(i) / time.Second)
	return time.Unix((t.Unix()/seconds+1)*seconds, 0).In(t.Location())
}
