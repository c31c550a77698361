package postgres

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"
)

// login is shared by all sessions of an address.
type login struct {
	url       string
	working   atomic.Pointer[pgconn.Config] // has the credentials of the latest session
	isRefused atomic.Bool                   // the latest try has failed for its password or a certificate
}

// connect makes a session with the password file and the TLS files as they are now. One of them may be half written, or be
// ahead of the server, so it falls back on the credentials that have worked last.
func (a address) connect(ctx context.Context, onNotice pgconn.NoticeHandler) (*pgconn.PgConn, error) {
	var errs []error
	for _, credentials := range a.login.candidates() {
		session, err := a.with(credentials).dial(ctx, onNotice)
		if err == nil {
			a.login.working.Store(credentials)
			a.login.isRefused.Store(false)
			return session, nil
		}
		errs = append(errs, err)
		if !isLoginError(err) {
			break
		}
	}
	if ctx.Err() == nil {
		a.login.isRefused.Store(isLoginError(errs[0]))
	}
	return nil, errs[0]
}

func (l *login) candidates() []*pgconn.Config {
	working := l.working.Load()
	current, err := pgconn.ParseConfig(l.url)
	if err != nil { // it was valid at the start, so a file is unreadable now
		return []*pgconn.Config{working}
	}
	if current.Password == working.Password && sameCertificates(current.TLSConfig, working.TLSConfig) {
		return []*pgconn.Config{current}
	}
	return []*pgconn.Config{current, working}
}

func sameCertificates(a, b *tls.Config) bool {
	if a == nil || b == nil {
		return a == b
	}
	sameLeaf := func(x, y tls.Certificate) bool { return x.Leaf.Equal(y.Leaf) }
	return a.RootCAs.Equal(b.RootCAs) && slices.EqualFunc(a.Certificates, b.Certificates, sameLeaf)
}

// with returns the address with the password and the certificates of another configuration.
func (a address) with(credentials *pgconn.Config) address {
	a.config = a.config.Copy()
	a.config.Password = credentials.Password
	a.config.TLSConfig = credentials.TLSConfig
	a.config.Fallbacks = credentials.Fallbacks
	return a
}

// isLoginError reports whether any host has refused the credentials, or has shown a certificate that is not trusted.
func isLoginError(err error) bool {
	switch e := err.(type) {
	case nil:
		return false
	case *pgconn.PgError:
		return strings.HasPrefix(e.Code, "28") || e.Code == "08P01" // the latter is PgBouncer's
	case *tls.CertificateVerificationError, x509.UnknownAuthorityError, x509.CertificateInvalidError:
		return true
	case *net.OpError:
		return e.Op == "remote error" // a TLS alert, for which crypto/tls exports no type
	case interface{ Unwrap() []error }:
		return slices.ContainsFunc(e.Unwrap(), isLoginError)
	}
	return isLoginError(errors.Unwrap(err))
}

// LoginIsRefused reports whether the latest try to make a session has failed for its credentials. It does not block.
func (s *Server) LoginIsRefused() bool { return s.address.login.isRefused.Load() }

// retryLogin notices the end of a refusal while the open sessions suffice.
func (s *Server) retryLogin(ctx context.Context) {
	if !s.LoginIsRefused() {
		return
	}
	session, err := s.address.connect(ctx, nil)
	if err != nil {
		return
	}
	_ = session.Close(ctx) // it has no transaction
}
