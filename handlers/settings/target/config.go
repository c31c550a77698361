// Package target holds the settings by which a target speaks a vendor's own API: the tables [refund], [inventory],
// [release] and [effect.NAME] of comanda.toml, and the presets, which are such tables too. A Dialect makes requests from
// them and reads answers; package effects sends the requests and bounds what an answer may mean.
package target

import (
	"cmp"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"comanda/handlers/shop/apiversion"
	"comanda/handlers/shop/mapping"
	"comanda/schema/effect"
	"comanda/schema/translate"
)

// Config is the part of a target's table that no flag can give. The rest, such as url and key-ttl, are its flags.
// A new setting of an effect is declared here and checked in Check. If the relay
// or the store must know the setting, it reaches them in outbox.EffectPolicy.
//
// Addresses that begin with / are below the target's base: see Addresses. {name} in one is a value of With, or else of the
// ticket: key, effect_key, order_id, sku, article_id, article_sku, receipt, or a ref. For an own effect it falls back on the
// payload's member, and {.name} is always that member. A part in (/…) or (&…) is left out if it lacks a value.
//
// Ask, Refs, Send and Lookup see the ticket: its payload with key, effect_key, effect_type, order_id, at and refs, and
// beside an amount and a currency amount_minor and amount_text. None of these replaces a member of an own effect's payload.
// Answer and Found see {status, headers, body}, and give one of outbox.Verdicts, or {is, receipt, says}.
// All have $with, $key, $aggregate_id, $receipt, $asked, $also, $goods, $article, $payload, $undo and $ticket, where these are known.
type Config struct {
	Name   string `toml:"name"`   // tells several [[refund]] apart; the preset's name unless given
	Preset string `toml:"preset"` // its plain name, once it is merged
	About  string `toml:"about"`
	Vendor string `toml:"vendor"` // the source preset of the same system
	Zone   string `toml:"-"`      // the settings' zone, for local time in its expressions

	Serves     []string          `toml:"serves"`      // names in refs.gateway; * is any text, and ! in front excludes
	NeedsRefs  []string          `toml:"needs-refs"`  // a ticket without one of these goes to review
	Needs      []string          `toml:"needs"`       // names that With must have
	With       map[string]string `toml:"with"`        // $with, and placeholders
	Ordered    bool              `toml:"ordered"`     // an own effect's tickets of one aggregate go out in the order of their commits
	Keep       string            `toml:"keep"`        // for how long an own effect's finished tickets stay, such as "7d"
	TakesStock *bool             `toml:"takes-stock"` // false: the vendor has not moved the stock of its own orders

	Path       string            `toml:"path"`   // below url
	Paths      string            `toml:"paths"`  // jq: null, or {send, ask, lookup, follow, list}: other paths for this ticket
	Method     string            `toml:"method"` // POST unless given
	Encode     string            `toml:"encode"` // json unless given, or form
	Headers    map[string]string `toml:"headers"`
	MinorUnits string            `toml:"minor-units"`
	Verbatim   bool              `toml:"verbatim"` // the body is the payload, byte for byte

	PayloadHeaders map[string]string `toml:"payload-headers"` // jq for each header of an own effect: its value, from the payload

	WrittenFor string `toml:"written-for"` // the version of the vendor's API that addresses or headers name
	APIVersion string `toml:"api-version"` // another version, which is sent in its place
	APIEnds    string `toml:"api-ends"`    // when the vendor's support ends: a day, or "12 months" from the version's date

	Auth       string `toml:"auth"`        // bearer unless given, basic, a header's name, or such as "Authorization: Token"
	TokenEnv   string `toml:"token-env"`   // of an own effect: the environment variable that holds its token
	ClientFile string `toml:"client-file"` // a client id and its secret, a line each, for tokens that expire
	TokenURL   string `toml:"token-url"`
	TokenAuth  string `toml:"token-auth"`  // how the client names itself there: form unless given, or basic
	Scope      string `toml:"scope"`       // of the tokens that the client asks for
	SecretFile string `toml:"secret-file"` // secrets by which its requests are signed as Standard Webhooks
	SecretEnv  string `toml:"secret-env"`  // of an own effect: the environment variable that holds them

	AskURL     string `toml:"ask-url"`     // a GET before the letter is made; with Ask a POST, by default to url
	Ask        string `toml:"ask"`         // jq: its JSON body; null asks nothing
	ArticleURL string `toml:"article-url"` // a GET whose answer replaces an empty list from ask-url, if $article has another name
	AlsoURL    string `toml:"also-url"`    // a second GET, for a ticket whose goods matter; its answer is $also
	Refs       string `toml:"refs"`        // jq: further refs, from $asked; in a table that asks nothing, for lookups too
	Send       string `toml:"send"`        // jq: the body
	Amend      string `toml:"amend"`       // jq: changes the result of send, so that a table can build on a preset's
	Restocks   string `toml:"restocks"`    // jq: whether this body puts goods back into stock through their order
	Record     string `toml:"record"`      // jq: turns the body of a refund into one that only records money paid by hand, or gives "may pay"
	Answer     string `toml:"answer"`      // jq: the outcome of a send; "as usual" reads it as comanda's own format
	Lookup     string `toml:"lookup"`      // jq: the JSON body that makes a lookup a POST, by default to url
	FollowURL  string `toml:"follow-url"`  // in place of lookup-url once {receipt} is known
	Found      string `toml:"found"`       // jq: the outcome of a lookup
	TrialURL   string `toml:"test-url"`    // a GET that needs the credential and changes nothing; with Test a POST
	Test       string `toml:"test"`        // jq: its JSON body

	ListURL string `toml:"list-url"` // a GET of the payment's refunds before each send; with List a POST, by default to url
	List    string `toml:"list"`     // jq: its JSON body, from the ticket and next
	Listed  string `toml:"listed"`   // jq: {refunds, next} from {status, headers, body, page}, or "not yet", "offline", "denied" or "no list"
	Keyless bool   `toml:"keyless"`  // the list's rows never have our key

	FailsWithin string `toml:"fails-within"` // how long a refund that is done can still fail, such as "720h"

	Delivery string `toml:"delivery"` // of an own effect: at-least-once, or exactly-once, which is the default
	URLEnv   string `toml:"url-env"`  // of an own effect: the environment variable that holds its url

	RemembersRefusals bool   `toml:"remembers-refusals"` // of an own effect: see outbox.EffectPolicy
	RejectStatuses    []int  `toml:"reject-statuses"`    // of an own effect: further 4xx that are rejections
	UnknownStates     string `toml:"unknown-states"`     // of an own effect: done, or review, which is the default
	LookupResult      string `toml:"lookup-result"`      // of an own effect, jq: a step's result, from what Found sees

	// An own effect's values in place of the settings of the same names.
	RetryBudget *int   `toml:"retry-budget"`
	RetryBase   string `toml:"retry-base"`
	RetryMax    string `toml:"retry-max"`
}

// Version is that of the vendor's API, for the target of this name.
func (c Config) Version(name string) apiversion.Version {
	return apiversion.Version{Of: "target " + name, WrittenFor: c.WrittenFor, Chosen: c.APIVersion, Ends: c.APIEnds}.NamedIn(c.Headers, c.Path)
}

// Problem is a fault of one key of a table.
type Problem struct {
	Key, Says string
	Why       error // Says, for translate.In
}

func problem(key string, why error) Problem { return Problem{key, why.Error(), why} }

// Check lists the faults of a table.
func (c Config) Check() (all []Problem) {
	add := func(key, format string, args ...any) {
		all = append(all, problem(key, translate.Errorf(format, args...)))
	}
	oneOf := func(key, value string, allowed ...string) {
		if value != "" && !slices.Contains(allowed, value) {
			add(key, "%s must be one of %s, not %q", key, strings.Join(allowed, ", "), value)
		}
	}
	oneOf("method", strings.ToUpper(c.Method), "POST", "PUT", "PATCH", "DELETE", "GET")
	oneOf("encode", c.Encode, "json", "form")
	oneOf("unknown-states", c.UnknownStates, "done", "review")
	oneOf("token-auth", c.TokenAuth, "form", "basic")
	if c.IsRead() && c.Send != "" && !c.sendsNoBody() {
		add("send", "a GET has no body: leave send out, and put the payload's values into url, as in ?id={.id}")
	}
	for _, status := range c.RejectStatuses {
		if !effect.IsVerdict(status) {
			add("reject-statuses", "reject-statuses takes statuses from 400 to 499 except 401, 408, 425 and 429, not %d", status)
		}
	}
	if c.Encode == "form" && c.Send == "" && !c.IsRead() {
		add("encode", "a form needs send, which gives its fields")
	}
	if c.Verbatim && c.Send != "" {
		add("verbatim", "verbatim sends the payload as it is, and send makes another body: leave one of them out")
	}
	if c.Record != "" && c.Send == "" {
		add("record", "record changes the result of send, which is missing")
	}
	if c.ListURL+c.List != "" && c.Listed == "" {
		add("list-url", "a list of refunds needs listed, which reads its answer")
	}
	if _, err := c.CanFailFor(); err != nil {
		all = append(all, problem("fails-within", err))
	}
	_, ofRetries := c.Retries()
	all = append(all, ofRetries...)
	if _, err := c.KeptFor(); err != nil {
		all = append(all, problem("keep", err))
	}
	if err := c.checkDelivery(); err != nil {
		all = append(all, problem("delivery", err))
	}
	if c.Serves != nil && len(c.Serves) == 0 {
		add("serves", `serves is empty: name some gateways, or write ["*"] for all`)
	}
	if c.Path != "" && c.Path[0] != '/' {
		add("path", "path must begin with /")
	}
	if !c.hasValidAuth() {
		add("auth",
			`auth must be bearer, basic, the name of the header that carries the token, or that name with a scheme, as in "Authorization: Token"`)
	}
	if _, err := mapping.MinorDigits(c.MinorUnits, ""); err != nil {
		add("minor-units", "%s", err)
	}
	if key, err := c.Version("").Check(); err != nil {
		add(key, "%s", err)
	}
	for _, name := range c.Needs {
		if c.With[name] == "" {
			add("with", `%s is missing: write with = { %s = "…" }`, name, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Headers)) {
		switch {
		case !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(c.Headers[name]):
			add("headers", "headers: %q is no header that can be sent", name)
		case strings.EqualFold(name, c.authHeader()) || credentialHeader.MatchString(name):
			add("headers", "headers: %s carries a secret, and headers are kept with each ticket: put it into a token-file, and write auth = %q", name, http.CanonicalHeaderKey(name))
		}
	}
	_, faults := c.compile()
	_, headerFaults := c.compilePayloadHeaders()
	return slices.Concat(all, faults, headerFaults)
}

// IsRead reports whether the table's requests are GETs, which change nothing.
func (c Config) IsRead() bool { return strings.EqualFold(c.Method, http.MethodGet) }

// sendsNoBody reports whether send is the literal null. A null that an expression computes may be a slip.
func (c Config) sendsNoBody() bool { return strings.TrimSpace(c.Send) == "null" && c.Amend == "" }

// authHeader is auth without its scheme.
func (c Config) authHeader() string {
	header, _, _ := strings.Cut(c.Auth, ":")
	return header
}

// authScheme is a short word such as Token or OAuth2, so that a token which is written there by mistake is refused.
var authScheme = regexp.MustCompile(`^[A-Za-z][A-Za-z-]{0,19}[0-9]?$`)

func (c Config) hasValidAuth() bool {
	header, scheme, hasScheme := strings.Cut(cmp.Or(c.Auth, "bearer"), ":")
	if hasScheme && !authScheme.MatchString(strings.TrimSpace(scheme)) {
		return false
	}
	return httpguts.ValidHeaderFieldName(header)
}

var credentialHeader = regexp.MustCompile(`(?i)authorization|cookie|api-?key|token|secret|password`)

// fit is how well a target serves a gateway's name: 0 not at all, 1 as one of any, 2 by name.
func (c Config) fit(gateway string) (best int) {
	if len(c.Serves) == 0 {
		return 1
	}
	for _, pattern := range c.Serves {
		pattern, excludes := strings.CutPrefix(strings.ToLower(pattern), "!")
		switch matches, _ := path.Match(pattern, strings.ToLower(strings.ReplaceAll(gateway, "/", " "))); {
		case !matches:
		case excludes:
			return 0
		case pattern == "*":
			best = max(best, 1)
		case !strings.Contains(gateway, ","): // "stripe, gift_card" was paid in two ways
			best = 2
		}
	}
	return best
}

// Route is the index of the target that serves a gateway's name best, or -1. A shop's only target also takes the tickets
// that name no gateway.
func Route(all []Config, gateway string) int {
	if len(all) == 1 && gateway == "" {
		return 0
	}
	chosen, best := -1, 0
	for i, c := range all {
		if fit := c.fit(gateway); fit > best {
			chosen, best = i, fit
		}
	}
	return chosen
}
