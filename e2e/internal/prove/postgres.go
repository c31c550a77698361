package prove

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/e2e/internal/harness"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/outbox"
)

// postgres is the server on which one run of proofs makes its schemas.
type postgres struct {
	url     string
	own     *pglab.Server // nil for a server that was given, which is never killed
	name    string        // random; the application_name of the run's sessions, and the beginning of its schemas' names
	schemas []string      // of the running proof
}

// openPostgres returns the server that c asks for, or nil for files.
func openPostgres(ctx context.Context, c Config) (pg *postgres, err error) {
	if c.DB == "" && !c.OwnPostgres {
		return nil, nil
	}
	pg = &postgres{url: c.DB, name: "comanda_prove_" + outbox.NewToken()}
	if c.OwnPostgres {
		if pg.own, err = pglab.New(ctx); err != nil {
			return nil, err
		}
		pg.url = pg.own.URL()
	}
	pg.url = withParameter(pg.url, "application_name", pg.name)
	if _, err := AskOnce(pg.url, `SELECT 1`); err != nil {
		return nil, errors.Join(err, pg.close())
	}
	return pg, nil
}

func (pg *postgres) close() error {
	if pg == nil || pg.own == nil {
		return nil
	}
	return pg.own.Close()
}

// withParameter sets one parameter of a URL, and leaves its other bytes as they are.
func withParameter(url, name, value string) string {
	base, query, _ := strings.Cut(url, "?")
	others := slices.DeleteFunc(strings.Split(query, "&"), func(p string) bool { return p == "" || strings.HasPrefix(p, name+"=") })
	return base + "?" + strings.Join(append(others, name+"="+value), "&")
}

// AskOnce runs one statement in a session of its own. An interruption does not end it, so no schema is left behind.
func AskOnce(url, text string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), harness.Patience)
	defer cancel()
	o, err := harness.OpenOutside(url)
	if err != nil {
		return "", err
	}
	answer, err := o.Answer(ctx, text)
	return answer, errors.Join(err, o.Close())
}

// newSchema makes an empty schema and returns its URL, once it has seen that the URL leads there and nowhere else.
func (pg *postgres) newSchema() (string, error) {
	name := fmt.Sprintf("%s_%d", pg.name, len(pg.schemas)+1)
	if _, err := AskOnce(pg.url, `CREATE SCHEMA `+name); err != nil {
		return "", fmt.Errorf("make a schema for a proof, which needs the right CREATE on the database: %w", err)
	}
	pg.schemas = append(pg.schemas, name)
	url := withParameter(pg.url, "search_path", name)
	found, err := AskOnce(url, `SELECT array_to_string(current_schemas(false), ',')`)
	if err == nil && found != name {
		err = fmt.Errorf("--db leads to the schema %q instead of the proof's own: write it without search_path and without #", found)
	}
	return url, err
}

// endSessions ends the sessions of this run, and no others. It reports whether there were any.
func (pg *postgres) endSessions() (bool, error) {
	ended, err := AskOnce(pg.url, `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '`+pg.name+`' AND pid <> pg_backend_pid()`)
	return ended != harness.NoRow, err
}

// dropSchemas removes the schemas of a proof whose children have ended.
func (pg *postgres) dropSchemas(ctx context.Context) (err error) {
	if pg == nil || (pg.own != nil && ctx.Err() != nil) { // that server may be down, and is removed next
		return nil
	}
	for _, name := range pg.schemas {
		_, _ = pg.endSessions() // the statement of a killed child runs on
		drop := `DROP SCHEMA ` + name + ` CASCADE`
		if _, failed := AskOnce(pg.url, drop); failed != nil {
			err = errors.Join(err, fmt.Errorf("a proof's schema is left (%w): run %s", failed, drop))
		}
	}
	pg.schemas = nil
	return err
}

// outage kills the run's own server and starts it again. Of a given server it ends only the run's sessions.
func (pg *postgres) outage(ctx context.Context) error {
	if pg.own != nil {
		pg.own.Kill()
		return pg.own.Start(ctx)
	}
	some, err := pg.endSessions()
	if err == nil && !some {
		return errors.New("the proof finds none of its sessions by their application_name: connect without a pooler")
	}
	return err
}

// outageClass names the fault that outage is.
func (pg *postgres) outageClass() message {
	if pg.own != nil {
		return "faults.postgres"
	}
	return "faults.sessions"
}

// useSchema gives a proof on PostgreSQL a new schema in place of its file.
func (p *Proof) useSchema() (err error) {
	if p.pg != nil {
		p.File, err = p.pg.newSchema()
	}
	return err
}

// sayWhere opens a proof on PostgreSQL.
func (p *Proof) sayWhere() {
	if p.pg.own != nil {
		p.announce("postgres.own")
	} else {
		p.announce("postgres.given", "URL", db.Redact(p.File))
	}
}
