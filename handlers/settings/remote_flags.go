package settings

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/handlers/settings/config"
	"comanda/handlers/settings/target"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// remoteFlags are the flags of serve and relay for targets, retries and alerts.
type remoteFlags struct {
	TargetSets

	RefundLimit []string `group:"Refund target" sep:"none" placeholder:"LIMIT" help:"Ask before refunding more than this. Examples are '5000 MXN/day' and 20/day. Can be given more than once."`

	Shop          string        `placeholder:"NAME" help:"This database's name within the idempotency keys that comanda sends. It is saved in the database, and starts as a random one. none leaves it out."`
	RetryBase     time.Duration `group:"Retries" default:"5s" placeholder:"DURATION" help:"The longest wait after the first failed try. It doubles with each further one."`
	RetryMax      time.Duration `group:"Retries" default:"6h" placeholder:"DURATION" help:"The longest wait between two tries, at most 24h."`
	RetryBudget   int           `group:"Retries" default:"12" placeholder:"N" help:"How many tries may end with an unknown outcome before comanda asks the service or you, 1 to 1000."`
	OnLineFailure string        `enum:"review,compensate" default:"review" placeholder:"WHAT" help:"What to do when the warehouse rejects an article: review asks you, and compensate puts the other articles back and refunds the order."`
	AlertURL      string        `name:"alert-url" placeholder:"URL" help:"Where to send alerts, such as Slack or ntfy."`
	AlertInsecure bool          `name:"alert-insecure-http" help:"Allow plain http to another machine, although others on the network can read and change it."`
	AlertFormat   string        `enum:"json,text" default:"json" placeholder:"FORMAT" help:"The format of alerts: json for Slack and n8n, or text for ntfy."`
}

// RetryConfig is the backoff and the budget of failed tries.
type RetryConfig struct {
	Base, Max time.Duration
	Budget    int
}

// RemoteConfig is the checked form of remoteFlags.
type RemoteConfig struct {
	File         string         // the path of the settings that were read, or ""
	Targets      []TargetConfig // only those with an address
	InGo         []string       // the names of the effects in the program's queue.Config; only an appliance sets them
	Shop         string         // as given: "" leaves the file's name as it is
	ShopOfFile   bool           // Shop stands in comanda.toml
	Rules        []shop.Rule
	Workflows    []config.Workflow // their effects are not checked yet, since a step may be a Go function
	Periodic     []config.Periodic // likewise
	Zone         string            // the shop's time zone, if the file names one
	EffectKeys   map[string]outbox.KeyDigests
	ShopStocks   []shop.ShopStock
	ShopBooks    []shop.ShopBooks
	Retry        RetryConfig
	Compensate   bool
	RefundLimits []shop.Limit
	AlertURL     string
	AlertPlain   bool // the text itself instead of JSON

	AlertInsecureHTTP bool // plain http will do for AlertURL
}

var shopName = regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`)

// config checks the flags against each other and against the lease.
func (f remoteFlags) config(file *config.File, lease time.Duration) (c RemoteConfig, err error) {
	if file != nil {
		c.File = file.Path
		c.Rules = file.Rules
		c.Workflows = file.Workflows
		c.Periodic = file.Periodic
		c.EffectKeys = file.EffectKeys()
		if zone, isSet := file.Settings["zone"]; isSet {
			c.Zone = zone.Text()
		}
	}
	if c.Targets, err = f.AllTargets(file, lease); err != nil {
		return c, Usage(err)
	}
	if file != nil {
		for i, t := range c.Targets {
			c.Targets[i].Shops = t.sourcesAt(file.Sources)
		}
		if c.ShopStocks, err = shopStocks(file.Sources, c.Targets); err != nil {
			return c, Usage(err)
		}
		c.ShopBooks = shopBooks(file.Sources, c.Targets)
		tellOfOriginals(file.Sources, c.Targets)
	}
	if c.Shop = strings.ToLower(f.Shop); c.Shop != "" && (len(c.Shop) > 40 || !shopName.MatchString(c.Shop)) {
		return c, Usage(fmt.Errorf("--shop %q can't be part of a key: take at most 40 letters a to z, digits and single hyphens, such as centro-2", f.Shop))
	}
	for _, text := range f.RefundLimit {
		limit, err := parseLimit(text)
		if err != nil {
			return c, Usage(translate.Errorf("--refund-limit %q %w", text, err))
		}
		c.RefundLimits = append(c.RefundLimits, limit)
	}
	if c.Retry, err = f.retries(); err != nil {
		return c, Usage(err)
	}
	c.Compensate = f.OnLineFailure == "compensate"
	if c.Compensate && c.hasAddress(outbox.LedgerInventory) && !c.hasAddress(outbox.LedgerRelease) {
		return c, Usage(translate.Errorf("--on-line-failure compensate needs --release-url where there is an --inventory-url: stock that was really taken can't be given back in this file"))
	}
	if f.AlertURL != "" {
		if err := checkURL("--alert-url", f.AlertURL); err != nil {
			return c, Usage(err)
		}
	}
	for _, t := range c.Targets {
		if err := t.checkWaits(c.Retry); err != nil {
			return c, Usage(err)
		}
	}
	c.AlertURL, c.AlertPlain = f.AlertURL, f.AlertFormat == "text"
	c.AlertInsecureHTTP = f.AlertInsecure
	return c, nil
}

// retryFlags has the flag for each retry key of a table.
var retryFlags = map[string]string{"retry-base": "--retry-base", "retry-max": "--retry-max", "retry-budget": "--retry-budget"}

// retries checks the retry flags as the keys of the same names in a table.
func (f remoteFlags) retries() (RetryConfig, error) {
	asTable := target.Config{RetryBudget: &f.RetryBudget, RetryBase: f.RetryBase.String(), RetryMax: f.RetryMax.String()}
	retries, faults := asTable.Retries()
	if len(faults) > 0 {
		fault := faults[0]
		return RetryConfig{}, errors.New(strings.Replace(fault.Says, fault.Key, retryFlags[fault.Key], 1))
	}
	if retries.Base > retries.Max {
		return RetryConfig{}, fmt.Errorf("--retry-base %s and --retry-max %s must be in order", retries.Base, retries.Max)
	}
	return RetryConfig(retries), nil
}

// checkWaits refuses a first wait that is longer than the longest. A table that has only one of them gets the other from
// the flags.
func (t TargetConfig) checkWaits(flags RetryConfig) error {
	base, baseFrom := t.Retry.Base, t.Setting("retry-base")
	if base == 0 {
		base, baseFrom = flags.Base, "--retry-base"
	}
	most, mostFrom := t.Retry.Max, t.Setting("retry-max")
	if most == 0 {
		most, mostFrom = flags.Max, "--retry-max"
	}
	if base <= most || most == 0 { // settings that were made in code may leave the flags at 0
		return nil
	}
	return fmt.Errorf("%s is %s, which is longer than the %s of %s: give the effect a retry-base that is at most its retry-max", baseFrom, base, most, mostFrom)
}

func (c RemoteConfig) hasAddress(target string) bool {
	return slices.ContainsFunc(c.Targets, func(t TargetConfig) bool { return t.Name == target })
}

// BeginsAnew reports whether a start may make a new database beside the traces of a lost one. A name in comanda.toml was
// written before the loss, and so is no answer to it.
func (c RemoteConfig) BeginsAnew() bool { return c.Shop != "" && !c.ShopOfFile }
