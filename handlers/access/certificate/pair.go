package certificate

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"comanda/handlers/access/secret"
	"comanda/handlers/text/textfile"
	"comanda/schema/health"
	"comanda/schema/translate"
)

// mostBytes is how large a file with a certificate and its chain, or a key, may be.
const mostBytes = 256 << 10

// soon is how long before its end a certificate is complained of.
const soon = 14 * 24 * time.Hour

// Pair is a certificate, with its chain, and its key. Its Watcher replaces them without a restart.
type Pair struct {
	secret.Watcher
	current atomic.Pointer[tls.Certificate]
}

// Open reads a certificate and its key from two PEM files. The error says what to do and holds nothing of the key.
func Open(certFile, keyFile string) (p *Pair, err error) {
	p = &Pair{}
	p.Watcher = secret.Watcher{
		Read: func() ([][]byte, error) {
			cert, certErr := ReadFile("--tls-cert", certFile)
			key, keyErr := ReadFile("--tls-key", keyFile)
			return [][]byte{cert, key}, cmp.Or(certErr, keyErr)
		},
		Take: p.take, Paths: []string{certFile, keyFile}, Setting: "--tls-key", Private: keyFile,
		Says: secret.Messages{
			Changed:  "the certificate has changed and is in force",
			Refused:  "the certificate was not replaced; the one of before stays in force",
			AsBefore: "the certificate's files are as before again",
			Exposed:  "other users of this machine may read the key: chmod 600 the file",
		},
	}
	if p.InForce, err = p.Read(); err != nil {
		return nil, err
	}
	if err := p.take(p.InForce); err != nil {
		return nil, fmt.Errorf("--tls-cert %s and --tls-key %s %w", certFile, keyFile, err)
	}
	return p, nil
}

// ReadFile reads a file of certificates or keys, of 256 KiB at most. It takes plain files only, and opens none that is too large: it might be a database.
func ReadFile(flag, path string) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, translate.Errorf("%s can't be read: %w", flag, fmt.Errorf("%s: %w", path, textfile.Cause(err)))
	case !info.Mode().IsRegular():
		return nil, translate.Errorf("%s %s is not a plain file: put the PEM into one, so that it can be read again when it changes", flag, path)
	case info.Size() > mostBytes:
		return nil, translate.Errorf("%s %s is larger than %d KiB, and no certificate or key is", flag, path, mostBytes>>10)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, translate.Errorf("%s can't be read: %w", flag, err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, mostBytes))
	if err != nil {
		return nil, translate.Errorf("%s can't be read: %w", flag, err)
	}
	// A PEM parser skips a block behind a byte order mark, and a chain that was joined from several files may have several.
	const begin = "-----BEGIN"
	return bytes.ReplaceAll(textfile.Decode(text), []byte(textfile.BOM+begin), []byte(begin)), nil
}

// take brings a certificate and its key into force. Its error continues a sentence that names both files.
func (p *Pair) take(pem [][]byte) error {
	cert, err := tls.X509KeyPair(pem[0], pem[1])
	if err == nil {
		p.current.Store(&cert)
		return nil
	}
	why := strings.TrimPrefix(err.Error(), "tls: ")
	if strings.Contains(why, "does not match") {
		return translate.Errorf("don't belong together: give the key that the certificate was made for")
	}
	return translate.Errorf("can't be used (%s): give a certificate with its chain, and its key without a passphrase, both as PEM", why)
}

// Config is a server's TLS configuration. Each new connection gets the pair that is in force.
func (p *Pair) Config() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return p.current.Load(), nil }}
}

// Certifies reports whether the certificate in force is for a host, by its name or address.
func (p *Pair) Certifies(host string) bool { return p.current.Load().Leaf.VerifyHostname(host) == nil }

// Name is a name that the certificate in force is for, or "" if it has only addresses and patterns.
func (p *Pair) Name() string {
	for _, name := range p.current.Load().Leaf.DNSNames {
		if !strings.HasPrefix(name, "*") {
			return name
		}
	}
	return ""
}

// NameFor is the name under which a server at an address has to be asked for, where the certificate is not for that
// address; "" where it is, and of a nil Pair.
func (p *Pair) NameFor(at net.Addr) string {
	host, _, err := net.SplitHostPort(at.String())
	if p == nil || err != nil || p.Certifies(host) {
		return ""
	}
	return p.Name()
}

// Problems has files that could not be read again, and a certificate that is not valid or soon won't be. None of these
// stops the server.
func (p *Pair) Problems(now time.Time) (all health.List) {
	if err := p.Err(); err != nil {
		all = append(all, health.New(health.CertificateStale, "", "Error", err))
	}
	minute := func(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
	leaf := p.current.Load().Leaf
	switch {
	case now.After(leaf.NotAfter):
		all = append(all, health.New(health.CertificateExpired, "", "Until", minute(leaf.NotAfter)))
	case now.Add(soon).After(leaf.NotAfter):
		all = append(all, health.New(health.CertificateExpires, "", "Until", minute(leaf.NotAfter)))
	case now.Before(leaf.NotBefore):
		all = append(all, health.New(health.CertificateEarly, "", "From", minute(leaf.NotBefore)))
	}
	return all
}

// Until is when the certificate in force ends.
func (p *Pair) Until() time.Time { return p.current.Load().Leaf.NotAfter }
