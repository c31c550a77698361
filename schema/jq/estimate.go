package jq

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/itchyny/gojq"

	"comanda/schema/internal/jsonsize"
)

// call is an instruction that is about to run. The functions of this file estimate its memory and its work. Operands of the
// wrong type count as empty, since the instruction reports them itself.
type call struct {
	input any
	args  []any

	memory, comparisons float64 // the bounds; an estimate may stop counting beyond them
}

func (c call) check(bytes, comparisons float64) error {
	if bytes > c.memory {
		return ErrMemory
	}
	if comparisons > c.comparisons {
		return ErrTime
	}
	return nil
}

func withinMemory(estimate func(call) float64) func(call) error {
	return func(c call) error { return c.check(estimate(c), 0) }
}

func withinMostValue(estimate func(call) float64) func(call) error {
	return func(c call) error {
		bytes := estimate(c)
		if bytes > MostValue {
			return ErrValue
		}
		return c.check(bytes, 0)
	}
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

// bytesOfMerge takes the two objects of a deep merge.
func bytesOfMerge(c call) float64 {
	return objectBytes * countMerged(c.args[0], c.args[1], c.memory/objectBytes)
}

func countMerged(left, right any, limit float64) float64 {
	l, _ := left.(map[string]any)
	r, _ := right.(map[string]any)
	if l == nil || r == nil {
		return 0
	}
	count := 1.0
	for name := range r {
		if count > limit {
			break
		}
		count += countMerged(l[name], r[name], limit-count)
	}
	return count
}

// leastValueBytes is far below what a value takes. So only one whose parts share their memory has too many values for it.
const leastValueBytes = 4

// checkWalk is for an instruction that visits all values within its input.
func checkWalk(c call) error {
	values := countValues(c.input, c.memory/leastValueBytes)
	return c.check(leastValueBytes*values, values)
}

// checkPairs is for an instruction that compares each element of its input with each of its argument.
func checkPairs(c call) error {
	others, _ := c.args[0].([]any)
	values := countValues(c.input, c.memory/leastValueBytes)
	return c.check(leastValueBytes*values, values*float64(max(1, len(others))))
}

func countValues(v any, limit float64) float64 {
	count := 1.0
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			if count > limit {
				break
			}
			count += countValues(item, limit-count)
		}
	case map[string]any:
		for _, item := range v {
			if count > limit {
				break
			}
			count += countValues(item, limit-count)
		}
	}
	return count
}

// checkMatches takes a regular expression and its flags. Each match and each of its groups is an object, for whose offset gojq
// reads the text from its beginning.
func checkMatches(c call) error {
	pattern, _ := c.args[0].(string)
	flags, _ := c.args[1].(string)
	if !strings.Contains(flags, "g") {
		return nil
	}
	const bytesInComparison = 16
	length := float64(len(c.text()))
	checkObjects := func(objects float64) error { return c.check(objectBytes*objects, objects*length/bytesInComparison) }
	worstCase := length * float64(1+strings.Count(pattern, "("))
	if checkObjects(worstCase) == nil { // so an ordinary text is not searched twice
		return nil
	}
	goFlags := strings.NewReplacer("g", "", "m", "s").Replace(flags)
	re, err := regexp.Compile("(?" + goFlags + ":" + pattern + ")")
	if err != nil { // the instruction reports it
		return nil
	}
	matches := re.FindAllStringIndex(c.text(), int(min(length, c.memory/objectBytes))+1)
	return checkObjects(float64(len(matches)) * float64(1+re.NumSubexp()))
}
