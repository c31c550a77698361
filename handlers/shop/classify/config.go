package classify

import (
	"slices"
	"strings"
	"time"

	"comanda/handlers/shop/source"
)

// Config is the table [classify] of comanda.toml. Its zero value is the built-in rules and no model.
type Config struct {
	// Families are the labels of SKU families. A key is how the SKU begins, up to a hyphen or its end ("CF" is CF-ARA-500
	// and not CFX-1), or with a * a pattern for the whole SKU ("*-GIFT"). Letter case is nothing. A pattern goes before a
	// beginning, and the longer key before the shorter. A table that is given replaces the built-in one.
	Families   map[string]string `toml:"families"`
	NormalFrom *int64            `toml:"normal-from"` // units of all lines from which an order is no longer low; 10 unless given
	HighFrom   *int64            `toml:"high-from"`   // units from which it is high; 100 unless given

	// A model behind an OpenAI-compatible address, which is asked after the decision.
	URL       string          `toml:"url"`        // its base address, such as http://127.0.0.1:11434/v1; "" asks none
	Model     string          `toml:"model"`      // its name there
	Timeout   source.Duration `toml:"timeout"`    // of one answer; 20s unless given
	Labels    []string        `toml:"labels"`     // the answers that count; the labels of the families, mixed and other unless given
	TokenFile string          `toml:"token-file"` // a bearer token
}

// The built-in table, and the categories of orders that no single family covers.
var builtInFamilies = map[string]string{
	"CF": "coffee", "CAF": "coffee", "CAFE": "coffee", "COFFEE": "coffee",
	"TE": "tea", "TEA": "tea",
}

const (
	mixed = "mixed" // lines of several families
	other = "other" // lines of no family that is known

	builtInNormalFrom = 10
	builtInHighFrom   = 100
	builtInTimeout    = 20 * time.Second
)

func (c Config) families() map[string]string {
	if c.Families == nil {
		return builtInFamilies
	}
	return c.Families
}

// sizes are the units from which an order is normal, and from which it is high.
func (c Config) sizes() (normal, high int64) {
	normal, high = builtInNormalFrom, builtInHighFrom
	if c.NormalFrom != nil {
		normal = *c.NormalFrom
	}
	if c.HighFrom != nil {
		high = *c.HighFrom
	}
	return normal, high
}

// labels are the answers of a model that count.
func (c Config) labels() []string {
	if c.Labels != nil {
		return c.Labels
	}
	all := []string{mixed, other}
	for _, label := range c.families() {
		all = append(all, label)
	}
	slices.SortFunc(all, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	return slices.CompactFunc(all, strings.EqualFold)
}

func (c Config) timeout() time.Duration { return c.Timeout.Or(builtInTimeout) }
