package cli

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/shop/apiversion"
	"comanda/handlers/shop/source"
	"comanda/schema/effect"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// meaning describes the settings as a server would use them.
type meaning struct {
	File     string              `json:"file,omitempty"`     // "" without one
	Database string              `json:"database,omitempty"` // on PostgreSQL, without its secrets
	Sources  []sourceMeaning     `json:"sources"`
	Targets  []targetMeaning     `json:"targets"`
	Webhook  string              `json:"webhook_refunds_paid,omitempty"` // which paid orders of /webhooks/orders are refunded
	Rules    []shop.Rule         `json:"rules,omitempty"`
	APIs     []apiversion.Report `json:"api_versions,omitempty"`
	Classify string              `json:"classify"`
	Login    string              `json:"login,omitempty"` // why the machine itself needs one
	Warnings []string            `json:"warnings"`
	Problems []config.Problem    `json:"problems"`

	TicketSources []ticketSourceMeaning `json:"ticket_sources,omitempty"`

	Workflows []workflow.Definition `json:"workflows,omitempty"`
	Periodic  []runs.Periodic       `json:"periodic,omitempty"`

	hasShop bool // without one, the text leaves out the defaults for orders; the JSON always has them
}

type sourceMeaning struct {
	Name      string `json:"name"`
	Address   string `json:"address"` // path at the server; "" without a webhook
	Preset    string `json:"preset,omitempty"`
	AtVendor  string `json:"at_vendor,omitempty"`
	Signature string `json:"signature"`
	Credit    string `json:"credit"`
	LooksUp   bool   `json:"looks_up"` // asks the vendor before the mapping
	Pulls     bool   `json:"pulls"`
	HasList   bool   `json:"has_list"`        // of orders at the vendor, for pulls
	ByList    bool   `json:"by_list"`         // orders come from the list alone
	Every     string `json:"every,omitempty"` // between two pulls
	Trial     bool   `json:"trial"`

	QuickEvery string `json:"quick_every,omitempty"` // between two pulls while orders come, where that is less

	CopiesNothing bool   `json:"copies_nothing"`
	RefundsPaid   string `json:"refunds_paid,omitempty"` // which paid orders are refunded for a credit limit
}

type targetMeaning struct {
	Name    string   `json:"name"`
	Mode    string   `json:"mode"` // "real", "simulated", or "held" for refunds that wait for a person
	Address string   `json:"address,omitempty"`
	Notes   []string `json:"notes,omitempty"` // its preset, and how it is kept from acting twice
}

// tell says what a server would do with its settings.
func (m *meaning) tell(c settings.ServeConfig, targets []string) {
	m.Sources, m.Targets = []sourceMeaning{}, []targetMeaning{}
	if db.IsURL(c.DB) {
		m.Database = db.Redact(c.DB)
	}
	for _, one := range c.Sources {
		m.Sources = append(m.Sources, meaningOf(one))
	}
	for _, one := range c.TicketSources {
		m.TicketSources = append(m.TicketSources, ticketSourceMeaning{one.Name, "/webhooks/" + one.Name, one.Signature, one.Tickets})
	}
	m.tellPaidRefunds(c)
	for _, name := range settings.TargetNames(targets, c.Remote.Targets) {
		t := targetMeaning{Name: name, Mode: "simulated"}
		if i := slices.IndexFunc(c.Remote.Targets, func(t settings.TargetConfig) bool { return t.Name == name }); i >= 0 {
			t.Mode, t.Address = "real", withoutSecret(name+"-url", c.Remote.Targets[i].URL)
			target := c.Remote.Targets[i]
			t.Notes = slices.Concat(notesOn(target), notesOnApp(target, c.Remote.Targets), notesOnStock(target, c.Remote.ShopStocks))
		} else if name == outbox.LedgerRefund && len(settings.Gateways(c.Remote.Targets)) > 0 {
			t.Mode, t.Address = "real", outbox.SeveralGateways
		} else if name == outbox.LedgerRefund && !c.IsLesson() {
			t.Mode = "held"
		}
		for _, limit := range c.Remote.RefundLimits {
			if name == outbox.LedgerRefund {
				t.Notes = append(t.Notes, "refunds beyond "+limit.Text+" need attention")
			}
		}
		m.Targets = append(m.Targets, t)
	}
	m.Rules = c.Remote.Rules
	m.tellWorkflows(c.Remote)
	m.Classify = "by the built-in rules"
	if hasClassifyRules(c) {
		m.Classify = "by the rules of this file"
	}
	if c.Classify.URL != "" {
		m.Classify += ", then by the model " + c.Classify.Model + " at " + withoutSecret("classify-url", c.Classify.URL)
	}
	m.Warnings = append([]string{}, c.Warnings...)
	m.warnOfMissingKeyTTLs(c.Remote.Targets)
	m.Warnings = append(m.Warnings, failWhenAdvice(m.Workflows)...)
	if m.Problems == nil {
		m.Problems = []config.Problem{}
	}
}

func hasClassifyRules(c settings.ServeConfig) bool {
	return c.Classify.Families != nil || c.Classify.NormalFrom != nil || c.Classify.HighFrom != nil
}

// warnOfMissingKeyTTLs adds the warning that a start would log.
func (m *meaning) warnOfMissingKeyTTLs(targets []settings.TargetConfig) {
	var names []string
	for _, t := range targets {
		if !t.StatesKeyTTL && t.LookupURL == "" && t.Policy().Delivery != outbox.AtLeastOnce {
			names = append(names, t.Name)
		}
	}
	if len(names) > 0 {
		slices.Sort(names)
		m.Warnings = append(m.Warnings, effect.NoKeyTTLWarning+" ("+strings.Join(names, ", ")+")")
	}
}

// tellPaidRefunds says of each way in which paid orders it refunds for a credit limit.
func (m *meaning) tellPaidRefunds(c settings.ServeConfig) {
	for _, rule := range c.PaidRefunds() {
		i := slices.IndexFunc(m.Sources, func(s sourceMeaning) bool { return s.Name == rule.Source })
		if i < 0 {
			m.Webhook = rule.String()
		} else {
			m.Sources[i].RefundsPaid = rule.String()
		}
	}
}

// notesOnStock names the sources whose own shop a target is.
func notesOnStock(t settings.TargetConfig, shops []shop.ShopStock) (all []string) {
	for _, s := range shops {
		if t.Name == outbox.LedgerInventory && t.URL == s.Inventory {
			all = append(all, "the orders of source "+s.Source+" are left to this shop, which takes their stock itself; all others move it")
		} else if outbox.Family(t.Name) == outbox.LedgerRefund && t.URL == s.Refund {
			all = append(all, "its refunds put back the stock of source "+s.Source)
		}
	}
	return all
}

func notesOn(t settings.TargetConfig) (all []string) {
	c := t.Table()
	if c.Preset != "" {
		all = append(all, "preset "+c.Preset)
	}
	if c.URLEnv != "" {
		all = append(all, "its address comes from the environment variable "+c.URLEnv)
	}
	if c.TokenEnv != "" {
		all = append(all, "its token comes from the environment variable "+c.TokenEnv)
	}
	if c.SecretEnv != "" {
		all = append(all, "its secret comes from the environment variable "+c.SecretEnv)
	}
	if t.Effect && strings.Contains(t.URL, "{order_id}") {
		all = append(all, "{order_id} in its address is the ticket's aggregate; the payload's member is {.order_id}")
	}
	for _, key := range slices.Sorted(maps.Keys(t.Inherited)) {
		all = append(all, "from [effect-defaults]: "+key+" = "+shownDefault(key, t.Inherited[key]))
	}
	if len(c.Serves) > 0 {
		all = append(all, "serves payments by "+strings.Join(c.Serves, ", ")+"; others go to another gateway, or to review")
	}
	if t.Records() {
		all = append(all, "money that goes back by hand for this shop's orders is recorded there if the order's payment method is known to pay nothing on a record, "+
			"or is listed in with.record; otherwise a person is asked")
	}
	if t.Dialect != nil && t.Dialect.At.List != "" {
		all = append(all, "before each send the payment's refunds are read")
	}
	if c.IsRead() {
		return append(all, "a GET: it is never in doubt, and is repeated until the retry budget is spent")
	}
	if c.Mode() == outbox.AtLeastOnce {
		return append(all, "delivery at-least-once: a 2xx is done unless its body reports a failure; after a lost answer the same key again, until the retry budget is spent")
	}
	if t.Effect && t.Name != outbox.Centre {
		guarantee := "exactly-once"
		if t.KeyTTL == 0 {
			guarantee = "at-most-once"
		}
		all = append(all, "delivery "+guarantee)
	}
	steps := "after a lost answer:"
	if t.KeyTTL > 0 {
		steps += fmt.Sprintf(" the same key again within %s, then", t.KeyTTL/2)
	}
	if t.LookupURL != "" {
		steps += " a lookup, then"
	}
	return append(all, steps+" a person")
}

// notesOnApp has the keys that an effect has from [app]. Only the first such effect shows those of the protocol.
func notesOnApp(t settings.TargetConfig, targets []settings.TargetConfig) (all []string) {
	if t.FromApp == nil {
		return nil
	}
	first := targets[slices.IndexFunc(targets, func(other settings.TargetConfig) bool { return other.FromApp != nil })]
	protocol := config.ProtocolKeys(t.Name)
	var likeFirst []string
	for _, key := range slices.Sorted(maps.Keys(t.FromApp)) {
		switch isProtocol := reflect.DeepEqual(t.FromApp[key], protocol[key]); {
		case !isProtocol:
			all = append(all, "from [app]: "+key+" = "+shownDefault(key, t.FromApp[key]))
		case t.Name == first.Name || first.FromApp[key] == nil:
			all = append(all, fmt.Sprintf("from [app]: %s = %v", key, protocol[key]))
		default:
			likeFirst = append(likeFirst, key)
		}
	}
	if len(likeFirst) > 0 {
		all = append(all, "from [app], as for "+first.Name+": "+strings.Join(likeFirst, ", "))
	}
	return all
}

// shownDefault is a value of [effect-defaults] or [app]. Addresses, headers and the bodies of requests may hold a secret.
func shownDefault(key string, value any) string {
	_, isTable := value.(map[string]any)
	buildsRequest := slices.Contains([]string{"send", "amend", "ask", "refs", "lookup", "test"}, key)
	if isTable || buildsRequest || strings.HasSuffix(key, "url") {
		return "…"
	}
	return config.Setting{Value: value}.Text()
}

func meaningOf(c source.Config) sourceMeaning {
	m := sourceMeaning{Name: c.Name, Address: "/webhooks/" + c.Name + "/orders", Preset: c.Preset, AtVendor: c.About, Signature: c.Signature,
		LooksUp: c.NeedsLookup(), Pulls: c.Pulls(), HasList: c.HasList(), ByList: c.ByList(), Trial: c.Trial, CopiesNothing: c.CopiesNothing}
	if m.Pulls {
		m.Every = c.Pace(m.ByList).String()
	}
	if m.ByList {
		m.Address, m.AtVendor, m.Signature = "", "", ""
		if pace, lasts := c.QuickPace(); lasts > 0 {
			m.QuickEvery = pace.String()
		}
	}
	switch {
	case c.Credit != nil && !*c.Credit && c.Unknown == "accept":
		m.Credit = "paid orders are accepted: no credit is asked for. Unpaid ones are held to the customer's limit, if there is one"
	case c.Credit != nil && !*c.Credit:
		m.Credit = "paid orders are accepted: no credit is asked for. Unpaid ones need a limit that covers them"
	case c.Unknown == "accept":
		m.Credit = "orders of customers without a limit are accepted"
	case c.Unknown == "review":
		m.Credit = "orders of customers without a limit need attention"
	default:
		m.Credit = "orders of customers without a limit are refunded"
	}
	return m
}

// explain prints the meaning for a person, problems last.
func (s *session) explain(m meaning) {
	if m.File == "" && m.Database != "" {
		s.printf("There is no file of settings: comanda.toml in this directory would be one.\n\n")
	} else if m.File == "" {
		s.printf("There is no file of settings: comanda.toml beside comanda.db would be one.\n\n")
	} else {
		s.printf("%s\n\n", s.show(m.File))
	}
	if m.Database != "" {
		s.printf("%-22s %s\n", "database", s.show(m.Database))
	}
	for _, one := range m.Sources {
		s.explainSource(one)
	}
	for _, one := range m.TicketSources {
		s.explainTicketSource(one)
	}
	if m.hasShop && m.Webhook != "" {
		s.printf("%-22s %s\n", "/webhooks/orders", m.Webhook)
	}
	for _, t := range m.Targets {
		if !m.hasShop && !outbox.IsOwnEffect(t.Name) {
			continue
		}
		what := "simulated: nothing leaves this file"
		if t.Mode == "real" {
			what = "REAL: " + t.Address
		} else if t.Mode == "held" {
			what = "no gateway: each refund needs attention"
		} else if len(m.Problems) > 0 {
			what = "simulated, unless a problem below is about it"
		}
		s.printf("%-22s %s\n", "target "+t.Name, s.show(what))
		for _, note := range t.Notes {
			s.printf("%-22s %s\n", "", s.show(note))
		}
	}
	for _, r := range m.APIs {
		s.printf("%-22s %s\n", "API version", s.show(r.Of+": "+r.Summary()))
	}
	s.explainWorkflows(m)
	for _, r := range m.Rules {
		s.printf("%-22s gives a ticket for %s\n", "rule "+r.On, r.Ticket)
	}
	if m.hasShop {
		s.printf("%-22s %s\n", "classification", s.show(m.Classify))
	}
	if m.Login != "" {
		s.printf("%-22s %s\n", "login", m.Login)
	}
	for _, w := range m.Warnings {
		s.printf("%-22s %s\n", "warning", s.show(w))
	}
	s.printf("\n%s\n", plural(len(m.Problems), "problem"))
	for _, p := range m.Problems {
		s.printf("  %s\n", s.show(p.String()))
	}
}

func (s *session) explainSource(one sourceMeaning) {
	line := func(left, right string) { s.printf("%-22s %s\n", s.show(left), s.show(right)) }
	if one.ByList {
		line("source "+one.Name, "orders come from the vendor's list, which is read every "+one.Every)
	} else {
		line("source "+one.Name, "orders come to POST "+one.Address)
	}
	if one.QuickEvery != "" {
		line("", "that keeps within the vendor's allowance of requests; while orders come, it is read every "+one.QuickEvery)
	}
	if one.Preset != "" {
		line("", "preset "+one.Preset)
	}
	if one.AtVendor != "" {
		line("", "at the vendor, switch on: "+one.AtVendor)
	}
	if one.Signature != "" {
		line("", "signature "+one.Signature)
	}
	if one.Signature == "none" {
		line("", "its sender needs a token of `comanda token add NAME --role send`, unless localhost is open to it")
	}
	line("", one.Credit)
	if one.RefundsPaid != "" {
		line("", one.RefundsPaid+"; with credit = false only unpaid orders are held to a limit")
	}
	switch {
	case one.ByList:
		line("", "no webhook is taken, and no port or tunnel is needed; with secret-file, a webhook brings orders sooner")
	case one.Pulls:
		line("", "orders whose webhook never came are looked for at the vendor every "+one.Every)
	case one.HasList && one.LooksUp: // it has a key
		line("", "orders whose webhook never came are not looked for: every = \"15m\" under [source.pull] has the vendor's list read, with all sales of the account")
	case one.HasList:
		line("", "orders whose webhook never came are not looked for: that needs url, and token-file or client-file")
	default:
		line("", "orders whose webhook never came are not looked for: there is no list to ask")
	}
	if one.CopiesNothing {
		line("", "it copies nothing: each refund that it records without a known id counts by itself")
	}
	if one.Trial {
		line("", "on trial: orders are kept and mapped, and nothing is decided")
	}
	s.printf("\n")
}
