package app

import (
	"fmt"
	"math"
	"strings"

	"comanda/handlers/settings"
	"comanda/store"
)

// rateSetting is a target's rate as a person writes it. It has no words of a language, since the console shows it in any.
func rateSetting(t settings.TargetConfig) string {
	rate := rateText(t.Rate)
	switch {
	case t.Name == store.Centre:
		return fmt.Sprintf("[centre] rate = %q", rate)
	case t.Effect:
		return fmt.Sprintf("[effect.%s] rate = %q", t.Name, rate)
	case store.Family(t.Name) != t.Name:
		return fmt.Sprintf("[[refund]] (%s) rate = %q", strings.TrimPrefix(t.Name, "refund."), rate)
	}
	return t.Setting("rate") + " " + rate
}

// rateText gives a rate in the shortest unit in which it is a whole number.
func rateText(perSecond float64) string {
	perHour := int64(math.Round(perSecond * 3600))
	switch {
	case perHour%3600 == 0:
		return fmt.Sprint(perHour/3600, "/s")
	case perHour%60 == 0:
		return fmt.Sprint(perHour/60, "/m")
	}
	return fmt.Sprint(perHour, "/h")
}
