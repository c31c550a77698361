package access

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
)

// ErrNeedsTLS refuses a password, a PIN or a one-time code unread. It costs no try.
var ErrNeedsTLS = &Refusal{Status: http.StatusForbidden, Name: Forbidden,
	Detail: "without TLS, a password or a PIN is taken only from this machine or its own network: use https, with --tls-cert and --tls-key"}

// TakesPassword reports whether a request may carry a password: it came over TLS, or from a near peer. Forwarded
// addresses don't count, since anybody can write them.
func TakesPassword(r *http.Request) bool {
	if r.TLS != nil {
		return true
	}
	peer, err := netip.ParseAddr(peerOf(r))
	if err != nil {
		return false
	}
	return isNear(peer, net.InterfaceAddrs)
}

// sharedAddresses (RFC 6598) are used by VPNs such as Tailscale.
var sharedAddresses = netip.MustParsePrefix("100.64.0.0/10")

// isNear reports whether no router of the internet forwards a peer's address, or the peer is in a network of this machine.
func isNear(peer netip.Addr, ownAddresses func() ([]net.Addr, error)) bool {
	peer = peer.Unmap().WithZone("")
	isLocal := peer.IsLoopback() || peer.IsLinkLocalUnicast()
	if isLocal || peer.IsPrivate() || sharedAddresses.Contains(peer) {
		return true
	}
	own, _ := ownAddresses() // a service may not be allowed to ask
	return slices.ContainsFunc(own, func(a net.Addr) bool {
		network, isNetwork := a.(*net.IPNet)
		return isNetwork && network.Contains(peer.AsSlice())
	})
}
