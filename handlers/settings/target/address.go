package target

import (
	"cmp"
	"path"
	"regexp"
	"strings"

	"comanda/schema/translate"
)

// Addresses are the complete addresses of a target, with the placeholders of tickets still in them; "" is none.
type Addresses struct {
	Send, Ask, Also, Article, Lookup, Follow, Test, Token, List string

	base string // in front of an address that begins with /
}

var (
	placeholder  = regexp.MustCompile(`\{([A-Za-z0-9_-]+|(\.[A-Za-z0-9_-]+)+)\}`)
	optionalPart = regexp.MustCompile(`\([/&][^()]*\)`)
	originPart   = regexp.MustCompile(`^[A-Za-z]+://[^/?]*`)
)

// addresses completes the addresses of a table. With a path, url is the base: a sandbox or `comanda world` takes the
// vendor's place by url alone. A url that ends like the path is complete already.
func (c Config) addresses(given, lookup string) (a Addresses, err error) {
	given, query, hasQuery := strings.Cut(c.withValues(given), "?")
	base, below := originPart.FindString(given), c.withValues(c.Path)
	a.Send = given
	switch {
	case below == "":
	case strings.HasSuffix(given, below):
		base = strings.TrimSuffix(given, below)
	case path.Base(given) != path.Base(below) && !placeholder.MatchString(given):
		base = strings.TrimSuffix(given, "/")
		for dir := path.Dir(below); len(dir) > 1; dir = path.Dir(dir) { // vendors often print their address with /v1
			if strings.HasSuffix(base, dir) {
				base = strings.TrimSuffix(base, dir)
				break
			}
		}
		a.Send = base + below
	}
	if hasQuery {
		a.Send += "?" + query
	}
	complete := func(address, body string) string {
		if strings.HasPrefix(address, "/") {
			address = base + address
		}
		if body != "" {
			address = cmp.Or(address, a.Send)
		}
		return c.withValues(address)
	}
	a.Ask, a.Lookup, a.Test = complete(c.AskURL, c.Ask), complete(lookup, c.Lookup), complete(c.TrialURL, c.Test)
	a.Follow, a.Token = complete(c.FollowURL, ""), complete(c.TokenURL, "")
	a.List, a.Also, a.base = complete(c.ListURL, c.List), complete(c.AlsoURL, ""), base
	a.Article = complete(c.ArticleURL, "")
	if strings.Contains(a.Lookup, "{receipt}") {
		a.Follow, a.Lookup = a.Lookup, ""
	}
	return a, a.check()
}

// Base is the address of the shop or service itself.
func (a Addresses) Base() string { return a.base }

func (a Addresses) check() error {
	for _, address := range []string{a.Send, a.Ask, a.Also, a.Article, a.Lookup, a.Follow, a.Test, a.Token, a.List} {
		if name := placeholder.FindString(originPart.FindString(address)); name != "" {
			return translate.Errorf(`%s stands in the host of an address, which no ticket may choose: write it out, or give with = { %s = "…" }`, name, name[1:len(name)-1])
		}
	}
	for _, address := range []string{a.Ask, a.Also, a.Article, a.Follow, a.Test, a.List} {
		if address != "" && !strings.EqualFold(originPart.FindString(address), originPart.FindString(a.Send)) {
			return translate.Errorf("list-url, ask-url, follow-url and test-url must be at the host of url: begin them with /")
		}
	}
	return nil
}

// withValues fills in the placeholders that With has.
func (c Config) withValues(address string) string {
	return placeholder.ReplaceAllStringFunc(address, func(p string) string { return cmp.Or(c.With[p[1:len(p)-1]], p) })
}

// Fixed is Send without the parameters of its query that hold a ticket's values. Those are frozen with each ticket. The
// others may hold a secret, and are never stored.
func (a Addresses) Fixed() string {
	fixed, _ := splitQuery(a.Send)
	return fixed
}

// splitQuery takes the parameters with placeholders out of an address. Each of them begins with & or with (&.
func splitQuery(address string) (fixed, varying string) {
	front, query, _ := strings.Cut(address, "?")
	if !placeholder.MatchString(query) {
		return address, ""
	}
	optional := strings.Join(optionalPart.FindAllString(query, -1), "")
	var constant []string
	for parameter := range strings.SplitSeq(optionalPart.ReplaceAllString(query, ""), "&") {
		if placeholder.MatchString(parameter) {
			varying += "&" + parameter
		} else if parameter != "" {
			constant = append(constant, parameter)
		}
	}
	if len(constant) > 0 {
		front += "?" + strings.Join(constant, "&")
	}
	return front, varying + optional
}
