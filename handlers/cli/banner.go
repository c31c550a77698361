package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"comanda/store"
)

// BannerInfo holds the facts for the banner that a terminal shows once the server is up.
type BannerInfo struct {
	URL string // "http://127.0.0.1:8080"
	// Cert is the file with the certificate, or "" without TLS; Name is a name that it is for, or "" where it is for the
	// address in URL.
	Cert, Name string
	// WebhookURL is that of the address for webhooks alone, or "".
	WebhookURL string
	Webhooks   WebhookConfig
	File       string            // absolute path, or a URL without its secrets
	Targets    map[string]string // name → "lab" or "real"
	Words      Words
	// InUse says that the file holds a shop's data, or that a shop's systems are connected.
	InUse bool
	// Till says that the shop has articles, or has sold at its till.
	Till bool
	// NoShop says that the box is an application's outbox and nothing else.
	NoShop bool
	// Throwaway: the file goes when the program stops.
	//
	// Deprecated: comanda shows no banner for such a file.
	Throwaway bool
	// Insecure says that other machines can reach the server although no account may exist.
	Insecure bool
	// RequireLogin: the API takes a token at this machine too.
	RequireLogin bool
	// Cashier: the shop has one, which has the effect of RequireLogin.
	Cashier bool
}

// bannerOrder is an order that has no credit, so that the first curl shows a refund.
const bannerOrder = `{"event_id":"EVT-1","order_id":"ORD-2041","customer_id":"CUS-7","amount":2154.00,"currency":"MXN","line_items":[{"sku":"CF-ARA-500","quantity":12}]}`

// Banner says where everything is and how to stop. Unless the shop is real, it offers a sample order and a fresh start.
func Banner(w io.Writer, b BannerInfo) {
	var modes []string
	for _, name := range slices.Sorted(maps.Keys(b.Targets)) {
		isIdleBuiltIn := !store.IsOwnEffect(name) && b.Targets[name] != "real"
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
	if b.Cashier {
		b.RequireLogin, login = true, b.Words.Text("cashier")
	}
	b.URL, b.WebhookURL = fromHere(b.URL), fromHere(b.WebhookURL)
	_, _ = io.WriteString(w, b.Words.Text("banner", "URL", b.named(b.URL), "NoShop", b.NoShop, "Webhooks", b.webhooks(), "Practice", b.practice(), "Try", b.try(), "Look", b.accessLine(), "File", b.File, "OnServer", store.IsURL(b.File), "Targets", strings.Join(modes, ", "), "Afresh", b.afresh(), "Login", login, "Insecure", insecure))
}

// mode names a target's mode. A till's shop is no trial: it keeps its own stock, and needs no gateway.
func (b BannerInfo) mode(name string) string {
	switch {
	case !b.Till || b.Targets[name] == "real":
		return strings.ToUpper(b.Targets[name])
	case name == store.LedgerInventory || name == store.LedgerRelease:
		return "OWN STOCK"
	}
	return "NOT CONNECTED"
}

// practice reports whether neither a sample order nor the removal of the file can do harm.
func (b BannerInfo) practice() bool {
	if b.Throwaway {
		return true
	}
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
	all := []string{b.webhookURL() + "/webhooks/orders"}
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

// curl is the command that reaches the server as it is: it trusts the certificate, and asks no name server for the name.
func (b BannerInfo) curl() string {
	if b.Cert == "" {
		return "curl -sS"
	}
	c := "curl -sS --cacert " + shellQuote(b.Cert)
	if u, err := url.Parse(b.URL); err == nil && b.Name != "" {
		c += " --connect-to " + shellQuote("::"+strings.TrimSuffix(u.Host, u.Port()))
	}
	return c
}

// try is a line that sends the order when it is pasted, signed where that is needed.
func (b BannerInfo) try() string {
	to := b.webhookURL() + "/webhooks/orders"
	if b.Webhooks.Unsigned() || b.Webhooks.Closed {
		return b.curl() + " " + to + " -H 'Content-Type: application/json' -d '" + bannerOrder + "'"
	}
	return "t=$(date +%s) b='" + bannerOrder + "'; k=$(grep -m1 ^whsec_ " + shellQuote(b.Webhooks.Senders[0].SecretFile) + ` | cut -c7- | openssl base64 -d -A | od -An -v -tx1 | tr -d ' \n'); ` +
		b.curl() + ` ` + to + ` -H 'Content-Type: application/json' -H webhook-id:msg_1 -H webhook-timestamp:$t ` +
		`-H "webhook-signature: v1,$(printf %s "msg_1.$t.$b" | openssl dgst -sha256 -mac HMAC -macopt hexkey:$k -binary | openssl base64 -A)" -d "$b"`
}

// accessLine is a command that shows the order's result. Beyond loopback the API takes a token, the command at the shell
// does not.
func (b BannerInfo) accessLine() string {
	if u, err := url.Parse(b.named(b.URL)); err == nil && !b.RequireLogin {
		if ip, err := netip.ParseAddr(u.Hostname()); (err == nil && ip.IsLoopback()) || u.Hostname() == "localhost" {
			return b.curl() + " " + b.named(b.URL) + "/api/orders/ORD-2041"
		}
	}
	return "comanda order show ORD-2041 --db " + dbArgument(b.File)
}

func (b BannerInfo) afresh() string {
	if b.Throwaway {
		return b.Words.Text("afresh-throwaway")
	}
	if store.IsURL(b.File) {
		return b.Words.Text("afresh-server")
	}
	if !b.practice() {
		return b.Words.Text("manual")
	}
	return b.Words.Text("afresh", "File", shellQuote(b.File))
}

// SayWhatWaits prints, at a stop, how many tickets wait in the file.
func SayWhatWaits(w io.Writer, words Words, db *store.DB) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	var counts store.Counts
	err := db.View(ctx, func(tx *store.Tx) (err error) {
		counts, err = tx.Counts()
		return err
	})
	if err == nil {
		fmt.Fprintln(w, words.Text("waiting", "Tickets", counts.Waiting()))
	}
}
