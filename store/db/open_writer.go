package db

import (
	"context"
	"database/sql"
	"errors"

	"comanda/store/platform"
)

// openCheckedWriter opens the writer's connection to a file whose header is in order. It changes no file that it refuses.
func (db *DB) openCheckedWriter(ctx context.Context) (*conn, error) {
	w, err := db.openCleanlyClosed(ctx)
	if err == nil {
		return w, nil
	}
	if errors.Is(err, ErrBusy) { // another try would wait as long again
		return nil, db.openError(err)
	}
	h, err := probe(ctx, db.path)
	if err != nil {
		return nil, err
	}
	if err := noteRestored(db.path, h, db.opt); err != nil {
		return nil, err
	}
	w, err = db.openWriter(ctx)
	if err != nil {
		return nil, db.openError(err)
	}
	return w, nil
}

// errNeedsProbe says that openCleanlyClosed has met something unusual.
var errNeedsProbe = errors.New("the file's header needs a closer look")

// openCleanlyClosed is the fast path for a file that comanda has closed. It reads the header on the writer's own connection,
// since probe would parse the whole schema on another one, which is a third of the cost of opening.
//
// That connection writes nothing: it keeps the journal mode, and there is no -wal to checkpoint when it closes. If anything
// is unusual, it is closed again, and the caller's probe finds the cause.
func (db *DB) openCleanlyClosed(ctx context.Context) (*conn, error) {
	needsRecovery := hasWAL(db.path) || exists(db.path+"-journal")
	if needsRecovery || !hasOurMarks(ctx, db.path) {
		return nil, errNeedsProbe
	}
	file, err := platform.Stat(db.path)
	if err != nil {
		return nil, err
	}
	const fresh = false
	w, err := db.openConn(ctx, writerDSN(db.path, db.opt.BusyTimeout, db.opt.Synchronous, fresh)+db.opt.otherVFS())
	if err != nil {
		db.discardConns()
		return nil, err
	}
	if !hasUsualHeader(ctx, w, db.path) {
		db.discardConns()
		return nil, errNeedsProbe
	}
	db.identity.file = file
	return w, nil
}

// discardConns closes the connections of an attempt that has written nothing, so that another can begin.
func (db *DB) discardConns() {
	_ = db.closeConns()
	db.conns, db.pools = nil, nil
}

// hasOurMarks reports whether a file without a -wal has comanda's application id, and a version that this program knows.
// SQLite answers these two pragmas without the schema.
func hasOurMarks(ctx context.Context, path string) bool {
	const quiet = true
	file, err := sql.Open(DriverName, probeDSN(path, quiet))
	if err != nil {
		return false
	}
	defer file.Close()
	var app, version int
	err = file.QueryRowContext(ctx, `PRAGMA application_id`).Scan(&app)
	if err != nil {
		return false
	}
	err = file.QueryRowContext(ctx, `PRAGMA user_version`).Scan(&version)
	if err != nil {
		return false
	}
	return version > 0 && checkHeader(path, app, version) == nil
}

// hasUsualHeader reports whether the file has the settings that comanda gives it. A file that was rebuilt from a dump lacks them.
func hasUsualHeader(ctx context.Context, c *conn, path string) bool {
	h, err := scanHeader(ctx, c.sql)
	if err != nil {
		return false
	}
	return h.wal && h.vacuum == incremental && h.check(path) == nil
}

// openWriter opens the writer's connection, and makes the file if there is none.
func (db *DB) openWriter(ctx context.Context) (w *conn, err error) {
	st, missing := platform.Stat(db.path)
	fresh := missing != nil || st.Size() == 0
	dsn := writerDSN(db.path, db.opt.BusyTimeout, db.opt.Synchronous, fresh) + switchToWAL + db.opt.otherVFS()
	if missing == nil {
		db.identity.file = st
		return db.openConn(ctx, dsn)
	}
	like, err := newModel(db.path)
	if err != nil {
		return nil, err
	}
	w, err = db.openConn(ctx, dsn+like.dsn())
	if err == nil {
		_ = platform.Protect(db.path) // another user's process may have made it, and the doctor reports a wide one
	}
	return w, errors.Join(err, like.remove())
}
