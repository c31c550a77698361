package cli

import (
	"fmt"
	"strings"
)

const helpWidth = 100

// columns is the layout of a list of names with their descriptions.
type columns struct{ left, width int }

var wide = columns{left: 26, width: helpWidth}

// write adds one entry. A name that is too long for its column has a line of its own.
func (c columns) write(b *strings.Builder, name, description string) {
	indent := strings.Repeat(" ", c.left)
	text := wrap(description, indent, c.width)
	if len(name) > c.left-4 {
		b.WriteString("  " + name + "\n" + text)
		return
	}
	fmt.Fprintf(b, "  %-*s%s", c.left-2, name, strings.TrimPrefix(text, indent))
}

// wrap breaks text into lines of at most width bytes, each with the indent before it.
func wrap(text, indent string, width int) string {
	var b strings.Builder
	line := indent
	for word := range strings.FieldsSeq(text) {
		if line != indent && len(line)+1+len(word) > width {
			b.WriteString(line + "\n")
			line = indent
		}
		if line != indent {
			line += " "
		}
		line += word
	}
	b.WriteString(line + "\n")
	return b.String()
}
