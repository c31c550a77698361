package access

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"testing"

	"github.com/labstack/echo/v4"

	"comanda/store/login"
)

func TestNearPeers(t *testing.T) {
	own := func() ([]net.Addr, error) {
		return []net.Addr{&net.IPNet{IP: net.ParseIP("198.51.100.5"), Mask: net.CIDRMask(24, 32)},
			&net.IPNet{IP: net.ParseIP("2001:db8:1::5"), Mask: net.CIDRMask(64, 128)}}, nil
	}
	for peer, want := range map[string]bool{
		"127.0.0.1": true, "::1": true, "10.1.2.3": true, "172.31.0.1": true, "::ffff:192.168.1.7": true, "fd00::7": true,
		"fe80::1%eth0": true, "100.64.0.1": true, "::ffff:100.127.255.254": true, "198.51.100.77": true, "2001:db8:1::77": true,
		"172.32.0.1": false, "100.63.255.255": false, "100.128.0.1": false, "198.51.101.5": false, "2001:db8:2::5": false,
		"::ffff:203.0.113.9": false,
	} {
		if got := isNear(netip.MustParseAddr(peer), own); got != want {
			t.Errorf("%s is near: %v", peer, got)
		}
	}
}

func TestFarPeerNeedsTLS(t *testing.T) {
	h := newHouse(t)
	h.gate.setup.File = filepath.Join(t.TempDir(), "code")
	h.gate.verify = func(string, string) (bool, error) { t.Error("a password was hashed"); return false, nil }
	code, err := h.gate.Code(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	far := from("203.0.113.9")
	far.Header.Set("X-Forwarded-For", "192.168.1.7")
	far.Header.Set("X-Forwarded-Proto", "https")
	till := echo.New().NewContext(far, httptest.NewRecorder())
	till.Set(visitorKey, Visitor{Session: 1, Role: login.RoleCashier})
	second := func(_ string, err error) error { return err }
	for what, err := range map[string]error{
		"a login":        second(h.gate.Login(far, "ana", goodPassword)),
		"a confirmation": h.gate.Confirm(far, "ana", goodPassword),
		"a new password": second(h.gate.Hash(far, goodPassword)),
		"the code":       second(h.gate.GiveCode(far, code)),
		"a recovery key": second(h.gate.GiveProof(far, func() bool { return true })),
		"a PIN":          h.gate.Switch(till, "ana", "2580"),
		"an approval":    h.gate.Approve(till, "ana", "2580", login.Approval{}),
	} {
		if !errors.Is(err, ErrNeedsTLS) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if n := h.count(`SELECT count(*) FROM login_debts`); n != 0 {
		t.Errorf("%d tries were charged", n)
	}

	far.TLS = &tls.ConnectionState{}
	if _, err := h.gate.GiveCode(far, code); err != nil {
		t.Errorf("over TLS: %v", err)
	}
	proxied := from("127.0.0.1")
	proxied.Header.Set("X-Forwarded-For", "203.0.113.9")
	if !TakesPassword(proxied) {
		t.Error("a proxy on this machine counts as far")
	}
}
