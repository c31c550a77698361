package target

import (
	"cmp"
	"fmt"
	"net/url"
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
	placeholder  = regexp.MustCompile(`\{[A-Za-z0-9_-]+\}`)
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
	if _, query, _ := strings.Cut(a.Send, "?"); placeholder.MatchString(query) {
		return translate.Errorf("url has a placeholder in its query, which is not frozen: put it into the path, or into the body by send")
	}
	return nil
}

// withValues fills in the placeholders that With has.
func (c Config) withValues(address string) string {
	return placeholder.ReplaceAllStringFunc(address, func(p string) string { return cmp.Or(c.With[p[1:len(p)-1]], p) })
}

// fill puts a ticket's values into an address, escaped, so that none can lead to another path.
func fill(address string, values map[string]string) (string, error) {
	address = optionalPart.ReplaceAllStringFunc(address, func(part string) string {
		if _, err := fillPart(part, values, url.PathEscape); err != nil {
			return ""
		}
		return part[1 : len(part)-1]
	})
	front, query, hasQuery := strings.Cut(address, "?")
	front, err := fillPart(front, values, url.PathEscape)
	if err != nil || !hasQuery {
		return front, err
	}
	query, err = fillPart(query, values, url.QueryEscape)
	return front + "?" + query, err
}

// dots matches a value that a server may take for a step up, once it has unescaped it.
var dots = regexp.MustCompile(`(^|[/\\])\.\.?($|[/\\])`)

func fillPart(part string, values map[string]string, escape func(string) string) (_ string, err error) {
	part = placeholder.ReplaceAllStringFunc(part, func(p string) string {
		value := values[p[1:len(p)-1]]
		if value == "" || dots.MatchString(value) {
			err = fmt.Errorf("the address needs %s, and this ticket has no such value: see to it by hand", p)
		}
		return escape(value)
	})
	return part, err
}
