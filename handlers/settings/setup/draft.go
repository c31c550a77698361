package setup

import (
	"crypto/rand"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// draft is a change of one table that is not written yet.
type draft struct {
	table         table
	before, after string
	removes       bool
	assignments   []assignment
	files         []SecretFile
	untested      bool
	alert         string // the message that tests the alerts

	parts   []*draft     // of a change of several tables: the draft of each
	prepare func() error // runs before the new text is checked; may be nil
}

// SecretFile is a new file for a secret. Its name is never a person's choice, and never that of an older file.
type SecretFile struct {
	Key, Path string
	content   string
}

const mostInput = 4000 // bytes

var (
	sourceName  = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,19}$`)
	httpAddress = regexp.MustCompile(`^https?://[^/?#@ ]+([/?][^# ]*)?$`)
)

// draft turns a form's inputs into the next text of the file.
func (e *Editor) draft(f *Form, c Change) (d *draft, err error) {
	d = &draft{table: f.table, before: f.text, removes: c.Remove, untested: c.Untested, alert: c.Alert}
	if c.Remove {
		d.after, err = f.table.remove(f.text)
		return d, err
	}
	if f.Preset != "" {
		d.set("preset", f.Preset)
	}
	for _, field := range f.Fields {
		if field.Override.By != "" {
			continue
		}
		value := strings.TrimSpace(c.Inputs.Get(field.Key))
		if why := e.fault(f, field, value); why != nil {
			why.Key = field.Key
			return nil, why
		}
		if field.Type != typeSecret {
			d.take(field, value)
		} else if value != "" {
			d.takeSecret(f, field, value, c.Inputs)
		}
	}
	if f.Lists && !d.has("secret-file") && !d.has("token-file") && !d.has("client-file") && f.table.values["signature"] != "none" {
		return nil, &Refusal{Code: "missing", Key: "token"}
	}
	if f.needsAddress && !d.has("url") && (d.sets("token-file") || d.sets("client-file")) {
		return nil, &Refusal{Code: "missing", Key: "url"}
	}
	if err := d.borrow(f, c.Inputs); err != nil {
		return nil, err
	}
	if err := d.keepSecretsHome(e.opt.Overrides); err != nil {
		return nil, err
	}
	d.after = d.before
	if d.assignments != nil {
		d.after, err = f.table.edit(f.text, d.assignments)
	}
	return d, err
}

// fault finds the common slips of one input, so that they are told at their field.
func (e *Editor) fault(f *Form, field Field, value string) *Refusal {
	switch {
	case value == "" && field.Required:
		return &Refusal{Code: "missing"}
	case value == "" || value == field.Value:
	case len(value) > mostInput || !utf8.ValidString(value) || strings.ContainsFunc(value, func(r rune) bool { return !unicode.IsPrint(r) }),
		field.Type == typeChoice && !slices.Contains(field.Choices, value):
		return &Refusal{Code: "unprintable"}
	case field.Key == "name" && f.Kind == Source && !sourceName.MatchString(value):
		return &Refusal{Code: "name"}
	case field.Key == "timeout" || field.Key == "key-ttl":
		if _, err := time.ParseDuration(value); err != nil {
			return &Refusal{Code: "duration"}
		}
	case field.Type != typeAddress || (field.Key == "lookup-url" && value[0] == '/'):
	case !httpAddress.MatchString(value):
		return &Refusal{Code: "address"}
	default:
		plainHTTP := f.table.withDefaults()["insecure-http"] == "true" || e.opt.Overrides[f.Kind+"-insecure-http"].Value == "true"
		if err := e.opt.CheckAddress(field.Key, value, "insecure-http = true in the file", plainHTTP); err != nil {
			return &Refusal{Code: "address", Says: sentences(err), Why: err}
		}
	}
	return nil
}

// set notes an assignment, unless the table has that value already.
func (d *draft) set(key string, value any) {
	if plain(value) == "" {
		value = nil
	}
	if d.table.values[flat(key)] != plain(value) {
		d.assignments = append(d.assignments, assignment{key, value})
	}
}

func (d *draft) sets(key string) bool {
	return slices.ContainsFunc(d.assignments, func(a assignment) bool { return a.key == key })
}

// has reports whether the table has a key, or is given it.
func (d *draft) has(key string) bool { return d.table.values[key] != "" || d.sets(key) }

func (d *draft) take(field Field, value string) {
	switch {
	case value == "" && field.Stored, field.Type == typeChoice && (value == "" || value == field.Value):
	case field.Key == "name" && value == "" && field.Default != "":
		d.set(field.Key, field.Default)
	case field.Key == "unknown":
		d.takeCredit(value)
	case field.Type == typeSwitch:
		if value != "" || d.table.values[field.Key] != "" {
			d.set(field.Key, value != "")
		}
	case field.Type == typeList:
		if field.Key == "limit" {
			value = spanishPeriods.Replace(value)
		}
		var list []any
		for _, one := range listComma.Split(value, -1) {
			list = append(list, one)
		}
		d.set(field.Key, list)
	default:
		d.set(field.Key, value)
	}
}

// spanishPeriods turns a limit as the Spanish form asks for it into the file's words.
var spanishPeriods = strings.NewReplacer("/hora", "/hour", "/día", "/day", "/dia", "/day", "/semana", "/week", " por hora", "/hour",
	" al día", "/day", " al dia", "/day", " por día", "/day", " por dia", "/day", " por semana", "/week", " a la semana", "/week")

// listComma needs a space, so that "5,000 MXN/day" is refused whole and not read as two limits.
var listComma = regexp.MustCompile(` *, +`)

func (d *draft) takeSecret(f *Form, field Field, value string, inputs url.Values) {
	if field.Key == "client" {
		value = strings.TrimSpace(inputs.Get("client-id")) + "\n" + value
	}
	name := f.Kind + "-" + strings.ToLower(rand.Text()[:8]) + "." + field.Key
	d.files = append(d.files, SecretFile{field.Key, filepath.Join(filepath.Dir(f.Path), name), value + "\n"})
	d.set(field.fileKey(), name)
}

var (
	// routing matches the keys that decide where requests go. A value of with may stand in a host.
	routing = regexp.MustCompile(`^(preset|url|lookup-url|with\..*)$`)
	// requestPart matches the keys without a field whose values are sent, and so may carry a secret along.
	requestPart = regexp.MustCompile(`^((api-)?headers-.*|(ask|follow|test|token)-url|pull-(list|next)|path|send|ask|refs|lookup|test|with-.*(?i:key|token|secret|pass).*)$`)
)

// keepSecretsHome refuses a draft by which a secret that the visitor did not type would go to another address. A new
// token or client replaces the other of the two.
func (d *draft) keepSecretsHome(overrides map[string]Override) error {
	t := d.table
	token, client := d.sets("token-file"), d.sets("client-file")
	switch {
	case token && client:
		return &Refusal{Code: "two_credentials", Key: "token"}
	case token:
		d.set("client-file", nil)
	case client:
		d.set("token-file", nil)
	}
	if !slices.ContainsFunc(d.assignments, func(a assignment) bool { return routing.MatchString(a.key) && a.key != unpaidWays }) {
		return nil
	}
	if fromEnv, is := t.urlFromEnv(); is { // its value may hold a secret, and with may stand in its host
		return &Refusal{Code: "overridden", Says: []string{fromEnv.By}}
	}
	for _, key := range []string{"-token-file", "-url", "-lookup-url"} {
		if by := overrides[t.kind+key].By; by != "" {
			return &Refusal{Code: "overridden", Says: []string{by}}
		}
	}
	values := t.withDefaults()
	for key, value := range values {
		if requestPart.MatchString(key) {
			return ErrByHand
		}
		movable := !httpAddress.MatchString(value) || hostPlaceholder.MatchString(value)
		if routing.MatchString(key) && movable && holdsSecret(t.kind, key, value) && !d.sets(key) {
			return ErrByHand
		}
	}
	if values["token-file"]+values["client-file"] != "" && !token && !client {
		return &Refusal{Code: "moved", Key: "token"}
	}
	return nil
}
