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
	"comanda/handlers/server/endpoint"
	"comanda/handlers/settings/setup"
	"comanda/store/outbox"
)

const networkPath = "/network"

// networkView shows further tills the way to the box, or offers to open it to them.
type networkView struct {
	Codes         []qrCode
	LinksToAccess bool
	IsOpen        bool // it listens beyond this machine

	// A visitor who may operate gets one of these while the box is closed.
	OpenForm  *PasswordPrompt
	FixedBy   string // the flag, variable or file that keeps the console from opening it
	NeedsUser bool
}

// network is GET /network.
func (c *Pages) network(v *page.Visit) error {
	mayOperate := access.VisitorOf(v.Context).MayOperate()
	host, _, err := net.SplitHostPort(c.Listens)
	view := networkView{LinksToAccess: mayOperate, IsOpen: err == nil && !access.IsLoopback(host)}
	for _, url := range c.addresses(v.Request()) {
		code, err := newQRCode(url)
		if err != nil {
			return err
		}
		view.Codes = append(view.Codes, code)
	}
	isClosed := !view.IsOpen && len(view.Codes) == 0
	if isClosed && mayOperate {
		if err := c.offerToOpen(v, &view); err != nil {
			return err
		}
	}
	return v.Show(http.StatusOK, "network", page.Sheet{Body: view})
}

// offerToOpen adds the form that opens the box, or what stands in its way.
func (c *Pages) offerToOpen(v *page.Visit, view *networkView) (err error) {
	view.FixedBy = "--addr"
	if c.mayOpen() {
		view.FixedBy = c.Setup.AddressFixedBy()
	}
	if view.FixedBy != "" {
		return nil
	}
	view.OpenForm, err = AskForPassword(v)
	view.NeedsUser = view.OpenForm == nil
	return err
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
		return outbox.ErrNotFound
	}
	if !access.IsLoopback(host) {
		return v.Back(networkPath)
	}
	you, err := v.ConfirmPerson(f)
	if err == nil && you == "" {
		err = page.AccessFault("network.user_first")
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
