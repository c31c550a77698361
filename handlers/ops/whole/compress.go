package whole

import (
	"errors"
	"io"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
)

// compress has a Copy of Take store its database as gzip, which every system can unpack. tar needs a member's size before its
// bytes, and no disk may hold them meanwhile. So the database is compressed twice, and the first pass only counts.
func (c *Copy) compress() error {
	var size counter
	if err := c.writeCompressed(&size); err != nil {
		return err
	}
	c.Format = compressedFormat
	c.compressedBytes = int64(size)
	return nil
}

func (c *Copy) writeCompressed(w io.Writer) error {
	compressor, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
	if err != nil {
		return err
	}
	if err := c.snapshot.Copy(compressor); err != nil {
		return err
	}
	return compressor.Close()
}

func (f Facts) isCompressed() bool { return f.Format == compressedFormat }

// member is the database's name in the archive.
func (f Facts) member() string {
	if f.isCompressed() {
		return databaseName + ".gz"
	}
	return databaseName
}

// StoredBytes is the size of the database in the archive of a Copy of Take.
func (c *Copy) StoredBytes() int64 {
	if c.isCompressed() {
		return c.compressedBytes
	}
	return c.Bytes
}

// decompress stops right after the size that the manifest states, for which Open has found room.
func decompress(to io.Writer, from io.Reader, size int64) error {
	plain, err := gzip.NewReader(from)
	if err != nil {
		return gzipFault(err)
	}
	written, err := io.Copy(to, io.LimitReader(plain, size+1))
	if err != nil {
		return gzipFault(err)
	}
	if written != size {
		return ErrNoBackup
	}
	return nil
}

// gzipFault passes the errors of the disk on.
func gzipFault(err error) error {
	isCorrupt := errors.Is(err, gzip.ErrHeader) || errors.Is(err, gzip.ErrChecksum) || errors.As(err, new(flate.CorruptInputError))
	if isCorrupt || errors.Is(err, io.EOF) {
		return ErrCutShort
	}
	return err
}
