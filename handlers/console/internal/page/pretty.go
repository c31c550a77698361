package page

import (
	"bytes"
	"encoding/json"
	"strings"
)

// mostShown is the most bytes shown of an event's body. Indenting deeply nested JSON can grow it a thousandfold.
const mostShown = 4 << 20

// Pretty indents JSON and keeps its numbers and strings as written. Other text is returned unchanged.
func Pretty(body []byte) string {
	text, whole := Indented(body, mostShown)
	if !whole {
		text += " …"
	}
	return text
}

// Indented is pretty with an approximate limit in bytes; whole reports that nothing was cut.
func Indented(body []byte, most int) (text string, whole bool) {
	var compact bytes.Buffer
	if json.Compact(&compact, body) != nil {
		whole = len(body) <= most
		return Visible(strings.ToValidUTF8(string(body[:min(len(body), most)]), "\uFFFD")), whole
	}
	var b strings.Builder
	whole = indent(&b, compact.Bytes(), most)
	return Visible(strings.ToValidUTF8(b.String(), "\uFFFD")), whole
}

// indent indents compact, valid JSON as json.Indent does, and stops at the limit.
func indent(b *strings.Builder, compact []byte, most int) (whole bool) {
	depth, quoted, escaped := 0, false, false
	line := func() { b.WriteString("\n" + strings.Repeat("  ", depth)) }
	for i, c := range compact {
		if b.Len() > most {
			return false
		}
		if quoted {
			b.WriteByte(c)
			quoted, escaped = c != '"' || escaped, c == '\\' && !escaped
			continue
		}
		empty := i > 0 && (compact[i-1] == '{' || compact[i-1] == '[')
		switch c {
		case '}', ']':
			depth--
			if !empty {
				line()
			}
			b.WriteByte(c)
			continue
		}
		if empty {
			line()
		}
		b.WriteByte(c)
		switch c {
		case '"':
			quoted = true
		case '{', '[':
			depth++
		case ',':
			line()
		case ':':
			b.WriteByte(' ')
		}
	}
	return true
}
