package settings

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"comanda/handlers/access/signature"
	"comanda/handlers/settings/target"
	"comanda/schema/effect"
	"comanda/schema/translate"
	"comanda/store/outbox"
)

// targetFlags are the flags of one target, behind its prefix: --refund-url. They are also the keys of its table, which
// set reads by the tags name, default and enum.
type targetFlags struct {
	URL         string         `name:"url" placeholder:"URL" help:"Where ${target} requests are sent. They are POSTed to exactly this address. Without one, the effect is simulated, but a real shop's refund needs attention."`
	Timeout     time.Duration  `name:"timeout" default:"20s" placeholder:"DURATION" help:"How long one request may take, 100ms to 10m. --lease must be at least twice as long."`
	TokenFile   string         `name:"token-file" placeholder:"FILE" help:"A file with the ${target} target's bearer token."`
	KeyTTL      *time.Duration `name:"key-ttl" placeholder:"DURATION" help:"How long the service remembers an idempotency key, such as 24h. Without it, or with 0, a request with an unknown outcome is never repeated."`
	LookupURL   string         `name:"lookup-url" placeholder:"URL" help:"Where to ask whether a request was carried out. {key} in the address is replaced by its key."`
	LookupGrace time.Duration  `name:"lookup-grace" default:"60s" placeholder:"DURATION" help:"How long the service may need before a lookup shows a request, 0 to 24h."`
	Rate        string         `name:"rate" default:"20/s" placeholder:"N/s" help:"The most requests to send, as N/s, N/m or N/h. 0 means no limit."`
	Concurrency int            `name:"concurrency" default:"4" placeholder:"N" help:"How many requests are sent at the same time, 1 to 256."`
	Accept      string         `name:"accept" enum:"json,plain,any" default:"${accept}" placeholder:"WHAT" help:"Which 2xx answers mean done: json takes a JSON object that reports no failure, and any takes every answer. Own effects also have plain."`
	RejectCodes []string       `name:"reject-codes" placeholder:"CODE" help:"The codes in a 404, 405 or 409 answer that mean a final refusal, separated by commas. For inventory the default is out_of_stock."`
	QuoteKey    bool           `name:"quote-key" help:"Send the key in double quotes, as the IETF draft has it."`

	KeyHeader    string        `name:"key-header" default:"Idempotency-Key" placeholder:"NAME" help:"The header that carries the key."`
	KeyForm      string        `name:"key-form" enum:"plain,uuid" default:"plain" placeholder:"FORM" help:"The form of the key that is sent: plain, such as centro_refund_ORD-1, or uuid."`
	SuccessWords []string      `name:"success-words" placeholder:"WORD" help:"More states in an answer that mean done, separated by commas."`
	On202        string        `name:"on-202" placeholder:"WHAT" help:"What a 202 answer means: done or pending. The default is pending for refunds and for an own effect with a lookup, and otherwise done."`
	PendingFor   time.Duration `name:"pending-for" default:"72h" placeholder:"DURATION" help:"How long an effect may stay pending at the service before comanda asks you, 1s to 8760h."`

	InsecureHTTP bool `name:"insecure-http" help:"Allow plain http to another machine, although others on the network can read and change it."`

	envToken string // of an effect with token-env
}

// namedTarget is the flags of one target, with its name.
type namedTarget struct {
	name  string
	flags *targetFlags
}

// TargetSets are the flags of all targets.
type TargetSets struct {
	Targets kong.Plugins `embed:""` // one set of flags a target, see AddTargets
	targets []namedTarget
}

// AddTargets gives each target its flags. kong reads a prefix from a struct tag only, so the struct that embeds them
// is made here.
func (f *TargetSets) AddTargets(names []string) {
	for _, name := range names {
		tag := fmt.Sprintf(`embed:"" prefix:"%s-" group:"%s target" set:"target=%[1]s" set:"accept=%[3]s"`, name, strings.ToUpper(name[:1])+name[1:], usualAccept(name))
		field := reflect.StructField{Name: "Flags", Type: reflect.TypeFor[targetFlags](), Tag: reflect.StructTag(tag)}
		plugin := reflect.New(reflect.StructOf([]reflect.StructField{field}))
		f.Targets = append(f.Targets, plugin.Interface())
		f.targets = append(f.targets, namedTarget{name, plugin.Elem().Field(0).Addr().Interface().(*targetFlags)})
	}
}

// usualAccept is the default of accept. Money and stock need an answer that says that they have moved.
func usualAccept(target string) string {
	if outbox.IsOwnEffect(target) {
		return "plain"
	}
	return "json"
}

// TargetConfig is one target that has an address.
type TargetConfig struct {
	Name         string // such as "refund"
	URL          string
	Timeout      time.Duration
	Token        string
	TokenFile    string        // from which Token was read
	KeyTTL       time.Duration // 0: keys are not honoured
	StatesKeyTTL bool          // KeyTTL comes from the settings or the preset, even if it is 0
	LookupURL    string        // with {key} in it; "" when it can't be asked
	LookupGrace  time.Duration
	Rate         float64 // a second; 0 is without limit
	Concurrency  int
	AcceptAny    bool
	AcceptPlain  bool
	RejectCodes  []string
	Shops        []string // as in package relay/config
	QuoteKey     bool

	KeyHeader    string
	UUIDKey      bool
	SuccessWords []string
	Done202      bool
	Assumes202   bool // see effects.TargetConfig
	PendingFor   time.Duration

	Retry RetryConfig // of its table; each 0 leaves it to RemoteConfig.Retry

	Dialect    *target.Dialect // of its table in the file; nil without one
	Effect     bool            // it is an [effect.NAME]
	Ordered    bool            // see outbox.TargetAddress
	Keep       time.Duration   // see outbox.TargetAddress
	Credential string          // its token, or its client's id and secret; see Presents
	Signer     *signature.Ring // nil unless its table has a secret-file

	InsecureHTTP bool // plain http will do for URL and LookupURL

	NeedsExactlyOnce bool // see outbox.EffectPolicy

	Inherited, FromApp map[string]any // see config.Target
}

// Policy is the target's outbox.EffectPolicy. It is made nowhere else.
func (t TargetConfig) Policy() outbox.EffectPolicy {
	return outbox.EffectPolicy{
		Delivery:         t.Table().Mode(),
		NeedsExactlyOnce: t.NeedsExactlyOnce,
		KeyFormat:        effect.KeyFormat(t.KeyHeader, t.UUIDKey, t.QuoteKey),

		RemembersRefusals: t.Table().RemembersRefusals,
		UnknownStatesDone: t.Table().UnknownStates == "done",
		ReadOnly:          t.Table().IsRead(),
	}
}

// table returns the heading of the file's table with the target's settings, and the gateway's name where several tables
// have that heading. A target of the program's code has flags instead, and no heading.
func (t TargetConfig) table() (heading, gateway string) {
	switch {
	case t.Name == outbox.Centre:
		return "[centre]", ""
	case t.Effect:
		return "[effect." + t.Name + "]", ""
	case outbox.Family(t.Name) != t.Name:
		return "[[refund]]", strings.TrimPrefix(t.Name, "refund.")
	}
	return "", ""
}

// Setting names one of the target's settings as a person writes it, for an English sentence.
func (t TargetConfig) Setting(key string) string {
	heading, gateway := t.table()
	if heading == "" {
		return "--" + t.Name + "-" + key
	}
	if gateway != "" {
		heading = "the " + heading + " of " + gateway
	}
	return t.written(key) + " in " + heading
}

// written is a key as the target's table has it. For an address from the environment that names the variable.
func (t TargetConfig) written(key string) string {
	variable := t.Table().URLEnv
	if key == "url" && variable != "" {
		return "$" + variable + " (url-env)"
	}
	return key
}

// SettingWith shows a setting with its value. It has no words of a language, since the console shows it in any.
func (t TargetConfig) SettingWith(key, value string) string {
	heading, gateway := t.table()
	if heading == "" {
		return t.Setting(key) + " " + value
	}
	if gateway != "" {
		heading += " (" + gateway + ")"
	}
	return fmt.Sprintf("%s %s = %q", heading, key, value)
}

// config checks the flags. A value out of bounds is a typing error even for a target without an address.
func (f targetFlags) config(name string, lease time.Duration, d *target.Dialect) (c TargetConfig, err error) {
	followed := outbox.IsOwnEffect(name) && (f.LookupURL != "" || (d != nil && d.At.Follow != ""))
	c = TargetConfig{Name: name, Dialect: d, AcceptPlain: f.Accept == "plain", URL: f.URL, Timeout: f.Timeout, LookupURL: f.LookupURL, LookupGrace: f.LookupGrace,
		Concurrency: f.Concurrency, AcceptAny: f.Accept == "any", RejectCodes: f.RejectCodes, QuoteKey: f.QuoteKey, InsecureHTTP: f.InsecureHTTP,
		KeyHeader: f.KeyHeader, UUIDKey: f.KeyForm == "uuid", SuccessWords: f.SuccessWords, PendingFor: f.PendingFor,
		Done202: f.On202 == "done" || (f.On202 == "" && outbox.Family(name) != outbox.LedgerRefund && !followed)}
	c.Assumes202 = outbox.IsOwnEffect(name) && f.On202 == "" && !followed
	if f.KeyTTL != nil {
		c.KeyTTL, c.StatesKeyTTL = *f.KeyTTL, true
	}
	flag := func(key string) string { return "--" + name + "-" + c.written(key) }
	if c.Rate, err = parseRate(f.Rate); err != nil {
		return c, translate.Errorf("%s %q %w", flag("rate"), f.Rate, err)
	}
	if err := f.check(flag); err != nil {
		return c, err
	}
	if c.AcceptPlain && !outbox.IsOwnEffect(name) {
		return c, fmt.Errorf("%s must be json or any: plain is for an effect of your own", flag("accept"))
	}
	if f.URL == "" {
		if f.LookupURL != "" || f.TokenFile != "" {
			return c, translate.Errorf("%s and %s are for a target with an address: give %s too", flag("lookup-url"), flag("token-file"), flag("url"))
		}
		return c, nil
	}
	if name == outbox.LedgerInventory && len(f.RejectCodes) == 0 {
		c.RejectCodes = []string{"out_of_stock"}
	}
	if err := f.checkAddresses(flag, d != nil && d.Config.Found != ""); err != nil {
		return c, err
	}
	if err := checkLease(lease, flag("timeout"), f.Timeout); err != nil {
		return c, err
	}
	c.Token, err = ReadSecret(flag("token-file"), f.TokenFile)
	c.Token = cmp.Or(c.Token, f.envToken)
	c.Credential, c.TokenFile = c.Token, f.TokenFile
	return c, err
}

func checkLease(lease time.Duration, setting string, timeout time.Duration) error {
	if timeout > lease/2 {
		return translate.Errorf("--lease %s is under twice %s %s, and a claim must outlast its request: make the lease longer or the timeout shorter", lease, setting, timeout)
	}
	return nil
}

// checkAddresses checks url and lookup-url. searched means that found picks the effect from the lookup's answer.
func (f targetFlags) checkAddresses(flag func(string) string, searched bool) error {
	if err := checkURL(flag("url"), f.URL); err != nil || f.LookupURL == "" {
		return err
	}
	if !searched && !strings.Contains(f.LookupURL, "{key}") && !strings.Contains(f.LookupURL, "{effect_key}") {
		return translate.Errorf("%s must have {key} where the key goes", flag("lookup-url"))
	}
	if err := checkURL(flag("lookup-url"), strings.ReplaceAll(f.LookupURL, "{key}", "key")); err != nil {
		return err
	}
	hasToken := f.TokenFile != "" || f.envToken != ""
	if hasToken && !strings.EqualFold(hostname(f.URL), hostname(f.LookupURL)) {
		return translate.Errorf("%s is at another host than %s, and the token in %s goes to that one alone: ask at the same host, or use no token", flag("lookup-url"), flag("url"), flag("token-file"))
	}
	return nil
}

func (f targetFlags) check(flag func(string) string) error {
	switch {
	case f.Timeout < effect.MinTimeout || f.Timeout > 10*time.Minute:
		return translate.Errorf("%s must be between 100ms and 10m, not %s", flag("timeout"), f.Timeout)
	case f.KeyTTL != nil && (*f.KeyTTL < 0 || *f.KeyTTL > effect.MaxKeyTTL):
		return translate.Errorf("%s must be between 0 and 8760h, not %s", flag("key-ttl"), *f.KeyTTL)
	case f.LookupGrace < 0 || f.LookupGrace > 24*time.Hour:
		return fmt.Errorf("%s must be between 0 and 24h, not %s", flag("lookup-grace"), f.LookupGrace)
	case f.PendingFor < time.Second || f.PendingFor > 8760*time.Hour:
		return fmt.Errorf("%s must be between 1s and 8760h, not %s", flag("pending-for"), f.PendingFor)
	case !slices.Contains([]string{"", "done", "pending"}, f.On202):
		return fmt.Errorf("%s must be done or pending, not %q", flag("on-202"), f.On202)
	case !effect.IsFreeHeader(f.KeyHeader):
		return fmt.Errorf("%s must be the name of a header that has no other job, such as X-Idempotency-Key, not %q", flag("key-header"), f.KeyHeader)
	case f.Concurrency < 1 || f.Concurrency > effect.MaxConcurrency:
		return fmt.Errorf("%s must be between 1 and 256, not %d", flag("concurrency"), f.Concurrency)
	case slices.ContainsFunc(f.RejectCodes, func(code string) bool { return code == "" || code != strings.TrimSpace(code) }):
		return fmt.Errorf("%s must be codes with a comma and nothing else between them, not %q", flag("reject-codes"), strings.Join(f.RejectCodes, ","))
	}
	return nil
}
