package mapping

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/itchyny/gojq"
)

// syntaxError names the line at which jq stopped reading, and shows it. It is nil for a fault of another kind.
func syntaxError(name, source string, err error) error {
	var parse *gojq.ParseError
	if !errors.As(err, &parse) {
		return nil
	}
	if parse.Token == "" && parse.Offset >= len(strings.TrimSpace(source)) {
		return at(name, source, len(strings.TrimRight(source, " \t\r\n")), "it ends too early: an end, a bracket or a quote is missing")
	}
	return at(name, source, parse.Offset-len(parse.Token), err.Error())
}

// hints say what to do about names that jq does not know here.
var hints = []struct{ of, hint string }{
	{"variable not defined: ", "; known are $event, $headers, $asked, $with and $url"},
	{"function not defined: ticket/1", `: it is for the map of a source with tickets, such as tickets = ["comanda.signal"]`},
	{"input(s)/0 is not allowed", ": the body is ."},
	{"cannot load module", ": everything stands in the expression itself"},
}

// missingName finds the name that jq did not know: foo of foo/1, $x.
var missingName = regexp.MustCompile(`not defined: (\$?[\w:]+)`)

// meaningError is for an expression that parses but uses an unknown name. jq gives no position, so the name is searched
// for.
func meaningError(name, source string, err error) error {
	says := err.Error()
	for _, h := range hints {
		if strings.HasPrefix(says, h.of) {
			says += h.hint
		}
	}
	offset := -1
	if m := missingName.FindStringSubmatch(err.Error()); m != nil {
		if found := regexp.MustCompile(`(^|[^\w$.])` + regexp.QuoteMeta(m[1]) + `($|\W)`).FindStringSubmatchIndex(source); found != nil {
			offset = found[3]
		}
	}
	if offset < 0 {
		return fmt.Errorf("%s: %s", name, says)
	}
	return at(name, source, offset, says)
}

// at makes the message of a fault at a byte of the source.
func at(name, source string, offset int, says string) error {
	offset = min(max(offset, 0), len(source))
	number := 1 + strings.Count(source[:offset], "\n")
	line := strings.TrimSpace(strings.Split(source, "\n")[number-1])
	if len(line) > 120 {
		line = strings.ToValidUTF8(line[:120], "") + "…"
	}
	return fmt.Errorf("%s, line %d: %s, in: %s", name, number, says, line)
}
