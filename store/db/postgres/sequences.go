package postgres

import (
	"context"
	"fmt"
	"strings"
)

// Logical replication copies rows, and leaves every sequence at its start. This sets each identity column's sequence to the
// largest id that was given, unless it is beyond that. A role that may not set a sequence leaves it as it is.
const sqlAdvanceSequences = `DO $$
DECLARE
  col record;
  drawn bigint;
  given bigint;
BEGIN
  FOR col IN SELECT relname, attname, pg_get_serial_sequence(c.oid::regclass::text, attname) AS counter
    FROM pg_class AS c JOIN pg_attribute ON attrelid = c.oid
    WHERE relnamespace = ` + ourSchema + ` AND relname = ANY ('{TABLES}') AND attidentity <> '' AND NOT attisdropped
  LOOP
    CONTINUE WHEN NOT (has_sequence_privilege(col.counter, 'UPDATE') AND has_sequence_privilege(col.counter, 'SELECT, USAGE'));
    drawn := coalesce(pg_sequence_last_value(col.counter), 0);
    EXECUTE format('SELECT max(%I) FROM %I', col.attname, col.relname) INTO given;
    -- A pruned ticket keeps its id. These tables have no index for it, so they are read only if the sequence is in doubt.
    IF col.relname = 'outbox' AND (drawn = 0 OR drawn < given) THEN
      given := greatest(given, (SELECT max(ticket_id) FROM pruned_keys), (SELECT max(ticket_id) FROM pruned_tickets));
    END IF;
    IF drawn < given THEN
      PERFORM setval(col.counter, given);
    END IF;
  END LOOP;
END $$`

// SQLAdvanceSequences is the statement that moves the sequences of comanda's tables past their rows. It sets none back, and
// leaves an application's tables in the same schema alone.
func (s *Server) SQLAdvanceSequences() string {
	var tables []string
	for _, object := range Objects(s.config.Steps) {
		if name, isTable := strings.CutPrefix(object, "table "); isTable {
			tables = append(tables, name)
		}
	}
	return strings.Replace(sqlAdvanceSequences, "TABLES", strings.Join(tables, ","), 1)
}

// advanceIfCopied is for a start, which writes rows before it begins the epoch of a copy.
func (s *Server) advanceIfCopied(ctx context.Context, c *Conn) error {
	if !s.config.Serves {
		return nil
	}
	copied, err := c.one(ctx, SQLRestored)
	if err != nil {
		return err
	}
	if len(copied.rows) == 0 {
		return nil
	}
	if _, err := c.script(ctx, s.SQLAdvanceSequences()); err != nil {
		return fmt.Errorf("advance the sequences: %w", err)
	}
	return nil
}
