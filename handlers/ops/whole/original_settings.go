package whole

import (
	"archive/tar"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"comanda/handlers/settings/config"
	"comanda/store/db"
	"comanda/store/platform"
)

// ErrNoSettings says that a backup was made without a settings file.
var ErrNoSettings = errors.New("the backup has no settings file: take an earlier one")

// OriginalSettings returns a backup's settings file as it was written, and the backup's time. It stops reading before the
// database, and writes nothing. Its other errors are those of Open.
func OriginalSettings(ctx context.Context, r io.Reader, key string) (text []byte, madeAt time.Time, err error) {
	plain, _, err := decrypt(ctx, r, key)
	if err != nil {
		return nil, madeAt, err
	}
	archive := tar.NewReader(plain)
	var c Copy
	if err := c.readFacts(archive); err != nil {
		return nil, madeAt, err
	}
	for range mostFiles {
		h, err := archive.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, madeAt, classified(err)
		}
		if h.Name == c.member() { // it comes last
			break
		}
		if h.Name == originalName && h.Size <= config.MostBytes {
			text, err := io.ReadAll(archive)
			return text, c.MadeAt, classified(err)
		}
	}
	return nil, madeAt, ErrNoSettings
}

// ReplaceSettings writes a settings file in one synced step, and keeps the one that was there as NAME.damaged-N.
func ReplaceSettings(ctx context.Context, path string, text []byte, opt db.Options) error {
	path = realPath(path)
	if !exists(path) {
		return put(ctx, path, text, opt)
	}
	kept := freeName(path + ".damaged-")
	if err := os.Link(path, kept); err != nil { // a copy would have to read it, and a rename would leave no settings after a kill
		return err
	}
	if err := put(ctx, path, text, opt); err != nil {
		return errors.Join(err, platform.Remove(kept))
	}
	return nil
}
