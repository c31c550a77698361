package form

import (
	"fmt"
	"strconv"
	"strings"
)

// Traceparent returns a value of the header traceparent in version 00, or "" if it is malformed. Such a value is ignored and
// refuses no ticket, as https://www.w3.org/TR/trace-context/ asks.
func Traceparent(value string) string {
	if value == "" {
		return ""
	}
	parts := strings.SplitN(strings.Trim(value, " \t"), "-", 5)
	if len(parts) < 4 {
		return ""
	}
	for i, digits := range [...]int{2, 32, 16, 2} {
		if len(parts[i]) != digits || strings.Trim(parts[i], "0123456789abcdef") != "" {
			return ""
		}
	}
	version := parts[0]
	hasZeroID := strings.Trim(parts[1], "0") == "" || strings.Trim(parts[2], "0") == ""
	isTooLong := version == "00" && len(parts) > 4 // a later version may have more parts
	if version == "ff" || hasZeroID || isTooLong {
		return ""
	}
	flags, _ := strconv.ParseUint(parts[3], 16, 8) // they are two hex digits
	return fmt.Sprintf("00-%s-%s-%02x", parts[1], parts[2], flags&knownTraceFlags)
}

// knownTraceFlags are sampled and random. W3C demands that the others be zeroed.
const knownTraceFlags = 0x03
