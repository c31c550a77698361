package source

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/handlers/access/signature"
	"comanda/schema/translate"
)

// Problem is one thing in a [[source]] that can't stay as it is.
type Problem struct {
	Key  string // under which it stands, such as "secret-file" or "pull"; the name's when a key is missing
	Says string // a sentence with what to do
	Why  error  // Says, for translate.In
}

// validName matches names that need no escaping in a path, and are short enough to leave room for the ids behind it.
var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,19}$`)

// Check lists everything that is wrong with a source as it was written, before Merged; nothing is opened for it.
func (c Config) Check() []Problem {
	var all problems
	c.checkName(&all)
	if c.AddsTickets() {
		c.checkTicketSource(&all)
		return all
	}
	merged, err := c.Merged()
	switch {
	case c.Preset == "" && c.Map == "":
		all.add("name", "give a preset, or a map of your own: `comanda preset` lists the vendors that there are presets for")
		return all
	case c.Preset != "" && c.Map != "":
		all.add("map", "give preset or map, not both: to change a mapping, copy what `comanda preset %s` prints and leave preset out", c.Preset)
	case err != nil:
		all.add("preset", "%s", err)
		return all
	}
	merged.checkRules(&all)
	merged.checkNeeds(&all)
	if key, err := merged.Version().Check(); err != nil {
		all.add(key, "%s", err)
	}
	merged.checkSigner(&all)
	merged.checkCredit(&all)
	merged.checkAtOnce(&all)
	merged.checkCatchUp(&all)
	merged.checkBounds(&all)
	c.checkSecrets(&all)
	merged.checkAPI(&all, c.Pull != nil && c.Pull.Every != Duration{Given: true})
	return all
}

type problems []Problem

func (p *problems) add(key, says string, args ...any) {
	why := translate.Errorf(says, args...)
	*p = append(*p, Problem{key, why.Error(), why})
}

func (c Config) checkName(all *problems) {
	switch {
	case c.Name == "" && c.AddsTickets():
		all.add("name", `give the source a name, such as name = "stripe": its webhooks come to /webhooks/stripe`)
	case c.Name == "":
		all.add("name", "give the source a name, such as name = \"shop\": its orders come to /webhooks/shop/orders")
	case !validName.MatchString(c.Name):
		all.add("name", "the name must be 1 to 20 of a-z, 0-9 and -, and not begin with -, not %q", c.Name)
	case c.Name == "orders":
		all.add("name", "the name \"orders\" would be mistaken for /webhooks/orders: take another one, such as \"shop\"")
	}
}

func (c Config) checkNeeds(all *problems) {
	for _, need := range c.Needs {
		if c.With[need] == "" {
			all.add("with", "%s needs %s: write with = { %s = \"…\" }", c.Preset, need, need)
		}
	}
}

func (c Config) checkSigner(all *problems) {
	if c.Signature != "" && !slices.Contains(signature.Schemes(), c.Signature) {
		all.add("signature", "there is no signature %q: take one of %s", c.Signature, strings.Join(signature.Schemes(), ", "))
	}
	if c.ByList() {
		return
	}
	if c.Signature == "square" && c.WebhookURL == "" {
		all.add("name", "give webhook-url, the address as it stands at Square, letter by letter: Square signs it too")
	}
	switch {
	case c.Signature == "":
		all.add("signature", "say who signs, such as signature = \"hmac\", or \"none\" for a sender with a token of the role send")
	case c.Signature == "none" && c.SecretFile != "":
		all.add("secret-file", "leave it out: signature = \"none\" checks no secret")
	case c.Signature != "none" && c.SecretFile == "":
		all.add("name", "give secret-file, the file with the secret that the vendor shows for the webhook, a line each where there are several%s", c.orByList())
	}
}

// orByList names the way without a webhook, where the vendor has one.
func (c Config) orByList() translate.Phrase {
	switch {
	case c.Pulls():
		return "; or leave webhook-url out, and orders come from the vendor's list alone"
	case c.HasList() && !c.hasKey():
		return "; or give token-file or client-file, the key to the vendor's API, and orders come from its list without a webhook"
	}
	return ""
}

// secretName matches names whose values must not stand in the file.
var secretName = regexp.MustCompile(`(?i)^authorization$|secret|passw|token|api-?key`)

// checkSecrets searches the tables with free key names for secrets. The values are not repeated.
func (c Config) checkSecrets(all *problems) {
	for key, table := range map[string]map[string]string{"with": c.With, "api-headers": c.APIHeaders} {
		for _, name := range slices.Sorted(maps.Keys(table)) {
			if secretName.MatchString(name) {
				all.add(key, "%s looks like a secret, and secrets live in files: put it into one and write token-file = \"the file's name\"", name)
			}
		}
	}
}

var unknownChoices = []string{"refund", "review", "accept"}

func (c Config) checkCredit(all *problems) {
	if c.Unknown == "" {
		return
	}
	if !slices.Contains(unknownChoices, c.Unknown) {
		all.add("unknown", "it must be %s, not %q", strings.Join(unknownChoices, ", "), c.Unknown)
	}
	if c.Credit != nil && !*c.Credit && c.Unknown == "refund" {
		all.add("unknown", "write accept or review, or leave credit = false out: with that line no paid order is refunded, and unknown is about unpaid orders alone")
	}
}

// checkAtOnce refuses settings that would let an order wait where its sender is told the decision at once.
func (c Config) checkAtOnce(all *problems) {
	if c.Map != "" {
		return
	}
	if c.Trial {
		all.add("trial", "leave it out: orders in comanda's own format are decided as they come. `comanda source test` tries one")
	}
	if c.CopiesNothing {
		all.add("copies-nothing", "leave it out: orders in comanda's own format tell of no refunds")
	}
	if c.Unknown == "review" {
		all.add("unknown", "write refund or accept: orders in comanda's own format are decided as they come, and none can need attention")
	}
}

// leastCatchUp is twice the time between two signs of life of a running server.
const leastCatchUp = 2 * time.Hour

func (c Config) checkCatchUp(all *problems) {
	if c.CatchUp.Given && c.CatchUp.Duration < leastCatchUp {
		all.add("catch-up", "give at least 2h: comanda notes once an hour that it runs, and a shorter time would be taken for a stop")
	}
}

// hasKey reports whether the vendor's API can be asked.
func (c Config) hasKey() bool { return c.TokenFile != "" || c.ClientFile != "" }

// NeedsLookup reports whether deliveries can't be read without a key to the vendor's API.
func (c Config) NeedsLookup() bool { return c.Ask != "" && !c.AskOptional }

// Pulls reports whether the vendor's list of orders is asked: a preset's list is once there is a key for it.
func (c Config) Pulls() bool {
	if !c.hasKey() || !c.HasList() {
		return false
	}
	return c.Pull.Every.Duration > 0 || (!c.Pull.Every.Given && !(c.Pull.Wider && c.hasWebhook()))
}

func (c Config) hasWebhook() bool {
	return c.SecretFile != "" || c.WebhookURL != "" || c.Signature == "none"
}

// HasList reports whether the vendor has a list of orders.
func (c Config) HasList() bool { return c.Pull != nil && c.Pull.List != "" }

// ByList reports whether orders come from the vendor's list alone: it is asked, and no setting speaks of a webhook.
func (c Config) ByList() bool {
	return c.Pulls() && c.Map != "" && !c.hasWebhook()
}

// checkAPI requires the settings that look-ups and lists need. pull is whether the shop itself asks for a list.
func (c Config) checkAPI(all *problems, pull bool) {
	if c.TokenFile != "" && c.ClientFile != "" {
		all.add("client-file", "give token-file or client-file, not both: a token that stays, or a client whose tokens expire")
	}
	if c.ClientFile != "" && c.TokenURL == "" {
		all.add("client-file", "give token-url too, where a token is had for the client")
	}
	if pull && (c.Pull.List == "" || c.Pull.Items == "") {
		all.add("pull", "give list and items, the address of the vendor's list of orders and where they stand in its answer")
	}
	if c.Records != nil && (c.Records.List == "" || c.Records.Items == "") {
		all.add("records", "give list and items, the address of one order's refunds and where they stand in its answer")
	}
	if c.Pull != nil && c.Pull.Limit < 0 {
		all.add("pull", "limit is the number of orders a page: give 1 or more")
	}
	if !c.NeedsLookup() && !pull && !c.hasKey() {
		return
	}
	why := translate.Phrase("orders are looked up there")
	if !c.NeedsLookup() && pull {
		why = "the list of orders is asked there; or leave [source.pull] out"
	}
	if c.URL == "" {
		all.add("name", "give url, the address of the vendor's API, such as \"https://shop.example\": %s", why)
	}
	if !c.hasKey() {
		all.add("name", "give token-file or client-file, the file with the key to the vendor's API: %s", why)
	}
}
