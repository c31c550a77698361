package winapp

import (
	"net"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"strings"
)

// A running server keeps its URL in a file, where a double click finds it. The settings would not do: they may have changed
// since the start, and another user of the PC can't read them.

// addressSize is the file's constant size. A write in place needs no free space and no right to the folder.
const addressSize = 512

// writeAddress publishes a URL, or withdraws it if that is "".
func writeAddress(path, address string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = f.WriteString(address + strings.Repeat(" ", max(0, addressSize-len(address))))
	return err
}

// baseURL keeps the service, which writes the file, from having a user's shell open anything but a web page.
var baseURL = regexp.MustCompile(`^https?://([\w.-]+|\[[0-9a-f:.]+\]):\d+/$`)

// readAddress returns "" if no URL is published.
func readAddress(path string) string {
	text, _ := os.ReadFile(path) // the caller tries again
	address := strings.TrimSpace(string(text))
	if !baseURL.MatchString(address) {
		return ""
	}
	return address
}

// BrowserURL is the URL at which this machine reaches a server that listens at base. certified is the name that its
// certificate requires, or "".
func BrowserURL(base, certified string) string {
	u, err := url.Parse(base)
	if err != nil {
		return base
	}
	host := u.Hostname()
	ip, _ := netip.ParseAddr(host) // the zero address for a name
	switch {
	case certified != "":
		host = certified
	case ip.IsUnspecified():
		host = "127.0.0.1"
	}
	return u.Scheme + "://" + net.JoinHostPort(host, u.Port()) + "/"
}
