package whole

import (
	"archive/tar"
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"filippo.io/age"

	"comanda/handlers/settings/config"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/platform"
)

// The faults of a backup that Open returns, beside ErrNoKey.
var (
	ErrWrongKey = errors.New("this recovery key does not open the backup: take the key that was in force when the backup was made")
	ErrCutShort = errors.New("the backup is cut short or damaged: copy it again, or take an earlier one")
	ErrNewer    = errors.New("the backup was made by a newer comanda: upgrade this one first")
	ErrNoBackup = errors.New("this is no whole backup of comanda: take a file whose name ends in " + Suffix)
	ErrOutside  = errors.New("the archive holds a link or a path that no backup of comanda has: take another backup")
)

// Magic is how every whole backup begins.
const Magic = "age-encryption.org/v1\n"

// The bounds of what Open keeps in memory.
const (
	mostFiles = 1000
	mostSmall = 16 << 20 // bytes
)

var secretName = regexp.MustCompile(`^` + secretsDir + `[A-Za-z0-9_][A-Za-z0-9._-]{0,99}$`)

// Open decrypts a backup to its end, into a scratch folder beside the database at path, which need not exist. key is a
// recovery key as it was saved or typed. The caller closes the Copy; after an error nothing is left.
func Open(ctx context.Context, r io.Reader, key, path string, opt db.Options) (*Copy, error) {
	plain, openedWith, err := decrypt(ctx, r, key)
	if err != nil {
		return nil, err
	}
	archive := tar.NewReader(plain)
	c := &Copy{OpenedWith: openedWith, files: map[string][]byte{}}
	if err := c.readFacts(archive); err != nil {
		return nil, err
	}
	if c.scratch, err = backup.NewScratch(filepath.Dir(path), 2*c.Bytes, opt); err != nil { // a restore makes a copy of its own
		return nil, err
	}
	if err = c.unpack(archive); err == nil {
		_, err = io.Copy(io.Discard, plain) // only the last chunk proves that nothing is missing
	}
	if err != nil {
		c.Close()
		return nil, classified(err)
	}
	return c, nil
}

// decrypt returns the archive in a backup, and the public half of the key that has opened it.
func decrypt(ctx context.Context, r io.Reader, key string) (plain io.Reader, openedWith string, err error) {
	in := bufio.NewReader(r)
	if head, _ := in.Peek(len(Magic)); len(head) == 0 || !strings.HasPrefix(Magic, string(head)) {
		return nil, "", ErrNoBackup
	}
	keys, err := readKeys(key)
	if err != nil {
		return nil, "", err
	}
	for i, key := range keys {
		keys[i] = watchedKey{key.(*age.X25519Identity), &openedWith}
	}
	plain, err = age.Decrypt(in, keys...)
	if errors.As(err, new(*age.NoIdentityMatchError)) {
		return nil, "", ErrWrongKey
	}
	if err != nil {
		return nil, "", ErrCutShort
	}
	return authentic{ctx, plain}, openedWith, nil
}

// watchedKey notes its public half if it fits. A text may hold several keys, and a backup may be encrypted for several.
type watchedKey struct {
	identity *age.X25519Identity
	fitted   *string
}

func (k watchedKey) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	fileKey, err := k.identity.Unwrap(stanzas)
	if err == nil {
		*k.fitted = k.identity.Recipient().String()
	}
	return fileKey, err
}

// Plain is a backup that is only a database, for Install. It stays where it is.
func Plain(path string) *Copy {
	c := &Copy{plain: path}
	if text, _, err := config.ReadText(path + backup.ManifestSuffix); err == nil {
		_ = json.Unmarshal(text, &c.Manifest) // a restore refuses a wrong one
	}
	return c
}

// authentic reads decrypted text until its context ends. Each of its own faults is ErrCutShort.
type authentic struct {
	ctx context.Context
	r   io.Reader
}

func (a authentic) Read(p []byte) (int, error) {
	if err := a.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := a.r.Read(p)
	if err != nil && err != io.EOF {
		err = ErrCutShort
	}
	return n, err
}

func classified(err error) error {
	switch {
	case platform.IsErrno(err, syscall.ENOSPC):
		return fmt.Errorf("%w: %v; free some space", backup.ErrNoRoom, err)
	case errors.Is(err, tar.ErrInsecurePath):
		return ErrOutside
	case errors.Is(err, tar.ErrHeader), errors.Is(err, io.ErrUnexpectedEOF):
		return ErrCutShort
	}
	return err
}

func (c *Copy) readFacts(archive *tar.Reader) error {
	h, err := archive.Next()
	if err == nil && h.Name == factsName {
		err = json.NewDecoder(io.LimitReader(archive, config.MostBytes)).Decode(&c.Facts)
	}
	switch {
	case errors.Is(err, ErrCutShort), errors.Is(err, context.Canceled):
		return err
	case c.Format > compressedFormat || !backup.KnowsSchema(c.Schema):
		return ErrNewer
	case err != nil || c.Format < 1 || c.Bytes <= 0 || c.Bytes > 1<<50:
		return ErrNoBackup
	}
	return nil
}

// unpack takes no name from the archive to the disk.
func (c *Copy) unpack(archive *tar.Reader) error {
	var small int64
	for hasDatabase := false; ; {
		h, err := archive.Next()
		switch {
		case err == io.EOF && hasDatabase:
			facts, _ := json.Marshal(c.Facts) // its fields always can be
			return os.WriteFile(c.scratch.File+backup.ManifestSuffix, facts, 0o600)
		case err == io.EOF:
			return ErrCutShort
		case err != nil:
		case h.Typeflag != tar.TypeReg, h.Name != c.member() && h.Name != settingsName && !secretName.MatchString(h.Name):
			return ErrOutside
		case h.Name == c.member() && !hasDatabase && (c.isCompressed() || h.Size == c.Bytes):
			hasDatabase, err = true, c.unpackDatabase(archive)
		case h.Name == c.member(), h.Size > mostSmall-small, len(c.files) >= mostFiles, c.files[h.Name] != nil:
			return ErrNoBackup
		default:
			small += h.Size
			c.files[h.Name], err = io.ReadAll(archive)
		}
		if err != nil {
			return err
		}
	}
}

func (c *Copy) unpackDatabase(from io.Reader) error {
	f, err := platform.CreatePrivate(c.scratch.File)
	if err != nil {
		return err
	}
	if c.isCompressed() {
		err = decompress(f, from, c.Bytes)
	} else {
		_, err = io.Copy(f, from)
	}
	return errors.Join(err, f.Close())
}

// HasSettings is false for the backup of a program whose settings are made in code.
func (c *Copy) HasSettings() bool { return c.files[settingsName] != nil }
