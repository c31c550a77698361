package postgres

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"
)

// IsURL reports whether the value of --db names a PostgreSQL database.
func IsURL(db string) bool {
	scheme, _, found := strings.Cut(strings.ToLower(db), "://")
	return found && (scheme == "postgres" || scheme == "postgresql")
}

// address is a parsed URL.
type address struct {
	config *pgconn.Config
	schema string        // the parameter search_path, or ""
	latest *atomic.Int32 // the host of the latest session, as an index for dial
	login  *login

	foundSchema   *atomic.Pointer[string] // see findSchema
	trustsStorage bool                    // the parameter trust_storage
}

// TrustStorage is how an address says that the server's storage makes commits durable without fsync. It is part of the
// address because it is a fact about one server, which every command that opens it must know.
const TrustStorage = "trust_storage=on"

const connectWithin = 3 * time.Second

var errStandby = errors.New("it is a read-only standby")

func parseAddress(url string) (address, error) {
	_, rest, _ := strings.Cut(url, "://")
	config, err := pgconn.ParseConfig("postgres://" + rest)
	if err != nil || strings.Contains(rest, "#") || strings.ContainsAny(config.Database+config.Host+config.RuntimeParams["search_path"], "@=") { // the error, and such a name, may quote the password
		return address{}, refuse("the address of the database can't be read: write postgres://USER:PASSWORD@HOST:5432/DATABASE, " +
			"percent-encode signs such as / ? # @ %% in the password, and check the parameters and the files that they name")
	}
	a := address{config: config, schema: config.RuntimeParams["search_path"], latest: new(atomic.Int32)}
	a.foundSchema = new(atomic.Pointer[string])
	a.login = &login{url: "postgres://" + rest}
	a.login.working.Store(config)
	if strings.Contains(a.schema, ",") || strings.HasPrefix(a.schema, "pg_") {
		return address{}, refuse("search_path must name one schema, and none of PostgreSQL's own: write search_path=comanda")
	}
	delete(config.RuntimeParams, "search_path") // PgBouncer refuses it at a session's start
	trust, given := config.RuntimeParams["trust_storage"]
	if given && trust != "on" && trust != "off" {
		return address{}, refuse("trust_storage in the address of the database must be on or off")
	}
	a.trustsStorage = trust == "on"
	delete(config.RuntimeParams, "trust_storage") // no server knows it
	config.RuntimeParams["client_encoding"] = "UTF8"
	if config.RuntimeParams["application_name"] == "" {
		config.RuntimeParams["application_name"] = "comanda"
	}
	if config.ConnectTimeout == 0 {
		config.ConnectTimeout = connectWithin
	}
	config.ValidateConnect = func(ctx context.Context, c *pgconn.PgConn) error { // of several hosts, the primary is taken
		standby, err := oneText(ctx, c, `SELECT pg_is_in_recovery()`)
		if standby == "t" {
			return errStandby
		}
		return err
	}
	config.BuildContextWatcherHandler = func(c *pgconn.PgConn) ctxwatch.Handler { // a closed connection's query would run on
		return &pgconn.CancelRequestContextWatcherHandler{Conn: c, DeadlineDelay: time.Second}
	}
	return a, nil
}

// dial makes a session on the primary. Of several hosts it tries that of the latest session first: after a failover
// the old primary may swallow packets, or come back and take writes.
func (a address) dial(ctx context.Context, onNotice pgconn.NoticeHandler) (*pgconn.PgConn, error) {
	var errs []error
	hosts, latest := a.byHost(), int(a.latest.Load())
	for i := range hosts {
		at := (latest + i) % len(hosts)
		hosts[at].OnNotice = onNotice
		session, err := pgconn.ConnectConfig(ctx, hosts[at])
		if err == nil {
			a.latest.Store(int32(at))
			return session, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

// byHost splits the configuration. A host stands in it twice if it is tried with TLS and without.
func (a address) byHost() (all []*pgconn.Config) {
	first := &pgconn.FallbackConfig{Host: a.config.Host, Port: a.config.Port, TLSConfig: a.config.TLSConfig}
	var c *pgconn.Config
	for _, f := range append([]*pgconn.FallbackConfig{first}, a.config.Fallbacks...) {
		if c != nil && c.Host == f.Host && c.Port == f.Port {
			c.Fallbacks = append(c.Fallbacks, f)
			continue
		}
		c = a.config.Copy()
		c.Host, c.Port, c.TLSConfig, c.Fallbacks = f.Host, f.Port, f.TLSConfig, nil
		all = append(all, c)
	}
	return all
}

func (a address) insistsOnTLS() bool {
	first := a.byHost()[0]
	return first.TLSConfig != nil && len(first.Fallbacks) == 0
}

// String is the URL without secrets.
func (a address) String() string {
	hosts := []string{net.JoinHostPort(a.config.Host, strconv.Itoa(int(a.config.Port)))}
	for _, f := range a.config.Fallbacks {
		hosts = append(hosts, net.JoinHostPort(f.Host, strconv.Itoa(int(f.Port))))
	}
	url := "postgres://" + a.config.User + "@" + strings.Join(slices.Compact(hosts), ",") + "/" + a.config.Database
	if a.schema != "" {
		url += "?search_path=" + a.schema
	}
	return url
}

// Redact returns a URL without its secrets, for logs and pages.
func Redact(url string) string {
	a, err := parseAddress(url)
	if err != nil {
		return "postgres://…"
	}
	return a.String()
}

// oneText returns the first value of a query's answer.
func oneText(ctx context.Context, c *pgconn.PgConn, query string) (string, error) {
	all, err := c.Exec(ctx, query).ReadAll()
	if err != nil || len(all[0].Rows) == 0 {
		return "", err
	}
	return string(all[0].Rows[0][0]), nil
}

func quoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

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
