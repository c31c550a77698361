package settings

import (
	"fmt"
	"net"
	"regexp"
	"strings"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// webhookFlags are serve's flags about senders, behind the prefix webhook-.
type webhookFlags struct {
	SecretFile  string        `placeholder:"FILE" help:"A file with the secrets that sign orders. They follow Standard Webhooks: whsec_ and base64, one a line. The file is read again when it changes. Without it, an order needs a token of the role send whenever its request would need a login."`
	Addr        string        `placeholder:"HOST:PORT" help:"A second address that serves only /webhooks, for a tunnel or a proxy. An order there needs a signature or a token."`
	Window      time.Duration `default:"5m" placeholder:"DURATION" help:"How far a signature's time may be from now, 1s to 24h. 0 turns this check off."`
	Rate        string        `default:"0" placeholder:"N/s" help:"The most requests from each sender, as N/s, N/m or N/h. 0 means no limit."`
	Concurrency int           `default:"768" placeholder:"N" help:"How many requests each sender may make at the same time, 1 to 1024."`
}

// sourceFlag has no prefix: --source shop2=FILE.
type sourceFlag struct {
	Source []string `group:"Webhooks" placeholder:"NAME=FILE" help:"A further sender. It signs its orders with the secrets in FILE and sends them to /webhooks/NAME/orders. Its event and order ids get the prefix NAME/. Can be given more than once, or with commas."`
}

// WebhookConfig says who may send orders and where.
type WebhookConfig struct {
	Addr        string // of the webhooks alone, or ""
	Senders     []SenderConfig
	Window      time.Duration // 0 leaves the time of a signature out
	Rate        float64       // requests a second of each sender; 0 is without limit
	Concurrency int
	// AllowOrigins are the pages that may send orders from a browser, as browsers write an origin.
	AllowOrigins []string
	// Closed: /webhooks/orders has no secret and takes no order without a token, because the shop was set up on its welcome page.
	Closed bool
	// NoOrders closes /webhooks/orders to every request.
	NoOrders bool
}

// SenderConfig is one sender that signs. The one without a name is that of /webhooks/orders.
type SenderConfig struct {
	Name       string
	Flag       string // that names the file
	SecretFile string
}

// Unsigned reports whether /webhooks/orders takes an order without a signature or a token, if its request needs no login.
func (c WebhookConfig) Unsigned() bool {
	return !c.Closed && !c.NoOrders && (len(c.Senders) == 0 || c.Senders[0].Name != "")
}

// CloseIfSetUp sets Closed from the database, so that it holds whatever becomes of the file of settings.
func (c *WebhookConfig) CloseIfSetUp(tx *outbox.Tx) error {
	chosen, err := shop.In(tx).SetUp()
	c.Closed = chosen.Way != "" && WebhookConfig{Senders: c.Senders}.Unsigned()
	return err
}

// sourceName matches names that need no escaping in a path, and are short enough to leave room for the ids behind it.
var sourceName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,19}$`)

func withSources(senders []SenderConfig, sources []string) ([]SenderConfig, error) {
	known := map[string]bool{"orders": true} // /webhooks/orders/orders would only be mistaken for the other
	for _, source := range sources {
		name, file, ok := strings.Cut(source, "=")
		switch {
		case !ok || file == "":
			return nil, fmt.Errorf("--source must be a name and the file with its secrets, such as shop2=/etc/comanda/shop2.secret, not %q", source)
		case !sourceName.MatchString(name):
			return nil, fmt.Errorf("--source %q: the name must be 1 to 20 of a-z, 0-9 and -, and not begin with -", name)
		case known[name]:
			return nil, fmt.Errorf("--source %q is taken: give each sender a name of its own", name)
		}
		known[name] = true
		senders = append(senders, SenderConfig{Name: name, Flag: "--source " + name, SecretFile: file})
	}
	return senders, nil
}

func (w WebhookConfig) checkAddr(mainAddr string) error {
	if w.Addr == "" {
		return nil
	}
	if _, err := CheckHostPort("--webhook-addr", w.Addr); err != nil {
		return err
	}
	if _, port, _ := net.SplitHostPort(w.Addr); w.Addr == mainAddr && port != "0" {
		return Usage(fmt.Errorf("--webhook-addr %s is --addr too, which serves everything: give another port", w.Addr))
	}
	return nil
}
