package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/settings"
	"comanda/handlers/text/terminal"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/views"
)

// BannerInfo holds the facts for the banner that a terminal shows once the server is up.
type BannerInfo struct {
	URL string // "http://127.0.0.1:8080"
	// Cert is the file with the certificate. The banner does not show it.
	Cert string
	// Name is a name that the certificate is for, or "" where it is for the address in URL.
	Name string
	// WebhookURL is that of the address for webhooks alone, or "".
	WebhookURL string
	Webhooks   settings.WebhookConfig
	File       string            // absolute path, or a URL without its secrets
	Targets    map[string]string // name → "lab" or "real"
	Words      Words
	// InUse says that the file holds more than simulated orders, or that a shop's systems are connected.
	InUse bool
	// Till says that the shop has articles, or has sold at its till.
	Till bool
	// NoShop says that the box is an application's outbox and nothing else.
	NoShop bool
	// Insecure says that other machines can reach the server although no account may exist.
	Insecure bool
	// NeedsLogin says that this machine needs a login too.
	NeedsLogin bool
	// FirstUserLink makes the first user, or is "".
	FirstUserLink string
	// HoldsRefunds: there is no gateway, and refunds are not simulated.
	HoldsRefunds bool
}

// Banner says where everything is and how to stop. On a new box it only says where to begin.
func Banner(w io.Writer, b BannerInfo) {
	var modes []string
	for _, name := range slices.Sorted(maps.Keys(b.Targets)) {
		isIdleBuiltIn := !outbox.IsOwnEffect(name) && b.Targets[name] != "real"
		if b.NoShop && isIdleBuiltIn {
			continue
		}
		modes = append(modes, name+" "+b.mode(name))
	}
	insecure := ""
	if b.Insecure {
		insecure = b.Words.Text("insecure")
	}
	login := ""
	if b.NeedsLogin {
		login = b.Words.Text("login", "Link", b.FirstUserLink, "Minutes", int(access.FirstUserLife.Minutes()), "Command", terminal.OwnCommand())
	}
	b.URL, b.WebhookURL = fromHere(b.URL), fromHere(b.WebhookURL)
	about := "  " + strings.ReplaceAll(b.Words.Text("about"), "\n", "\n  ") + "\n"
	webhooks := b.webhooks()
	showsTickets := b.NoShop || webhooks == ""
	hasOwnWebhooks := webhooks != "" && (b.WebhookURL != "" || !b.Webhooks.Unsigned())
	_, _ = io.WriteString(w, b.Words.Text("banner", "About", about, "URL", b.named(b.URL), "NoShop", showsTickets, "Webhooks", webhooks,
		"New", b.isNew(), "File", b.File, "OnServer", db.IsURL(b.File), "Targets", strings.Join(modes, ", "),
		"HasOwnWebhooks", hasOwnWebhooks, "Manual", b.readMore(), "Login", login, "Insecure", insecure))
}

// mode names a target's mode. A till's shop is no trial: it keeps its own stock, and needs no gateway.
func (b BannerInfo) mode(name string) string {
	switch {
	case name == outbox.LedgerRefund && b.HoldsRefunds:
		return "NOT CONNECTED"
	case !b.Till || b.Targets[name] == "real":
		return strings.ToUpper(b.Targets[name])
	case name == outbox.LedgerInventory || name == outbox.LedgerRelease:
		return "OWN STOCK"
	}
	return "NOT CONNECTED"
}

// isNew reports whether the box has no use yet.
func (b BannerInfo) isNew() bool {
	hasUse := b.InUse || b.Till || b.NoShop
	hasRealTarget := slices.Contains(slices.Collect(maps.Values(b.Targets)), "real")
	return !hasUse && !hasRealTarget
}

// fromHere is the address under which this machine reaches the server, and is recognised as local.
func fromHere(base string) string {
	for _, everywhere := range []string{"://[::]:", "://0.0.0.0:"} {
		if scheme, port, ok := strings.Cut(base, everywhere); ok {
			return scheme + "://127.0.0.1:" + port
		}
	}
	return base
}

// webhooks are the addresses that orders are sent to, one below the other.
func (b BannerInfo) webhooks() string {
	var all []string
	if !b.Webhooks.NoOrders {
		all = append(all, b.webhookURL()+"/webhooks/orders")
	}
	for _, s := range b.Webhooks.Senders {
		if s.Name != "" {
			all = append(all, b.webhookURL()+"/webhooks/"+s.Name+"/orders")
		}
	}
	return strings.Join(all, "\n              ")
}

func (b BannerInfo) webhookURL() string { return b.named(cmp.Or(b.WebhookURL, b.URL)) }

// named is an address as the certificate has it.
func (b BannerInfo) named(address string) string {
	u, err := url.Parse(address)
	if err != nil || b.Name == "" {
		return address
	}
	return u.Scheme + "://" + net.JoinHostPort(b.Name, u.Port())
}

// readMore names the manual.
func (b BannerInfo) readMore() string {
	if db.IsURL(b.File) {
		return b.Words.Text("manual-server", "Command", terminal.OwnCommand())
	}
	return b.Words.Text("manual", "Command", terminal.OwnCommand())
}

// SayWhatWaits prints, at a stop, how many tickets wait in the file.
func SayWhatWaits(w io.Writer, words Words, db *store.DB) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	var counts views.Counts
	err := db.View(ctx, func(tx *outbox.Tx) (err error) {
		counts, err = views.In(tx).Counts()
		return err
	})
	if err == nil {
		fmt.Fprintln(w, words.Text("waiting", "Tickets", counts.Waiting()))
	}
}
