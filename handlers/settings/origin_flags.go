package settings

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// originFlags have no prefix: --allow-origin https://till.example.
type originFlags struct {
	AllowOrigin []string `group:"Webhooks" placeholder:"ORIGIN" help:"The address of a till's web page that may send orders from the browser, such as https://till.example. The page needs a token with the role send. Can be given more than once, or with commas."`
}

// origins returns each origin as browsers write it in their Origin header, once.
func (f originFlags) origins() (all []string, err error) {
	for _, given := range f.AllowOrigin {
		origin, err := originIn(strings.TrimSpace(given))
		if err != nil {
			return nil, Usage(fmt.Errorf("--allow-origin %q %w", given, err))
		}
		if !slices.Contains(all, origin) {
			all = append(all, origin)
		}
	}
	return all, nil
}

// originIn rewrites an origin as a browser writes it: letter case, a slash at the end, the scheme's own port, and the
// spelling of an address.
func originIn(given string) (string, error) {
	switch strings.ToLower(given) {
	case "*":
		return "", errors.New("would let every page there is send orders: name the address of the till's page, such as https://till.example")
	case "null":
		return "", errors.New("is what every file and every sandboxed page calls itself: serve the till's page from an address and name that")
	}
	u, err := url.Parse(given)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return "", errors.New("is no page's address: write its scheme and host, such as https://till.example or http://127.0.0.1:5173")
	}
	if strings.TrimSuffix(u.Path, "/") != "" || u.User != nil || strings.ContainsAny(given, "?#") {
		return "", fmt.Errorf("is more than an origin: write %s://%s alone", u.Scheme, strings.ToLower(u.Host))
	}
	host, err := originHost(u.Hostname())
	if err != nil {
		return "", err
	}
	port, err := originPort(u)
	if err != nil || port == "" {
		return u.Scheme + "://" + host, err
	}
	return u.Scheme + "://" + host + ":" + port, nil
}

// originHost is a host as it stands in a browser's address, an IPv6 address in its brackets.
func originHost(name string) (string, error) {
	a, err := netip.ParseAddr(name)
	switch {
	case err == nil && a.Zone() == "" && a.Is6():
		return "[" + a.String() + "]", nil
	case err == nil && a.Is4():
		return a.String(), nil
	case err != nil && len(name) <= 253 && hostName.MatchString(name):
		return strings.ToLower(name), nil
	}
	return "", errors.New("has a host that browsers write otherwise: leave out patterns, and write other letters as browsers do (xn--…)")
}

// originPort is "" for the port that the scheme has anyway.
func originPort(u *url.URL) (string, error) {
	_, given, _ := net.SplitHostPort(u.Host)
	if given == "" {
		return "", nil
	}
	port, err := strconv.ParseUint(given, 10, 16)
	if err != nil || port == 0 {
		return "", errors.New("has a port that is none: write 1 to 65535")
	}
	if (u.Scheme == "http" && port == 80) || (u.Scheme == "https" && port == 443) {
		return "", nil
	}
	return strconv.FormatUint(port, 10), nil
}
