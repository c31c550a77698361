package source

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Causes explain the answers of a vendor's API whose status misleads. A key is a status, and perhaps a text that the body
// must hold: "401 cannot_view".
type Causes map[string]string

// Of is the cause of an answer, or "".
func (c Causes) Of(status int, body []byte) string {
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(c))) { // a key with a text comes before its bare status
		if code, text, _ := strings.Cut(key, " "); code == strconv.Itoa(status) && bytes.Contains(body, []byte(text)) {
			return c[key]
		}
	}
	return ""
}
