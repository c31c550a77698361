package settings

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/boombuler/barcode/qr"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/endpoint"
	"comanda/handlers/setup"
	"comanda/store"
)

const networkPath = "/network"

// networkSheet shows further tills the way to the box, or offers to open it to them.
type networkSheet struct {
	Open    bool // it listens beyond this machine
	Codes   []qrCode
	MayOpen bool   // the button can work here
	FixedBy string // the flag, variable or file that keeps it from working
}

// network is GET /network.
func (c *Pages) network(v *page.Visit) error {
	host, _, err := net.SplitHostPort(c.Listens)
	s := networkSheet{Open: err == nil && !access.IsLoopback(host), MayOpen: c.mayOpen()}
	if s.MayOpen {
		s.FixedBy = c.Setup.AddressFixedBy()
	}
	for _, url := range c.addresses(v.Request()) {
		code, err := newQRCode(url)
		if err != nil {
			return err
		}
		s.Codes = append(s.Codes, code)
	}
	return v.Show(http.StatusOK, "network", page.Sheet{Body: s})
}

func (c *Pages) mayOpen() bool { return c.Setup != nil && c.Restart != nil }

// addresses are those under which another machine reaches the console. The one that the visitor has used is known to work.
// The machine's own are of no use behind a forwarded port, where the visitor does not come from this machine.
func (c *Pages) addresses(r *http.Request) (all []string) {
	scheme := "http://"
	if access.OverTLS(r) {
		scheme = "https://"
	}
	if host, _ := access.HostIn(r.Host); !access.IsLoopback(host) {
		return []string{scheme + r.Host}
	}
	if access.FromHere(r) {
		for _, address := range endpoint.Reach(c.Listens) {
			all = append(all, scheme+address)
		}
	}
	return all
}

// openToNetwork is POST /network.
func (c *Pages) openToNetwork(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	host, port, _ := net.SplitHostPort(c.Listens)
	if !c.mayOpen() {
		return store.ErrNotFound
	}
	if !access.IsLoopback(host) {
		return v.Back(networkPath)
	}
	you, err := v.ConfirmPerson(f)
	if err == nil && you == "" {
		err = page.AccessFault("network.user_first")
	}
	if err == nil { // first, or after a kill the saved address would take unsigned orders
		err = access.MarkOpened(c.CodeFile)
	}
	var result setup.Result
	if err == nil {
		result, err = c.Setup.OpenAt(v.Request().Context(), net.JoinHostPort("0.0.0.0", port))
	}
	if fault, ok := errors.AsType[page.AccessFault](err); ok {
		return v.Tell(networkPath, &page.Flash{Text: v.Lang.Say(string(fault)), Warn: true})
	} else if err != nil {
		return warnOfSettings(v, err)
	}
	logOutside(v, "settings changed", "network", result.Summary)
	return v.Restart(networkPath, &page.Flash{Text: v.Lang.Say("network.opened")}, page.Restart{Undo: result.Undo})
}

// qrCode is a QR code for an SVG, in modules and with its quiet zone.
type qrCode struct {
	Text, Path string
	Size       int
}

func newQRCode(text string) (qrCode, error) {
	const quiet = 4
	code, err := qr.Encode(text, qr.M, qr.Auto)
	if err != nil {
		return qrCode{}, fmt.Errorf("make the QR code of %s: %w", text, err)
	}
	var path strings.Builder
	size := code.Bounds().Dx()
	for y := range size {
		for x := range size {
			if light, _, _, _ := code.At(x, y).RGBA(); light == 0 {
				fmt.Fprintf(&path, "M%d %dh1v1h-1z", quiet+x, quiet+y)
			}
		}
	}
	return qrCode{text, path.String(), size + 2*quiet}, nil
}
