package postgres

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/schema/translate"
)

// Fault is the kind of an error, as far as package db acts on it.
type Fault int

// The kinds of errors.
const (
	Other    Fault = iota
	Away           // no connection could be made
	Lost           // the transaction is gone, with nothing written, and may be run again
	Unknown        // a COMMIT may have taken effect
	Busy           // another client holds a lock
	Full           // the server's disk has no room
	Sick           // the server's disk or memory fails, or the role's rights were taken
	Rules          // a constraint or a trigger refused the write
	ReadOnly       // a write in a transaction that only reads
	Refused        // the database must not be used; the text says what to do
)

// failure is an error whose kind this package has found out.
type failure struct {
	error
	kind Fault
}

func (f failure) Error() string { return translate.Text(f.error) }
func (f failure) Unwrap() error { return f.error }

func refuse(format string, args ...any) error { return failure{fmt.Errorf(format, args...), Refused} }

func lost(cause error) error {
	return failure{fmt.Errorf("the connection to PostgreSQL was lost (%w): if that goes on, read the server's log", cause), Lost}
}

var errSilent = errors.New("PostgreSQL has not answered in time: check the network, the server's disk, and its synchronous standby, for which every commit waits")

func (a address) pooled(kind Fault) error {
	return failure{fmt.Errorf("%s is behind a pooler in transaction mode, such as PgBouncer, which loses a session's settings: connect directly, or set pool_mode = session", a), kind}
}

// outdated reports whether a migration has changed the columns of a prepared statement.
func outdated(err error) bool {
	e, is := errors.AsType[*pgconn.PgError](err)
	return is && e.Code == "0A000" && e.Routine == "RevalidateCachedQuery"
}

// sqlState is the server's code of an error, or "": https://www.postgresql.org/docs/15/errcodes-appendix.html.
func sqlState(err error) string {
	if e, is := errors.AsType[*pgconn.PgError](err); is {
		return e.Code
	}
	return ""
}

// isSeveral reports whether a text was refused for holding several statements. Other syntax errors come from the parser.
func isSeveral(err error) bool {
	e, is := errors.AsType[*pgconn.PgError](err)
	return is && e.Code == "42601" && e.Routine == "exec_parse_message"
}

// The server names a row by its page and line, in every language.
var namesRow = regexp.MustCompile(`^.*\(\d+,\d+\)`)

// WaitedForRow reports whether a statement has given up its wait for a row or a key, and not for a table.
func WaitedForRow(err error) bool {
	e, is := errors.AsType[*pgconn.PgError](err)
	return is && e.Code == "55P03" && namesRow.MatchString(e.Where)
}

// FaultOf tells the kind of an error. It is Other for nil, and for an error from elsewhere.
func FaultOf(err error) Fault {
	if f, is := errors.AsType[failure](err); is {
		return f.kind
	}
	code := sqlState(err)
	switch class := code[:min(2, len(code))]; {
	case code == "40001", code == "40P01":
		return Lost
	case code == "55P03", code == "57014":
		return Busy
	case code == "53100":
		return Full
	case code == "25006":
		return ReadOnly
	case class == "23", code == "P0001":
		return Rules
	case class == "53", class == "58", class == "XX", code == "42501":
		return Sick
	}
	return Other
}

// connectError words the error of a connection that could not be made.
func (a address) connectError(err error) error {
	cause, advice := strings.Join(strings.Fields(translate.Text(err)), " "), "check that the server runs and can be reached from here, and that its disk is not full"
	if e, is := errors.AsType[*pgconn.PgError](err); is {
		cause = e.Message
	}
	switch code := sqlState(err); {
	case strings.HasPrefix(code, "28"), code == "08P01": // the latter is PgBouncer's
		advice = "check the user and the password (in the address, PGPASSWORD or ~/.pgpass) and the server's pg_hba.conf"
	case code == "3D000":
		advice = "make it with createdb, or correct its name"
	case code == "42704", code == "22023":
		advice = "correct that parameter in the address, or leave it out"
	case code == "53300":
		advice = "raise max_connections, or run fewer processes"
	case code == "53100":
		advice = "free some space on the server"
	case code == "57P03":
		advice = "wait until the server has started; if it does not, read its log and check that its disk is not full"
	case errors.Is(err, errStandby) && len(a.byHost()) > 1:
		cause, advice = "only a read-only standby answers", "start the primary, or promote the standby"
	case errors.Is(err, errStandby):
		cause, advice = errStandby.Error(), "give the primary's address, or both hosts with a comma between them, or promote the standby"
	case code == "" && a.insistsOnTLS() && (errors.As(err, new(*tls.CertificateVerificationError)) || strings.Contains(cause, "tls error")): // pgconn has no type for a refusal
		advice = "give the server a certificate for this host name and name its authority with sslrootcert=FILE, or on a private network write sslmode=prefer"
	}
	return failure{fmt.Errorf("%s takes no connection (%s): %s", a, cause, advice), Away}
}

// ErrClosedByMove says that the shop has left a file or database, or has not yet arrived in it.
var ErrClosedByMove = errors.New("closed by `comanda move`")

// ClosedByMove reports whether package move has negated the version. Every transaction reads that, so it also stops
// processes that run already.
func (v Versions) ClosedByMove() bool { return v.Newest < 0 }

// SQLClosedReason reads the rest of ErrClosedByMove's sentence, in both databases. Only a closed one has this table.
const SQLClosedReason = `SELECT sentence FROM move_progress`

// RefuseClosed is the refusal of a closed file or database.
func RefuseClosed(name, reason string) error {
	return refuse("%s was %w: %s", name, ErrClosedByMove, reason)
}

func (s *Server) refuseClosed(ctx context.Context, c *Conn) error {
	r, err := c.one(ctx, SQLClosedReason)
	if err != nil {
		return fmt.Errorf("read the state of the move: %w", err)
	}
	return RefuseClosed(s.String(), r.text(0))
}
