package classify

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"comanda/handlers/access"
	"comanda/handlers/shop/source"
)

// Check tells everything that is wrong with the table, each under its key, such as "timeout"; nil is nothing. It reads no
// file.
func (c Config) Check() []source.Problem {
	var all problems
	c.checkFamilies(&all)
	c.checkSizes(&all)
	c.checkModel(&all)
	c.checkLabels(&all)
	return all
}

type problems []source.Problem

// add takes a sentence that goes on from the key.
func (p *problems) add(key, says string, args ...any) {
	*p = append(*p, source.Problem{Key: key, Says: key + " " + fmt.Sprintf(says, args...)})
}

// The bounds of the labels and names that are shown on a page and told to a model.
const (
	mostLabel = 40  // code points
	mostKey   = 100 // code points, as a SKU
	mostTable = 1000
)

func (c Config) checkFamilies(all *problems) {
	if len(c.Families) > mostTable {
		all.add("families", "has %d keys: keep it to %d, a pattern covers many SKUs", len(c.Families), mostTable)
	}
	seen := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(c.Families)) {
		label, upper := c.Families[key], strings.ToUpper(key)
		switch {
		case key == "" || !isText(key, mostKey):
			all.add("families", "has the key %q, which is no beginning of a SKU: write 1 to %d characters, such as CF", key, mostKey)
		case !isText(label, mostLabel):
			all.add("families", badLabel, label, mostLabel)
		case seen[upper] != "":
			all.add("families", "has %s and %s, which are the same since letter case is nothing: keep one", seen[upper], key)
		}
		seen[upper] = key
	}
}

func (c Config) checkSizes(all *problems) {
	normal, high := c.sizes()
	switch {
	case normal < 0:
		all.add("normal-from", "must be a number of units from 0 on, not %d", normal)
	case high < normal:
		all.add("high-from", "is %d and normal-from is %d: give both, in this order: normal-from, high-from", high, normal)
	}
}

func (c Config) checkModel(all *problems) {
	if c.URL == "" {
		if c.Model != "" || c.Timeout.Given || c.Labels != nil || c.TokenFile != "" {
			all.add("url", "is missing, and model, timeout, labels and token-file are for a model: give its address, such as http://127.0.0.1:11434/v1, or leave them out")
		}
		return
	}
	if says := c.badURL(); says != "" {
		all.add("url", "%s", says)
	}
	if !isText(c.Model, 200) {
		all.add("model", "must be the name that the model has at url, such as llama3.2")
	}
	if t := c.timeout(); t < 100*time.Millisecond || t > 10*time.Minute {
		all.add("timeout", "must be between 100ms and 10m, not %s", t)
	}
}

// badURL says what is wrong with the model's address, without repeating it: it may hold a secret.
func (c Config) badURL() string {
	u, err := url.Parse(c.URL)
	switch {
	case err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "":
		return "must be a complete base address such as http://127.0.0.1:11434/v1"
	case u.User != nil:
		return "must not hold a name or password: put a token into a file and name that in token-file"
	case u.RawQuery != "" || u.Fragment != "":
		return "must end before the ? or #: it is a base address, such as http://127.0.0.1:11434/v1"
	case strings.HasSuffix(strings.TrimRight(u.Path, "/"), "/chat/completions"):
		return "must end before /chat/completions, which is added to it"
	case u.Scheme == "http" && c.TokenFile != "" && !access.IsLoopback(u.Hostname()):
		return "is plain http, on which the token can be read on its way: use https, or leave token-file out"
	}
	return ""
}

func (c Config) checkLabels(all *problems) {
	if c.Labels == nil || c.URL == "" {
		return
	}
	if len(c.Labels) < 2 || len(c.Labels) > 100 {
		all.add("labels", "must be 2 to 100 answers to choose from, not %d", len(c.Labels))
	}
	seen := map[string]bool{}
	for _, label := range c.Labels {
		lower := strings.ToLower(label)
		switch {
		case !isText(label, mostLabel):
			all.add("labels", badLabel, label, mostLabel)
		case seen[lower]:
			all.add("labels", "has %q twice, since letter case is nothing: keep one", label)
		}
		seen[lower] = true
	}
}

const badLabel = "has the label %q: write 1 to %d visible characters without spaces around them, such as coffee"

// isText reports whether a text is 1 to most visible code points without spaces around them.
func isText(s string, most int) bool {
	return s != "" && utf8.ValidString(s) && utf8.RuneCountInString(s) <= most && s == strings.TrimSpace(s) && !strings.ContainsFunc(s, unicode.IsControl)
}
