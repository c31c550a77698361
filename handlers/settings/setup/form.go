package setup

import (
	"cmp"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/settings/target"
	"comanda/handlers/shop/source"
	"comanda/store/outbox"
)

// The types of fields.
const (
	typeText    = "text"
	typeAddress = "address"
	typeList    = "list" // texts with commas between
	typeSwitch  = "switch"
	typeChoice  = "choice"
	typeSecret  = "secret" // goes into a file of its own, which the key KEY-file names
)

// Field is one input of a form. Keys that are no field can't be changed from the console.
type Field struct {
	Key, Type string
	Value     string // never a secret
	Default   string
	Choices   []string
	Required  bool
	Rare      bool     // few shops need it
	Stored    bool     // it has a secret value, which an empty input keeps
	Override  Override // if By is set, the field can't be changed
}

// Ref names a table. Without a Name it is a further source or gateway.
type Ref struct {
	Kind, Name string
	Preset     string // of a new table, or another one for a target; "" keeps the table's
}

// Form is the form of one table.
type Form struct {
	Ref
	File
	Exists bool
	Vendor string // the preset in effect, or ""
	About  string // the preset's own words
	Lists  bool   // a source whose vendor has a list of orders, so that a webhook is optional
	Lender string // the source whose address and key a new target shares unless others are given, or ""
	Unpaid string // of a source: an unpaid order without credit "waits", is "declined", or "never" comes
	Fields []Field

	table, lender table
	needsAddress  bool // a source's key is of no use without the shop's address
}

// Presets lists the presets that a shop is offered for a kind of table.
func Presets(kind string) []string {
	switch kind {
	case Source:
		return source.Presets()
	case Effect:
		return slices.DeleteFunc(target.Presets(kind), isForWorkflows)
	}
	return target.Presets(kind)
}

// isForWorkflows reports whether an effect's preset needs a payload that a step writes. A shop's rule can't give it one.
func isForWorkflows(preset string) bool {
	table, _ := target.Merged(Effect, map[string]any{"preset": preset}) // it was just listed
	return table["vendor"] == nil && !slices.Contains(target.Presets("any"), preset)
}

// Form returns a table's form, outbox.ErrNotFound, or a *Refusal if the file can't be read.
func (e *Editor) Form(r Ref) (*Form, error) {
	file, d, err := e.read()
	if err != nil {
		return nil, err
	}
	if !slices.Contains(e.kinds(), r.Kind) {
		return nil, outbox.ErrNotFound
	}
	t, err := d.find(r.Kind, r.Name)
	if err != nil {
		return nil, err
	}
	if r.Kind == Alert || (r.Kind == Source && r.Name != "") || r.Preset == source.PresetName(t.values["preset"]) {
		r.Preset = ""
	}
	if (r.Preset != "" || r.Name == "") && !slices.Contains(Presets(r.Kind), r.Preset) {
		return nil, outbox.ErrNotFound
	}
	f := &Form{Ref: r, File: file, Exists: len(t.values) > 0, Vendor: cmp.Or(r.Preset, t.values["preset"]), table: t}
	switch r.Kind {
	case Source:
		f.sourceFields(len(d.tables(Source)) == 0)
	case Alert:
		f.Fields = []Field{{Key: "url", Type: typeAddress, Required: true}, {Key: "format", Type: typeChoice, Choices: []string{"json", "text"}, Default: "json"}}
	default:
		f.targetFields()
	}
	for i := range f.Fields {
		f.fill(&f.Fields[i], e.opt.Overrides)
	}
	if r.Kind != Source {
		f.findLender(d)
	}
	return f, nil
}

// add adds a field if it is wanted, or the table has its key already.
func (f *Form) add(wanted bool, field Field) {
	if wanted || f.table.values[field.fileKey()] != "" {
		f.Fields = append(f.Fields, field)
	}
}

func (f Field) fileKey() string {
	if f.Type == typeSecret {
		return f.Key + "-file"
	}
	return flat(f.Key)
}

// firstSource is the name of a first source that is given none.
const firstSource = "shop"

// CopiesNothing is the key by which a source says that none of its records is a copy of another refund.
const CopiesNothing = "copies-nothing"

func (f *Form) sourceFields(first bool) {
	p, _ := source.Preset(f.Vendor) // a source with a map of its own has none
	f.About = p.About
	mapped, hasAPI := p.Map != "" || f.Vendor == "", p.Auth != ""
	f.needsAddress = hasAPI && p.URL == ""
	if f.Name == "" && first {
		f.add(true, Field{Key: "name", Type: typeText, Default: firstSource, Rare: true})
	} else if f.Name == "" {
		f.add(true, Field{Key: "name", Type: typeText, Required: true})
	}
	for _, name := range p.Needs {
		f.add(true, Field{Key: "with." + name, Type: typeText, Required: true})
	}
	f.add(hasAPI, Field{Key: "url", Type: typeAddress, Default: p.URL, Rare: p.URL != ""})
	f.add(hasAPI, Field{Key: "token", Type: typeSecret, Required: p.NeedsLookup(), Rare: p.TokenURL != "" && !p.NeedsLookup()})
	f.add(p.TokenURL != "", Field{Key: "client", Type: typeSecret})
	f.Lists = hasList(p, f.table)
	f.add(cmp.Or(f.table.values["signature"], p.Signature) != "none", Field{Key: "secret", Type: typeSecret, Required: !f.Lists, Rare: f.Lists})
	f.add(p.Signature == "square", Field{Key: "webhook-url", Type: typeText, Required: !f.Lists, Rare: f.Lists})
	f.creditFields(p, mapped)
	f.add(mapped, Field{Key: "trial", Type: typeSwitch})
	f.add(p.PaymentIDs == nil || !*p.PaymentIDs, Field{Key: "own-sales", Type: typeSwitch, Rare: first})
	f.add(mapped, Field{Key: CopiesNothing, Type: typeSwitch, Rare: true})
}

// hasList reports whether a source's preset or table names a list of orders.
func hasList(preset source.Config, t table) bool {
	return preset.HasList() || t.values["pull-list"] != ""
}

var hostPlaceholder = regexp.MustCompile(`^https?://[^/]*\{(\w+)\}`)

func (f *Form) targetFields() {
	p, _ := target.Merged(f.Kind, map[string]any{"preset": f.Vendor}) // a table may have no preset
	f.About = plain(p["about"])
	address, refunds := plain(p["url"]), f.Kind == outbox.LedgerRefund
	f.add(true, Field{Key: "url", Type: typeAddress, Default: address, Required: address == "", Rare: address != ""})
	f.add(true, Field{Key: "token", Type: typeSecret, Required: p["auth"] != nil && p["token-url"] == nil})
	f.add(p["token-url"] != nil, Field{Key: "client", Type: typeSecret})
	needs, _ := p["needs"].([]any)
	for _, name := range needs {
		f.add(true, Field{Key: "with." + plain(name), Type: typeText, Required: true})
	}
	if m := hostPlaceholder.FindStringSubmatch(address); m != nil {
		f.add(true, Field{Key: "with." + m[1], Type: typeText})
	}
	cautious := f.table.values["delivery"] != string(outbox.AtLeastOnce) // that mode refuses lookup-url and key-ttl
	f.add(cautious && p["auth"] == nil, Field{Key: "lookup-url", Type: typeAddress})
	f.add(refunds, Field{Key: "limit", Type: typeList})
	f.add(refunds, Field{Key: "name", Type: typeText, Rare: true})
	f.add(refunds, Field{Key: "serves", Type: typeList, Default: plain(p["serves"]), Rare: true})
	for _, key := range []string{"timeout", "rate", "key-ttl"} {
		usual := cmp.Or(plain(p[key]), f.table.defaults[key])
		f.add(cautious || key != "key-ttl", Field{Key: key, Type: typeText, Default: usual, Rare: key != "key-ttl" || usual != ""})
	}
}

// fill gives a field its value of today.
func (f *Form) fill(field *Field, overrides map[string]Override) {
	value := f.table.values[field.fileKey()]
	field.Override = overrides[f.Kind+"-"+field.fileKey()]
	if fromEnv, is := f.table.urlFromEnv(); is && field.Key == "url" {
		field.Override = fromEnv
	}
	switch {
	case f.Preset != "" && (field.Type == typeAddress || field.Type == typeSecret): // those of the former vendor
	case field.Type == typeSecret || holdsSecret(f.Kind, field.Key, value):
		field.Stored = f.table.withDefaults()[field.fileKey()] != ""
	case field.Key == "unknown":
		field.Value = f.creditChoice()
	case field.Key == "trial" && !f.Exists:
		field.Value = "true"
	case field.Key == "key-ttl" && (f.Preset != "" || !f.Exists): // a former vendor's time says nothing about this one
		if field.Default == "" {
			field.Value = "0s"
		}
	case field.Type == typeChoice:
		field.Value = cmp.Or(value, field.Default)
	default:
		field.Value = value
	}
	field.Required = field.Required && !field.Stored
}

// urlFromEnv reports whether a table has url-env. The console then shows the variable, and neither reads nor changes its value.
func (t table) urlFromEnv() (Override, bool) {
	variable := t.values["url-env"]
	if strings.Contains(variable, "/") { // an address in the wrong key, which may hold a secret
		variable = "…"
	}
	return Override{By: variable, Value: "$" + variable}, variable != ""
}

// Refill puts the inputs of a refused form back. It returns those that hold a secret instead, since no page may show them.
func (f *Form) Refill(inputs url.Values) (secrets url.Values) {
	secrets = url.Values{}
	for i, field := range f.Fields {
		value := inputs.Get(field.Key)
		isTypedSecret := field.Type == typeSecret && (f.State == Managed || value != "true") // other files get a tick
		if !isTypedSecret && !holdsSecret(f.Kind, field.Key, value) {
			f.Fields[i].Value = value
		} else if strings.TrimSpace(value) != "" {
			secrets.Set(field.Key, value)
		}
	}
	if secrets.Has("client") {
		secrets.Set("client-id", inputs.Get("client-id"))
	}
	if secrets.Has("token") || secrets.Has("client") {
		secrets.Set(routeKey, routeOf(inputs))
	}
	return secrets
}

// AddSecrets fills a form's empty inputs with the secrets that Refill has returned. A new token or client replaces both. It
// returns a Refusal, and leaves those two out, if they would go to another address than they were typed for.
func AddSecrets(inputs, secrets url.Values) error {
	isEmpty := func(key string) bool { return strings.TrimSpace(inputs.Get(key)) == "" }
	for key := range secrets {
		if isEmpty(key) && key != "token" && key != "client" && key != routeKey {
			inputs.Set(key, secrets.Get(key))
		}
	}
	hasNewCredential := !isEmpty("token") || !isEmpty("client")
	if hasNewCredential || !secrets.Has(routeKey) {
		return nil
	}
	if routeOf(inputs) != secrets.Get(routeKey) {
		return &Refusal{Code: "moved", Key: "token"}
	}
	for _, key := range []string{"token", "client"} {
		if secrets.Has(key) {
			inputs.Set(key, secrets.Get(key))
		}
	}
	return nil
}

// routeKey has the result of routeOf among the secrets of a refused form.
const routeKey = "route"

// routeOf encodes the inputs that decide where a request goes.
func routeOf(inputs url.Values) string {
	route := maps.Clone(inputs)
	maps.DeleteFunc(route, func(key string, _ []string) bool { return !routing.MatchString(key) || key == unpaidWays })
	return route.Encode()
}

// holdsSecret reports whether a value is an address with a password or a query, or one whose path is its secret.
func holdsSecret(kind, key, value string) bool {
	return strings.HasSuffix(key, "url") && (kind == Alert || (kind != Source && outbox.Redact(kind, value, value) != value) ||
		strings.ContainsAny(keyQuery.ReplaceAllString(value, ""), "?@#"))
}

// keyQuery is a query that only carries a placeholder.
var keyQuery = regexp.MustCompile(`\?\w+=\{\w+\}$`)

// AddsSecret reports whether the inputs make a source or a gateway, or give a secret. Localhost closes by each of them.
func (f *Form) AddsSecret(inputs url.Values) bool {
	if inputs.Has("remove") {
		return false
	}
	hasSecret := slices.ContainsFunc(f.Fields, func(field Field) bool { return field.Type == typeSecret && inputs.Get(field.Key) != "" })
	return hasSecret || f.Kind == Source || f.Kind == outbox.LedgerRefund
}
