package backup

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"os"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// ManifestSuffix makes the name of a backup's manifest of the backup's own.
const ManifestSuffix = ".manifest.json"

// Manifest describes a backup.
type Manifest struct {
	File     string    `json:"file"`
	Shop     string    `json:"shop"`
	MadeAt   time.Time `json:"made_at"`
	Schema   int       `json:"schema"`
	Seq      int64     `json:"seq"`
	Orders   int64     `json:"orders"`
	Bytes    int64     `json:"bytes"`
	SHA256   string    `json:"sha256"`
	Verified bool      `json:"verified"` // there are no findings
	Findings []string  `json:"findings"`

	Origin string `json:"origin,omitempty"` // tells a file and its copies from others of the same shop; "" before its first Series
	Extra  bool   `json:"extra,omitempty"`  // see Series.Extra
}

const sqlDescribe = `SELECT user_version, coalesce((SELECT value FROM sequence), 0), (SELECT count(*) FROM orders) FROM pragma_user_version`

// A file's first line about a Series is in all its later copies, and in no other file. Read once for each backup.
const sqlOrigin = `SELECT coalesce((SELECT CAST(at AS TEXT) || detail FROM operator_log WHERE action = '` + seriesBegun + `' ORDER BY id LIMIT 1), '')`

func (m *Manifest) readOrigin(ctx context.Context, c *sql.Conn) error {
	return c.QueryRowContext(ctx, sqlOrigin).Scan(&m.Origin)
}

// describe reads a file of any schema.
func (m *Manifest) describe(ctx context.Context, c *sql.Conn) error {
	if err := unlessOlder(c.QueryRowContext(ctx, outbox.SQLShop).Scan(&m.Shop)); err != nil && !errors.Is(err, sql.ErrNoRows) {
		return err
	}
	return c.QueryRowContext(ctx, sqlDescribe).Scan(&m.Schema, &m.Seq, &m.Orders)
}

func describeFile(ctx context.Context, path string) (m Manifest, err error) {
	err = db.Inspect(ctx, path, func(c *sql.Conn) error { return m.describe(ctx, c) })
	return m, err
}

func readManifest(backup string) (m Manifest, err error) {
	text, err := os.ReadFile(backup + ManifestSuffix)
	if err == nil {
		err = json.Unmarshal(text, &m)
	}
	m.File = backup
	return m, err
}

func removeBackup(path string) error {
	return errors.Join(platform.Remove(path), platform.Remove(path+ManifestSuffix))
}

// readBack syncs a closed copy and hashes it as its disk has it, not as the system's cache does.
func readBack(ctx context.Context, path string) (size int64, sum string, err error) {
	f, err := platform.OpenFile(path, os.O_RDWR)
	if err != nil {
		return 0, "", err
	}
	defer f.Close()
	if err := f.Sync(); err != nil {
		return 0, "", err
	}
	hash := sha256.New()
	size, err = platform.CopyFromDisk(writerUntilDone{ctx, hash}, f)
	return size, hex.EncodeToString(hash.Sum(nil)), err
}

// untilDone is a reader that ends with its context.
type untilDone struct {
	ctx context.Context
	r   io.Reader
}

func (u untilDone) Read(p []byte) (int, error) {
	if err := u.ctx.Err(); err != nil {
		return 0, err
	}
	return u.r.Read(p)
}

// writerUntilDone is a writer that ends with its context.
type writerUntilDone struct {
	ctx context.Context
	w   io.Writer
}

func (u writerUntilDone) Write(p []byte) (int, error) {
	if err := u.ctx.Err(); err != nil {
		return 0, err
	}
	return u.w.Write(p)
}
