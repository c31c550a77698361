package access

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// FromHere reports whether a request comes from this machine, as far as can be told: see fromHere.
func FromHere(r *http.Request) bool { return fromHere(r) }

// fromHere reports whether a request comes from this machine and not through a proxy on it.
func fromHere(r *http.Request) bool { return IsLoopback(peerOf(r)) && !ByProxy(r) }

// OnThisMachine reports whether the visitor's browser runs on this machine, also if it came by one of the machine's own
// addresses or through a proxy on it. It is no reason to let anybody in.
func OnThisMachine(r *http.Request) bool {
	if ByProxy(r) && r.Header.Get("X-Forwarded-For") == "" {
		return false
	}
	visitor := addressOf(r)
	if IsLoopback(visitor) {
		return true
	}
	if local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr); ok && local.IP.String() == visitor {
		return true
	}
	own, _ := net.InterfaceAddrs() // a service may not be allowed to ask
	return slices.ContainsFunc(own, func(a net.Addr) bool { return strings.HasPrefix(a.String(), visitor+"/") })
}

// ByProxy reports whether a request shows that it came through a proxy, and so from anywhere before that. A proxy that
// adds no header can't be told, but the commonest one gives itself away by speaking HTTP/1.0.
func ByProxy(r *http.Request) bool {
	for name := range r.Header {
		if saysForwarded(name) {
			return true
		}
	}
	return !r.ProtoAtLeast(1, 1)
}

// peerOf is the address that a request comes from, "" for none.
func peerOf(r *http.Request) string {
	peer, _, _ := net.SplitHostPort(r.RemoteAddr)
	return peer
}

// addressOf is the visitor's address: the peer, or the last address that a proxy on this machine reports. Other proxies
// are not believed.
func addressOf(r *http.Request) string {
	peer := peerOf(r)
	if seen := r.Header.Values("X-Forwarded-For"); IsLoopback(peer) && len(seen) > 0 {
		last := seen[len(seen)-1]
		if ip, err := netip.ParseAddr(strings.TrimSpace(last[strings.LastIndexByte(last, ',')+1:])); err == nil {
			return ip.Unmap().WithZone("").String()
		}
	}
	if peer == "" {
		return "nowhere"
	}
	return peer
}

// networkOf is the unit in which tries to log in are counted: an address of version 4, a /64 of version 6, of which one
// machine may have every address.
func networkOf(address string) string {
	ip, err := netip.ParseAddr(address)
	if err != nil || ip.Unmap().Is4() {
		return address
	}
	p, err := ip.WithZone("").Prefix(64)
	if err != nil {
		return address
	}
	return p.String()
}

// saysForwarded reports whether a header, by its canonical name, is one that proxies and tunnels add, whatever it says.
func saysForwarded(name string) bool {
	switch name {
	case "Forwarded", "Via", "X-Real-Ip", "X-Client-Ip", "X-Cluster-Client-Ip", "True-Client-Ip", "Cf-Connecting-Ip", "Fastly-Client-Ip":
		return true
	}
	return strings.HasPrefix(name, "X-Forwarded") || strings.HasPrefix(name, "X-Original-")
}

// exempt reports whether a request needs no key: it comes from this machine and asks for it by a name of this
// machine. A page of another site whose name was made to lead here (DNS rebinding) asks for that name.
func exempt(r *http.Request) bool {
	host, ok := HostIn(r.Host)
	return ok && fromHere(r) && IsLoopback(host)
}

// HostIn is a Host header without its port, in lower case and without the dot that ends a full name. ok is false when it
// is none.
func HostIn(header string) (name string, ok bool) {
	name, port := header, ""
	if i := strings.LastIndexByte(header, ':'); i >= 0 && !strings.HasSuffix(header, "]") {
		name, port = header[:i], header[i+1:]
		if _, err := strconv.ParseUint(port, 10, 16); err != nil && port != "" {
			return "", false
		}
	}
	if inner, bracketed := strings.CutPrefix(name, "["); bracketed {
		inner, closed := strings.CutSuffix(inner, "]")
		a, err := netip.ParseAddr(inner)
		return inner, closed && err == nil && a.Is6()
	}
	name = strings.TrimSuffix(strings.ToLower(name), ".")
	return name, name != "" && !strings.ContainsAny(name, ":[]")
}

// IsLoopback reports whether a host is this machine itself, by name or address.
func IsLoopback(host string) bool {
	if strings.EqualFold(host, "localhost") {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback()
}
