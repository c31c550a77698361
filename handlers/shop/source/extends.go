package source

import (
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

// Extended is the whole text of a preset that holds only its differences from another, which its key extends names. Its
// keys take the places of the other's, with their comments, and its opening comment follows the other's. read gives the
// whole text of a preset.
func Extended(text string, read func(preset string) (string, error)) (string, error) {
	var own struct{ Extends string }
	if err := toml.Unmarshal([]byte(text), &own); err != nil || own.Extends == "" {
		return text, err
	}
	below, err := read(own.Extends)
	if err != nil {
		return "", err
	}
	opening, all := entriesOf(below)
	more, changes := entriesOf(text)
	for _, e := range changes {
		same := slices.IndexFunc(all, func(other entry) bool { return other.table == e.table && other.key == e.key })
		switch {
		case e.key == "extends":
		case same >= 0:
			all[same].text = e.text
		default:
			end := len(all)
			for i, other := range all {
				if other.table == e.table {
					end = i + 1
				}
			}
			all = slices.Insert(all, end, e)
		}
	}
	whole := opening + more
	for _, e := range all {
		whole += e.text
	}
	return whole, nil
}

// entry is a key, or without one a table's header, as it is written below its comment.
type entry struct{ table, key, text string }

func entriesOf(text string) (opening string, all []entry) {
	if comment, _, found := strings.Cut(text, "\n\n"); found && strings.HasPrefix(text, "#") {
		opening = comment + "\n"
	}
	var e entry
	for line := range strings.Lines(text[len(opening):]) {
		e.text += line
		var read map[string]any
		if toml.Unmarshal([]byte(e.text), &read) != nil { // a value of several lines has not ended yet
			continue
		}
		for e.key = range read {
			if strings.HasPrefix(line, "[") {
				e.table, e.key = strings.TrimSpace(line), ""
			}
			all = append(all, e)
			e.text = ""
		}
	}
	return opening, all
}
