package escpos

import "strings"

// The functions of this file take and return encoded text, in which a byte is a column.

func spaces(n int) string { return strings.Repeat(" ", max(n, 0)) }

// wrap breaks a text into lines of a width, between words where it can. An empty text has no lines.
func wrap(text string, width int) (lines []string) {
	if text == "" {
		return nil
	}
	for paragraph := range strings.SplitSeq(text, "\n") {
		rest := strings.Trim(paragraph, " ")
		for len(rest) > width {
			end := strings.LastIndexByte(rest[:width+1], ' ')
			if end < 0 {
				end = width
			}
			lines = append(lines, strings.TrimRight(rest[:end], " "))
			rest = strings.TrimLeft(rest[end:], " ")
		}
		lines = append(lines, rest)
	}
	return lines
}

// pairLines sets a value on the right of its label's last line, or below it if it has no room there.
func pairLines(label, value string, width int) []string {
	lines := wrap(label, width)
	values := wrap(value, width)
	if len(lines) > 0 && len(values) == 1 {
		last := len(lines) - 1
		gap := width - len(lines[last]) - len(values[0])
		if gap > 0 {
			lines[last] += spaces(gap) + values[0]
			return lines
		}
	}
	for _, line := range values {
		lines = append(lines, spaces(width-len(line))+line)
	}
	return lines
}

// tableLines spreads the columns of a table over the width. The first row has the headings.
func tableLines(rows [][]string, width int) (lines []string) {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], len(cell))
		}
	}
	free := width
	for _, w := range widths {
		free -= w
	}
	gaps := len(widths) - 1
	if free < gaps || gaps == 0 {
		return tableAsPairs(rows, width)
	}
	for _, row := range rows {
		line := row[0] + spaces(widths[0]-len(row[0])+free%gaps)
		for i := 1; i < len(row); i++ {
			line += spaces(free/gaps+widths[i]-len(row[i])) + row[i]
		}
		lines = append(lines, line)
	}
	return lines
}

// tableAsPairs gives each cell a line with its heading, for a table that is wider than the roll.
func tableAsPairs(rows [][]string, width int) (lines []string) {
	for _, row := range rows[1:] {
		for i, cell := range row {
			lines = append(lines, pairLines(rows[0][i], cell, width)...)
		}
	}
	return lines
}
