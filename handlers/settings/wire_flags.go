package settings

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
)

// TLSFlags name a certificate and its key.
type TLSFlags struct {
	TLSCert string `name:"tls-cert" placeholder:"FILE" help:"The certificate for HTTPS, as PEM with its chain. Every address then speaks only TLS. The file is read again when it changes. comanda does not renew it, and alerts you 14 days before it ends."`
	TLSKey  string `name:"tls-key" placeholder:"FILE" help:"The certificate's key, as PEM. It must have no passphrase."`
}

// wireFlags are serve's about the wire to it.
type wireFlags struct {
	Host []string `placeholder:"NAME" help:"Another name or address that the server answers to. It already knows those of this machine, of the certificate and of --addr. Can be given more than once, or with commas."`
	TLSFlags
}

// TLSConfig names the files of a certificate and its key; both are "" without TLS.
type TLSConfig struct{ Cert, Key string }

// Files checks that both are named, or neither.
func (f TLSFlags) Files() (TLSConfig, error) {
	if (f.TLSCert == "") != (f.TLSKey == "") {
		return TLSConfig{}, Usage(errors.New("--tls-cert and --tls-key belong together: give both, or neither"))
	}
	return TLSConfig{f.TLSCert, f.TLSKey}, nil
}

// hostName is a name as browsers send it: in ASCII, of labels.
var hostName = regexp.MustCompile(`^[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?(\.[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?)*$`)

// hosts checks the names, and returns addresses as they are usually written.
func (f wireFlags) hosts() (all []string, err error) {
	for _, name := range f.Host {
		name = strings.TrimSuffix(strings.TrimSpace(name), ".")
		a, err := netip.ParseAddr(strings.Trim(name, "[]"))
		switch {
		case err == nil && a.Zone() == "" && !a.IsUnspecified():
			all = append(all, a.Unmap().String())
		case err != nil && len(name) <= 253 && hostName.MatchString(name):
			all = append(all, strings.ToLower(name))
		default:
			return nil, Usage(fmt.Errorf("--host %q is no name or address alone: leave out the scheme, the port and patterns, and write other letters as browsers do (xn--…)", name))
		}
	}
	return all, nil
}
