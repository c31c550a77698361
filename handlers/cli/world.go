package cli

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/alecthomas/kong"

	"comanda/handlers/access"
	"comanda/handlers/settings"
)

// worldCmd reads no environment variables, like demoCmd.
type worldCmd struct {
	Addr   string        `env:"-" default:"127.0.0.1:8090" placeholder:"HOST:PORT" help:"The address to listen on. It must be a loopback address."`
	DB     string        `name:"db" env:"-" default:"world.db" placeholder:"FILE" help:"The world's own file."`
	KeyTTL time.Duration `name:"key-ttl" env:"-" default:"24h" placeholder:"DURATION" help:"How long a key is honoured; 0 honours none."`
	Fault  []string      `env:"-" sep:"none" placeholder:"TARGET:FAULT[:N]" help:"A fault, and how often it strikes: refund:perform-then-500:2, or * for always. Targets are refund, inventory, release, order, lookup, credit and all. GET / lists the faults. Can be given more than once."`
	TLS    string        `name:"tls" env:"-" enum:",expired" default:"" placeholder:"expired" help:"Speak TLS with a certificate that has expired."`

	As                string        `env:"-" placeholder:"GATEWAY" help:"Imitate stripe, square, mercadopago, paypal, adyen, shopify or woocommerce. --key-ttl then defaults to that gateway's own."`
	SettleAfter       time.Duration `env:"-" default:"5s" placeholder:"DURATION" help:"With --as: how long a refund stays pending if it is not looked up; 0 waits for POST /settle."`
	TokenTTL          time.Duration `name:"token-ttl" env:"-" placeholder:"DURATION" help:"With --as paypal or shopify: how long a granted token lasts; the gateway's own time if not given."`
	WebhookURL        string        `group:"Webhooks" name:"webhook-url" env:"-" placeholder:"URL" help:"With --as adyen, stripe or square: where signed news of refunds goes; a loopback address only."`
	WebhookSecretFile string        `group:"Webhooks" env:"-" placeholder:"FILE" help:"The file with the secret that signs this news: the secret-file of the source."`
	Currency          string        `env:"-" default:"MXN" placeholder:"CODE" help:"With --as: the currency of a payment that is asked for."`
	PaidBy            string        `env:"-" placeholder:"NAME" help:"With --as shopify or woocommerce: the payment method of an order that is asked for; the shop's own if not given."`
}

// anyFlagGiven reports whether the command line has one of these flags.
func anyFlagGiven(line *kong.Context, names ...string) bool {
	return slices.ContainsFunc(line.Path, func(p *kong.Path) bool { return p.Flag != nil && slices.Contains(names, p.Flag.Name) })
}

// checkLoopback checks the --addr of a server of the lab, which asks for no password.
func checkLoopback(addr, server string) error {
	host, err := settings.CheckHostPort("--addr", addr)
	if err != nil {
		return err
	}
	if !access.IsLoopback(host) {
		return settings.Usage(fmt.Errorf("--addr %s can be reached from other machines, and %s is for this one only: use 127.0.0.1", addr, server))
	}
	return nil
}

func (c *worldCmd) gateway(line *kong.Context) (WorldAs, error) {
	given := func(names ...string) bool { return anyFlagGiven(line, names...) }
	switch {
	case c.As == "" && given("settle-after", "token-ttl", "webhook-url", "webhook-secret-file", "currency", "paid-by"):
		return WorldAs{}, errors.New("--settle-after, --token-ttl, --currency, --paid-by and the webhook's flags belong to a real gateway: name it, such as --as adyen")
	case c.As == "":
		return WorldAs{}, nil
	case c.SettleAfter < 0:
		return WorldAs{}, fmt.Errorf("--settle-after must not be negative: %s", c.SettleAfter)
	case given("token-ttl") && c.TokenTTL < time.Second:
		return WorldAs{}, fmt.Errorf("--token-ttl must be 1s or more: %s", c.TokenTTL)
	}
	key, err := settings.ReadSecret("--webhook-secret-file", c.WebhookSecretFile)
	return WorldAs{Name: c.As, OwnKeyTTL: !given("key-ttl"), TokenTTL: c.TokenTTL, SettleAfter: c.SettleAfter,
		WebhookURL: c.WebhookURL, WebhookSecret: key, Currency: c.Currency, PaidBy: c.PaidBy}, err
}

func (c *worldCmd) Run(s *session, line *kong.Context) error {
	if err := checkLoopback(c.Addr, "the lab's world"); err != nil {
		return err
	}
	if c.KeyTTL < 0 {
		return settings.Usage(fmt.Errorf("--key-ttl must not be negative: %s", c.KeyTTL))
	}
	as, err := c.gateway(line)
	if err != nil {
		return settings.Usage(err)
	}
	if err := settings.NeedsFile(c.DB, "the world's --db", "give it a path, or leave it out"); err != nil {
		return err
	}
	return call(s, s.program.World, WorldConfig{Addr: c.Addr, DB: c.DB, KeyTTL: c.KeyTTL, Faults: c.Fault, TLS: c.TLS, As: as})
}
