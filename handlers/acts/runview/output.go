package runview

import (
	"encoding/json"
	"strings"
	"unicode/utf8"
)

// A short output has at most so many letters in all, and in each value. So a long id hides no status behind it.
const (
	lettersOfOutput = 120
	lettersOfValue  = 24
)

// ShortOutput puts a run's output into one line, such as "amount: 8000, status: paid". The JSON may be cut off.
func ShortOutput(output string) string {
	decoder := json.NewDecoder(strings.NewReader(output))
	if first, _ := decoder.Token(); first != json.Delim('{') { // an error has no token
		return cutTo(unquoted(output), lettersOfOutput)
	}
	var members []string
	for decoder.More() {
		token, _ := decoder.Token()
		name, _ := token.(string)
		var value json.RawMessage
		if err := decoder.Decode(&value); err != nil {
			members = append(members, "…")
			break
		}
		if string(value) != "null" {
			members = append(members, name+": "+cutTo(unquoted(string(value)), lettersOfValue))
		}
	}
	return cutTo(strings.Join(members, ", "), lettersOfOutput)
}

// unquoted returns any other JSON than a string as it is, and "" for null.
func unquoted(value string) (text string) {
	if err := json.Unmarshal([]byte(value), &text); err != nil {
		return value
	}
	return text
}

func cutTo(text string, letters int) string {
	if utf8.RuneCountInString(text) <= letters {
		return text
	}
	return string([]rune(text)[:letters-1]) + "…"
}
