package console

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/boombuler/barcode/qr"

	"comanda/handlers/access"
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
func (c *Console) network(v *visit) error {
	host, _, err := net.SplitHostPort(c.opt.Listens)
	s := networkSheet{Open: err == nil && !access.IsLoopback(host), MayOpen: c.mayOpen()}
	if s.MayOpen {
		s.FixedBy = c.opt.Setup.AddressFixedBy()
	}
	for _, url := range c.addresses(v.Request()) {
		code, err := newQRCode(url)
		if err != nil {
			return err
		}
		s.Codes = append(s.Codes, code)
	}
	return v.show(http.StatusOK, "network", sheet{Body: s})
}

func (c *Console) mayOpen() bool { return c.opt.Setup != nil && c.opt.Restart != nil }

// addresses are those under which another machine reaches the console. The one that the visitor has used is known to work.
// The machine's own are of no use behind a forwarded port, where the visitor does not come from this machine.
func (c *Console) addresses(r *http.Request) (all []string) {
	scheme := "http://"
	if access.OverTLS(r) {
		scheme = "https://"
	}
	if host, _ := access.HostIn(r.Host); !access.IsLoopback(host) {
		return []string{scheme + r.Host}
	}
	if access.FromHere(r) {
		for _, address := range endpoint.Reach(c.opt.Listens) {
			all = append(all, scheme+address)
		}
	}
	return all
}

// openToNetwork is POST /network.
func (c *Console) openToNetwork(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	host, port, _ := net.SplitHostPort(c.opt.Listens)
	if !c.mayOpen() {
		return store.ErrNotFound
	}
	if !access.IsLoopback(host) {
		return v.back(networkPath)
	}
	you, err := v.confirmPerson(f)
	if err == nil && you == "" {
		err = accessFault("network.user_first")
	}
	if err == nil { // first, or after a kill the saved address would take unsigned orders
		err = access.MarkOpened(c.opt.CodeFile)
	}
	var result setup.Result
	if err == nil {
		result, err = c.opt.Setup.OpenAt(v.Request().Context(), net.JoinHostPort("0.0.0.0", port))
	}
	if fault, ok := errors.AsType[accessFault](err); ok {
		return v.tell(networkPath, &flash{Text: v.lang.say(string(fault)), Warn: true})
	} else if err != nil {
		return v.warnOfSettings(err)
	}
	v.logOutside("settings changed", "network", result.Summary)
	return v.restart(networkPath, &flash{Text: v.lang.say("network.opened")}, Restart{Undo: result.Undo})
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
