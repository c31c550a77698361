package shop

// While comanda is stopped or cut off, webhooks of refunds are lost or late. A source's list has them, so a refund waits
// for it (refund_waits.go). The relay and the server that reads the list may be two processes, which meet in the
// column sources.list_state.

// ListState is how far a source's list has been read since the last start or outage.
type ListState string

// The states of a source's list.
const (
	NoList      ListState = ""
	ListRead    ListState = "read"    // or it has failed while it was wanted
	ListBehind  ListState = "behind"  // there was an outage, and the next refund will want it read
	ListWanted  ListState = "wanted"  // it is due at once
	ListReading ListState = "reading" // it was behind or wanted, and a server has begun
)

const (
	sqlListState    = `SELECT list_state FROM sources WHERE name = $1`
	sqlListIsDue    = `SELECT 1 FROM sources WHERE name = $1 AND (list_state = 'wanted' OR pull_at = 0)`
	sqlSetListState = `UPDATE sources SET list_state = $2, list_at = $3 WHERE name = $1`
	sqlBehind       = `UPDATE sources SET list_state = 'behind', list_at = $1 WHERE list_state = 'read'`
	// By deliveries_of.
	sqlUnreadAreDue = `UPDATE deliveries SET due_at = $2 WHERE source = $1 AND state = 'waiting' AND tries > 0 AND due_at > $2`
)

// ListState returns the state of a source's list.
func (tx *Tx) ListState(source string) (c ListState, err error) {
	_, err = tx.sql.Find(sqlListState, []any{source}, (*string)(&c))
	return c, err
}

// ListIsDue reports whether a source's list is wanted, or no server has the turn to read it.
func (tx *Tx) ListIsDue(source string) (bool, error) {
	return tx.sql.Find(sqlListIsDue, []any{source}, new(int))
}

// SetListState writes the state of a source's list.
func (tx *Tx) SetListState(source string, c ListState) error {
	_, err := tx.sql.Exec(sqlSetListState, source, string(c), tx.Now())
	return err
}

// ListsAreBehind notes an outage. It leaves a read alone that is wanted or under way, so no outage keeps one from ending.
func (tx *Tx) ListsAreBehind() error {
	_, err := tx.sql.Exec(sqlBehind, tx.Now())
	return err
}

// RetryUnread ends the pauses of a source's deliveries whose look-up has failed.
func (tx *Tx) RetryUnread(source string) error {
	_, err := tx.sql.Exec(sqlUnreadAreDue, source, tx.Now())
	return err
}
