package whole

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"

	"comanda/handlers/internal/build"
	"comanda/handlers/settings"
	"comanda/store"
)

// Suffix ends the name of a whole backup.
const Suffix = ".tar.age"

const (
	format       = 1
	databaseName = "comanda.db"
	factsName    = databaseName + store.ManifestSuffix
	settingsName = "comanda.toml"
	secretsDir   = "secrets/"
)

// Facts describe a whole backup. They are also the manifest of its database.
type Facts struct {
	store.Manifest
	Format  int      `json:"format"`
	Version string   `json:"version"`           // of the comanda that made it
	Unread  []string `json:"unread,omitempty"`  // the settings whose files could not be read, and are missing
	Senders []string `json:"senders,omitempty"` // NAME=FILE of --source, which no settings file can hold
}

// Copy is a whole backup that is checked and not yet encrypted. It lies beside the database until Close.
type Copy struct {
	Facts
	plain   string // the path of a backup that is only a database, or ""
	scratch store.Scratch
	files   map[string][]byte // all but the facts and the database, by their names in the archive
}

// Take copies and checks the database at path, which may be in use, and collects the settings of line. Without a line the
// backup has no settings. A copy with Findings or Unread files is no error.
func Take(ctx context.Context, path string, line *settings.CommandLine, opt store.Options) (_ *Copy, err error) {
	c := &Copy{Facts: Facts{Format: format, Version: build.Read().Version}, files: map[string][]byte{}}
	if line != nil {
		if err := c.collect(*line); err != nil {
			return nil, fmt.Errorf("collect the settings: %w", err)
		}
	}
	if c.scratch, err = store.NewScratch(filepath.Dir(path), 0, opt); err != nil {
		return nil, err
	}
	if c.Manifest, err = store.Backup(ctx, path, c.scratch.File, opt); err != nil && !errors.Is(err, store.ErrFindings) {
		c.Close()
		return nil, err
	}
	c.File = databaseName
	return c, nil
}

// Close removes the plain copy.
func (c *Copy) Close() {
	if c.plain == "" {
		c.scratch.Remove()
	}
}

// Database is the path of the backup's database, for reading.
func (c *Copy) Database() string { return cmp.Or(c.plain, c.scratch.File) }

// Encrypt writes the backup for the public half of a recovery key.
func (c *Copy) Encrypt(ctx context.Context, w io.Writer, public string) error {
	recipient, err := age.ParseX25519Recipient(public)
	if err != nil {
		return err
	}
	db, err := os.Open(c.scratch.File)
	if err != nil {
		return err
	}
	defer db.Close()
	defer context.AfterFunc(ctx, func() { db.Close() })()
	sealed, err := age.Encrypt(w, recipient)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(sealed)
	add := func(name string, size int64, from io.Reader) {
		if err == nil {
			err = archive.WriteHeader(&tar.Header{Name: name, Size: size, Mode: 0o600, ModTime: c.MadeAt})
		}
		if err == nil {
			_, err = io.Copy(archive, from)
		}
	}
	facts, _ := json.MarshalIndent(c.Facts, "", "  ") // its fields always can be
	add(factsName, int64(len(facts)), bytes.NewReader(facts))
	for _, name := range slices.Sorted(maps.Keys(c.files)) {
		add(name, int64(len(c.files[name])), bytes.NewReader(c.files[name]))
	}
	add(databaseName, c.Bytes, db)
	if err == nil {
		err = archive.Close()
	}
	if err != nil { // without its last chunk, nothing takes the file for whole
		return errors.Join(ctx.Err(), err)
	}
	return sealed.Close()
}

// Size is the length of what Encrypt writes. It takes as long as that.
func (c *Copy) Size(ctx context.Context, public string) (int64, error) {
	var n counter
	err := c.Encrypt(ctx, &n, public)
	return int64(n), err
}

type counter int64

func (n *counter) Write(p []byte) (int, error) {
	*n += counter(len(p))
	return len(p), nil
}

// Name is a file name for the backup, without Suffix.
func (f Facts) Name() string {
	return strings.TrimSuffix("comanda-"+f.Shop, "-") + "_" + f.MadeAt.Format("20060102T150405Z")
}

// Flaws says in English what the backup lacks.
func (f Facts) Flaws() []string {
	flaws := slices.Clone(f.Findings)
	for _, setting := range f.Unread {
		flaws = append(flaws, "the file of "+setting+" can't be read")
	}
	return flaws
}

// Save writes the encrypted backup to a file, which gets its name only when it was read back.
func (c *Copy) Save(ctx context.Context, path, public string, opt store.Options) error {
	return store.WriteFile(ctx, path, c.Bytes, opt, func(w io.Writer) error { return c.Encrypt(ctx, w, public) })
}
