package store

// SQLite leaves deleted text in the file unless it is told to overwrite it.
const (
	sqlOverwriteFreed = `PRAGMA secure_delete = ON`
	sqlLeaveFreed     = `PRAGMA secure_delete = OFF`
)

// overwriting runs do and has the rows that it deletes overwritten with zeros, in a file.
func (tx *Tx) overwriting(do func() error) error {
	if tx.db.OnServer() {
		return do()
	}
	nothing := func(func(...any) error) error { return nil }
	if err := tx.each(sqlOverwriteFreed, nil, nothing); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	return tx.each(sqlLeaveFreed, nil, nothing)
}

// By deliveries_bodies.
const (
	sqlOldBodies = `SELECT id FROM deliveries WHERE source = $1 AND settled_at < $2 AND has_body = 1 AND settled_at IS NOT NULL AND state <> 'aside'
	ORDER BY settled_at LIMIT $3`
	sqlBodySize     = `SELECT coalesce(octet_length(body), 0) + coalesce(octet_length(answer), 0)` + whole + `WHERE id = $1`
	sqlDropBody     = `DELETE FROM delivery_bodies WHERE delivery_id = $1`
	sqlNoteDropping = `UPDATE deliveries SET has_body = 0 WHERE id = $1`
)

// DropBodies forgets the bodies, headers and look-ups of a source's deliveries that were settled before a time in Unix
// milliseconds, and returns of how many. It stops at limit or at pageBytes, since orders wait while the bodies are
// overwritten. Those that were set aside are kept until a person has seen to them.
func (tx *Tx) DropBodies(source string, before int64, limit int) (dropped int, err error) {
	ids, err := collect(tx, sqlOldBodies, []any{source, before, limit}, func(scan func(...any) error, id *int64) error { return scan(id) })
	if err != nil || len(ids) == 0 {
		return 0, err
	}
	err = tx.overwriting(func() error {
		for bytes := 0; dropped < len(ids) && bytes < pageBytes; dropped++ {
			size, err := tx.dropBody(ids[dropped])
			if err != nil {
				return err
			}
			bytes += size
		}
		return nil
	})
	return dropped, err
}

func (tx *Tx) dropBody(id int64) (size int, err error) {
	if _, err := tx.find(sqlBodySize, []any{id}, &size); err != nil {
		return 0, err
	}
	for _, text := range []string{sqlDropBody, sqlForgetAnswer, sqlNoteDropping} {
		if _, err := tx.exec(text, id); err != nil {
			return 0, err
		}
	}
	return size, nil
}
