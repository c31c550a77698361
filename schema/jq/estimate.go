package jq

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/itchyny/gojq"

	"comanda/schema/internal/jsonsize"
)

// call is an instruction that is about to run. The functions of this file estimate the bytes of its value. Operands of the
// wrong type count as empty, since the instruction reports them itself.
type call struct {
	input  any
	args   []any
	memory float64 // an estimate may stop counting beyond it
}

const (
	elementBytes = 16  // of an array
	objectBytes  = 400 // with a few members
)

func (c call) text() string {
	text, _ := c.input.(string)
	return text
}

func bytesOfProduct(c call) float64 {
	return max(repeated(c.args[0], c.args[1]), repeated(c.args[1], c.args[0]))
}

func repeated(text, times any) float64 {
	s, _ := text.(string)
	n, _ := gojq.ToFloat64(times)
	if s != "" && n > 0 {
		return float64(len(s)) * n
	}
	return 0
}

// bytesOfPath is for an assignment, which fills an array up to its index.
func bytesOfPath(c call) (bytes float64) {
	path, _ := c.args[0].([]any)
	for _, step := range path {
		index, _ := gojq.ToFloat64(step)
		if index > 0 {
			bytes += elementBytes * index
		}
	}
	return bytes
}

// bytesOfText takes a separator.
func bytesOfText(c call) float64 {
	items, _ := c.input.([]any)
	return float64(size(c.input, MostValue, 0)) + repeated(c.args[0], len(items))
}

// bytesOfElements takes the depth to which arrays are joined.
func bytesOfElements(c call) float64 {
	depth, _ := gojq.ToFloat64(c.args[0])
	return elementBytes * countElements(c.input, min(depth, maxDepth), c.memory/elementBytes)
}

func countElements(v any, depth, limit float64) float64 {
	items, _ := v.([]any)
	count := float64(len(items))
	for _, item := range items {
		if depth <= 0 || count > limit {
			break
		}
		count += countElements(item, depth-1, limit-count)
	}
	return count
}

// bytesOfCells is for transpose, which pads all rows to the longest.
func bytesOfCells(c call) float64 {
	rows, _ := c.input.([]any)
	longest := 0
	for _, row := range rows {
		cells, _ := row.([]any)
		longest = max(longest, len(cells))
	}
	return elementBytes * float64(longest) * float64(len(rows))
}

func bytesOfDecoded(c call) float64 { return float64(jsonsize.Decoded(c.text())) }

func bytesOfCodePoints(c call) float64 {
	return elementBytes * float64(utf8.RuneCountInString(c.text()))
}

// bytesOfPieces takes a separator. Each piece is an element and a string's header.
func bytesOfPieces(c call) float64 {
	separator, _ := c.args[0].(string)
	return 2 * elementBytes * float64(strings.Count(c.text(), separator))
}

// bytesOfMatches takes a regular expression and its flags. Each match is an object, and so is each of its groups.
func bytesOfMatches(c call) float64 {
	pattern, _ := c.args[0].(string)
	flags, _ := c.args[1].(string)
	if !strings.Contains(flags, "g") {
		return 0
	}
	worstCase := objectBytes * float64(1+strings.Count(pattern, "(")) * float64(len(c.text()))
	if worstCase <= c.memory { // so an ordinary text is not searched twice
		return worstCase
	}
	goFlags := strings.NewReplacer("g", "", "m", "s").Replace(flags)
	re, err := regexp.Compile("(?" + goFlags + ":" + pattern + ")")
	if err != nil {
		return 0
	}
	matchBytes := objectBytes * float64(1+re.NumSubexp())
	return matchBytes * float64(len(re.FindAllStringIndex(c.text(), int(c.memory/matchBytes)+1)))
}
