package store

import (
	"regexp"
	"strings"
	"testing"
)

var (
	boundOrScope = regexp.MustCompile(`[()]|\b(?:SELECT|UNION|OR|WHEN)\b|([\w.]+) (>|<)=? ([^\s()]+)`)
	isConstant   = regexp.MustCompile(`^(-?\d+|'.*')$`).MatchString
)

// hiddenBounds lists the bounds that follow a constant one on the same side of the same column, within one condition.
func hiddenBounds(statement string) (hidden []string) {
	scopes := []map[string]bool{{}} // for each open parenthesis, the sides that have a constant bound
	for _, m := range boundOrScope.FindAllStringSubmatch(statement, -1) {
		last := len(scopes) - 1
		side := m[1] + m[2]
		switch {
		case m[0] == "(":
			scopes = append(scopes, map[string]bool{})
		case m[0] == ")":
			scopes = scopes[:max(1, last)]
		case side == "":
			clear(scopes[last])
		case isConstant(m[3]):
			scopes[last][side] = true
		case scopes[last][side]:
			hidden = append(hidden, m[0])
		}
	}
	return hidden
}

// Of two lower or two upper bounds on a column, SQLite seeks by the first, and tests the other on each row. A query plan does not
// show which. So a constant bound, which a partial index needs, must stand behind the bound that narrows the search.
func TestNoConstantBoundHidesAnother(t *testing.T) {
	texts := readSource().texts(statement)
	if len(texts) < 500 {
		t.Fatalf("found only %d statements", len(texts))
	}
	for _, text := range texts {
		if hidden := hiddenBounds(text); len(hidden) > 0 {
			t.Errorf("a constant bound hides %q in\n\t%s", hidden, strings.Join(strings.Fields(text), " "))
		}
	}
}
