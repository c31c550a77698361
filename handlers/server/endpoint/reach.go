package endpoint

import (
	"net"
	"net/netip"
	"slices"
	"strings"
)

// Reach lists where other machines reach a listener on HOST:PORT, in the same form. For one that listens everywhere these
// are the machine's addresses of version 4, without those of its containers.
func Reach(address string) (all []string) {
	host, port, err := net.SplitHostPort(address)
	ip, _ := netip.ParseAddr(host)
	switch {
	case err != nil, ip.Unmap().IsLoopback(), strings.EqualFold(host, "localhost"):
		return nil
	case host != "" && !ip.IsUnspecified():
		return []string{address}
	}
	cards, _ := net.Interfaces() // none are known then
	for _, card := range cards {
		if card.Flags&net.FlagRunning == 0 || slices.ContainsFunc(bridges, func(b string) bool { return strings.HasPrefix(card.Name, b) }) {
			continue
		}
		addresses, _ := card.Addrs()
		for _, a := range addresses {
			if n, ok := a.(*net.IPNet); ok && n.IP.To4() != nil && n.IP.IsGlobalUnicast() {
				all = append(all, net.JoinHostPort(n.IP.String(), port))
			}
		}
	}
	return all
}

// bridges begin the names of the networks that Docker, Podman and libvirt make inside a machine.
var bridges = []string{"docker", "br-", "podman", "virbr"}
