package whole

import (
	"archive/tar"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"filippo.io/age"

	"comanda/handlers/ops/build"
	"comanda/handlers/settings"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/platform"
)

// Suffix ends the name of a whole backup.
const Suffix = ".tar.age"

// The values of Facts.Format. A release refuses a higher one than it knows, and says that it needs an upgrade.
const (
	plainFormat      = 1
	compressedFormat = 2
)

const (
	databaseName = "comanda.db"
	factsName    = databaseName + backup.ManifestSuffix
	settingsName = "comanda.toml"
	secretsDir   = "secrets/"
	originalName = secretsDir + "original.toml" // the settings as they were written
	timeInName   = "20060102T150405Z"
)

// Facts describe a whole backup. They are also the manifest of its database.
type Facts struct {
	backup.Manifest
	Format  int      `json:"format"`
	Version string   `json:"version"`           // of the comanda that made it
	Unread  []string `json:"unread,omitempty"`  // the settings whose files could not be read, and are missing
	Senders []string `json:"senders,omitempty"` // NAME=FILE of --source, which no settings file can hold
}

// Copy is a whole backup that is not encrypted. One of Take is a snapshot of the database, and lies on no disk. One of Open
// lies beside the database until Close.
type Copy struct {
	Facts
	OpenedWith string // of Open: the public half of the key that has decrypted it

	snapshot *backup.Snapshot // of Take
	tables   string           // of Take: see Mark
	plain    string           // the path of a backup that is only a database, or ""
	scratch  backup.Scratch
	files    map[string][]byte // all but the facts and the database, by their names in the archive

	compressedBytes int64 // see compress
}

// Take holds and checks the database at path as it is now, and collects the settings of line. The database may be in use,
// and its disk full or read-only. Without a line the backup has no settings. A copy with Findings or Unread files is no
// error. It can be encrypted until Close or the end of ctx.
func Take(ctx context.Context, path string, line *settings.CommandLine, opt db.Options) (_ *Copy, err error) {
	c := &Copy{Facts: Facts{Format: plainFormat, Version: build.Read(db.EngineVersion).Version}, files: map[string][]byte{}}
	if line != nil {
		if err := c.collect(*line); err != nil {
			return nil, fmt.Errorf("collect the settings: %w", err)
		}
	}
	c.snapshot, err = backup.OpenSnapshot(ctx, path, opt)
	if err != nil {
		return nil, err
	}
	c.Manifest, err = c.snapshot.Check()
	if err == nil {
		c.tables, err = c.snapshot.ApplicationDigest()
	}
	if err != nil {
		c.Close()
		return nil, fmt.Errorf("no backup was made, and earlier ones are untouched: %w", err)
	}
	c.File = databaseName
	return c, nil
}

// Close lets the database go, or removes the opened copy.
func (c *Copy) Close() {
	if c.snapshot != nil {
		c.snapshot.Close()
	} else if c.plain == "" {
		c.scratch.Remove()
	}
}

// Database is the path of an opened backup's database, for reading.
func (c *Copy) Database() string { return cmp.Or(c.plain, c.scratch.File) }

// Encrypt writes a backup of Take for the public half of a recovery key.
func (c *Copy) Encrypt(ctx context.Context, w io.Writer, public string) error {
	defer context.AfterFunc(ctx, c.Close)()
	if c.isCompressed() {
		return c.seal(w, public, c.writeCompressed)
	}
	return c.seal(w, public, c.snapshot.Copy)
}

// Size is the length of what Encrypt writes. It reads no disk.
func (c *Copy) Size(public string) (int64, error) {
	var n counter
	err := c.seal(&n, public, func(w io.Writer) error {
		blank := make([]byte, 64<<10)
		for left := c.StoredBytes(); left > 0; left -= int64(len(blank)) {
			if _, err := w.Write(blank[:min(left, int64(len(blank)))]); err != nil {
				return err
			}
		}
		return nil
	})
	return int64(n), err
}

// seal writes the encrypted archive. After an error it lacks its last chunk, so nothing takes it for whole.
func (c *Copy) seal(w io.Writer, public string, database func(io.Writer) error) error {
	//lint:ignore SA1019 recovery keys are X25519 keys, which owners have on paper
	recipient, err := age.ParseX25519Recipient(public)
	if err != nil {
		return err
	}
	sealed, err := age.Encrypt(w, recipient)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(sealed)
	begin := func(name string, size int64) error {
		return archive.WriteHeader(&tar.Header{Name: name, Size: size, Mode: 0o600, ModTime: c.MadeAt})
	}
	facts, _ := json.MarshalIndent(c.Facts, "", "  ") // its fields always can be
	small := maps.Clone(c.files)
	small[factsName] = facts
	for _, name := range append([]string{factsName}, slices.Sorted(maps.Keys(c.files))...) {
		if err := begin(name, int64(len(small[name]))); err != nil {
			return err
		}
		if _, err := archive.Write(small[name]); err != nil {
			return err
		}
	}
	if err := begin(c.member(), c.StoredBytes()); err != nil {
		return err
	}
	if err := database(archive); err != nil {
		return err
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return sealed.Close()
}

type counter int64

func (n *counter) Write(p []byte) (int, error) {
	*n += counter(len(p))
	return len(p), nil
}

// Name is a file name for the backup, without Suffix.
func (f Facts) Name() string {
	return strings.TrimSuffix("comanda-"+f.Shop, "-") + "_" + f.MadeAt.Format(timeInName)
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
func (c *Copy) Save(ctx context.Context, path, public string, opt db.Options) error {
	err := backup.WriteFile(ctx, path, c.StoredBytes(), opt, func(w io.Writer) error { return c.Encrypt(ctx, w, public) })
	if err != nil {
		return err
	}
	// It is encrypted, and the owner and the service must each reach the other's backups. After a failure it is still a backup.
	_ = platform.InheritACL(path)
	return nil
}
