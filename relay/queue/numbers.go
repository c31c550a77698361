package queue

import (
	"encoding/json"
	"math/big"
	"regexp"
	"strings"
)

// A float64 keeps 15 digits of any number.
var hasLongNumber = regexp.MustCompile(`[0-9.]{16}`)

// checkNumbers refuses a number that decoding has rounded, as it does with a long one that goes into an any.
func checkNumbers(text []byte, decoded any, matters func(given, kept any) bool) (err error) {
	if !hasLongNumber.Match(text) {
		return nil
	}
	defer recoverInto(&err)
	path, isFound := findChange(text, decoded, matters)
	if isFound {
		const advice = "use a field of the type int64 or json.Number, or a string"
		return errorOf(ErrInvalid, "the payload's type would round the number at %.100s: %s", path, advice)
	}
	return nil
}

// isRounded reports whether two numbers differ, although they are the same float64. A type's own encoding may change a number
// in any other way.
func isRounded(given, kept any) bool {
	before, _ := given.(json.Number)
	after, _ := kept.(json.Number)
	if before == after {
		return false
	}
	exact, isNumber := new(big.Rat).SetString(string(before))
	rounded, staysNumber := new(big.Rat).SetString(string(after))
	if !isNumber || !staysNumber {
		return false
	}
	exactFloat, _ := exact.Float64()
	roundedFloat, _ := rounded.Float64()
	return exactFloat == roundedFloat && exact.Cmp(rounded) != 0
}

func isWholeAndRounded(given, kept any) bool {
	number, _ := given.(json.Number)
	return !strings.ContainsAny(string(number), ".eE") && isRounded(given, kept)
}
