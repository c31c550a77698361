package config

import (
	"strings"

	"comanda/handlers/settings/tomldoc"
)

// keyLines says where the keys of a file stand: the path of a key, as at makes it, and its line from 1 on.
type keyLines map[string]int

// at is the path of a key: at("source/0", "name") is that of the first source's name.
func at(parent string, keys ...string) string {
	for _, key := range keys {
		if parent != "" {
			parent += "\x00"
		}
		parent += key
	}
	return parent
}

// item is the path of the n-th [[table]], from 0.
func item(parent string, n int) string { return at(parent, tomldoc.Item(n)) }

// findKeyLines gives each key the last line that names it.
func findKeyLines(text []byte) keyLines {
	lines := keyLines{}
	for _, s := range tomldoc.Spans(string(text)) {
		path := at("", s.Path[:s.Under]...)
		written := s.Path[s.Under:]
		for i, key := range written {
			path = at(path, key)
			// [source.pull] leads through the last [[source]], which keeps the line of its own header.
			leadsThrough := s.Header && tomldoc.IsItem(key) && i < len(written)-1
			if !leadsThrough {
				lines[path] = s.Line
			}
		}
	}
	return lines
}

// line is where a key stands, or the nearest table around it that has a line; 0 if there is none.
func (lines keyLines) line(path string) int {
	for {
		if line := lines[path]; line > 0 {
			return line
		}
		end := strings.LastIndex(path, "\x00")
		if end < 0 {
			return 0
		}
		path = path[:end]
	}
}
