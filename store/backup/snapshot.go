package backup

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Snapshot is a backup that lies on no disk. It is checked and read where the file is, in one read transaction, so it can
// be made while the file's disk is full or read-only, and a kill leaves nothing of it.
type Snapshot struct {
	file     *db.Snapshot
	opt      db.Options
	manifest Manifest
	marked   map[int64][]byte // see markedPages
}

// OpenSnapshot holds the file at path as it is now, until Close or the end of ctx. The file may be in use. Of opt it uses
// Now and Progress.
func OpenSnapshot(ctx context.Context, path string, opt db.Options) (*Snapshot, error) {
	opt = opt.WithDefaults()
	m := Manifest{MadeAt: opt.Now().UTC(), Findings: []string{}}
	file, err := db.OpenSnapshot(ctx, path)
	if err != nil {
		return nil, err
	}
	return &Snapshot{file: file, opt: opt, manifest: m}, nil
}

// Close lets the file go. A second call does nothing.
func (s *Snapshot) Close() { s.file.Close() }

// Check checks and describes the snapshot as Backup does its copy. Findings are no error. Call it once, before Copy.
func (s *Snapshot) Check() (Manifest, error) {
	m := &s.manifest
	s.opt.Report("checking the file")
	err := s.file.Query(func(ctx context.Context, c *sql.Conn) (err error) {
		if err := m.check(ctx, c); err != nil {
			return err
		}
		s.marked, err = markedPages(ctx, c)
		return err
	})
	if err != nil {
		return Manifest{}, err
	}
	m.Verified = len(m.Findings) == 0
	s.opt.Report("reading the file")
	m.Bytes, m.SHA256, err = s.copy(io.Discard)
	return *m, err
}

// Copy writes the database that Check has described.
func (s *Snapshot) Copy(w io.Writer) error {
	s.opt.Report("writing the backup")
	_, sum, err := s.copy(w)
	if err != nil {
		return err
	}
	if sum != s.manifest.SHA256 {
		return errors.New("the database's disk gave other bytes when the file was read again: try again, and replace that disk")
	}
	return nil
}

func (s *Snapshot) copy(w io.Writer) (size int64, sum string, err error) {
	hash, count := sha256.New(), new(byteCount)
	err = s.file.Pages(io.MultiWriter(hash, count, w), s.marked)
	return int64(*count), hex.EncodeToString(hash.Sum(nil)), err
}

type byteCount int64

func (n *byteCount) Write(p []byte) (int, error) {
	*n += byteCount(len(p))
	return len(p), nil
}

// By operator_log_subject.
const (
	sqlActsOfCode    = `SELECT ` + outbox.ActColumns + ` FROM operator_log WHERE subject = $1 AND act = $2 ORDER BY id`
	sqlActsOfSubject = `SELECT id, at, subject, detail FROM operator_log WHERE subject = $1 ORDER BY id`
)

// Acts lists the lines of the operator log that have a subject and a code, oldest first. A file from before the log had
// codes gives all lines of the subject, with only their ID, At, Subject and Detail.
func (s *Snapshot) Acts(subject string, code outbox.ActionCode) (acts []outbox.OperatorAction, err error) {
	err = s.file.Query(func(ctx context.Context, c *sql.Conn) error {
		scan := outbox.ScanAct
		rows, err := c.QueryContext(ctx, sqlActsOfCode, subject, string(code))
		if db.Unprepared(err) {
			scan = scanUncodedAct
			rows, err = c.QueryContext(ctx, sqlActsOfSubject, subject)
		}
		if db.Unprepared(err) {
			return db.Refuse("the file is of an older comanda: run `comanda upgrade`, or make a plain backup with `comanda backup`")
		}
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var act outbox.OperatorAction
			if err := scan(rows.Scan, &act); err != nil {
				return err
			}
			acts = append(acts, act)
		}
		return rows.Err()
	})
	return acts, err
}

func scanUncodedAct(scan func(...any) error, act *outbox.OperatorAction) error {
	return scan(&act.ID, &act.At, &act.Subject, &act.Detail)
}

const (
	sqlHomeTable  = `SELECT rootpage, sql, page_size FROM sqlite_schema, pragma_page_size WHERE type = 'table' AND name = 'home'`
	sqlInsertHome = `INSERT INTO home VALUES (?` // and one more for each further column
	sqlSecondPage = `SELECT data FROM sqlite_dbpage, pragma_page_count WHERE pgno = 2 AND page_count = 2`
)

// markedPages is markBackup for a file that can't be edited. The table home has one short row and no index, so it is one
// page that points to no other. SQLite makes the marked page in a database of that table alone, where it is page 2.
func markedPages(ctx context.Context, c *sql.Conn) (map[int64][]byte, error) {
	var root, pageSize int64
	var create string
	err := c.QueryRowContext(ctx, sqlHomeTable).Scan(&root, &create, &pageSize)
	if errors.Is(err, sql.ErrNoRows) { // an older schema
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	row, err := homeRow(ctx, c)
	if err != nil {
		return nil, err
	}
	var page []byte
	err = db.InMemory(ctx, func(alone *sql.Conn) error {
		if _, err := alone.ExecContext(ctx, fmt.Sprintf("PRAGMA page_size = %d; %s", pageSize, create)); err != nil {
			return err
		}
		if row != nil {
			if _, err := alone.ExecContext(ctx, sqlInsertHome+strings.Repeat(", ?", len(row)-1)+`)`, row...); err != nil {
				return err
			}
		}
		if _, err := alone.ExecContext(ctx, outbox.SQLMarkBackup); err != nil {
			return err
		}
		return alone.QueryRowContext(ctx, sqlSecondPage).Scan(&page)
	})
	if err != nil {
		return nil, fmt.Errorf("mark the copy as a backup: %w", err)
	}
	return map[int64][]byte{root: page}, nil
}

// homeRow is nil in a file that was never served.
func homeRow(ctx context.Context, c *sql.Conn) ([]any, error) {
	rows, err := c.QueryContext(ctx, `SELECT * FROM home`)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	if !rows.Next() {
		return nil, rows.Err()
	}
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	row, into := make([]any, len(columns)), make([]any, len(columns))
	for i := range row {
		into[i] = &row[i]
	}
	return row, rows.Scan(into...)
}
