package offsite

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"syscall"

	"comanda/handlers/ops/whole"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/platform"
)

// spool is an encrypted backup during its upload. With it the database's snapshot is let go before the first byte is sent.
// A slow bucket would otherwise keep the -wal from being emptied.
type spool struct {
	*io.SectionReader
	remove func()
}

// spoolInMemory needs no disk, so a small shop's uploads don't wear one, and go on when it is nearly full.
func spoolInMemory(ctx context.Context, c *whole.Copy, public string) (spool, error) {
	const forTheRest = 256 << 10 // settings, secrets and age's own bytes
	sealed := bytes.NewBuffer(make([]byte, 0, c.StoredBytes()+forTheRest))
	if err := c.Encrypt(ctx, sealed, public); err != nil {
		return spool{}, failure(NotMade, err)
	}
	return spool{io.NewSectionReader(bytes.NewReader(sealed.Bytes()), 0, int64(sealed.Len())), func() {}}, nil
}

// mostReserve bounds the room that a spool leaves for orders.
const mostReserve = 256 << 20

// spoolOnDisk writes into a scratch folder in dir, which the next start removes after a kill.
func spoolOnDisk(ctx context.Context, c *whole.Copy, public, dir string, disk db.Options) (spool, error) {
	scratch, err := backup.NewScratch(dir, c.StoredBytes()+min(c.StoredBytes(), mostReserve), disk)
	if err != nil {
		return spool{}, diskFailure(err)
	}
	file, err := platform.CreatePrivate(scratch.File)
	if err != nil {
		scratch.Remove()
		return spool{}, diskFailure(err)
	}
	w := &steadyWriter{file: file}
	if err := errors.Join(c.Encrypt(ctx, w, public), file.Close()); err != nil {
		scratch.Remove()
		return spool{}, diskFailure(err)
	}
	sealed, err := os.Open(scratch.File)
	if err != nil {
		scratch.Remove()
		return spool{}, diskFailure(err)
	}
	remove := func() {
		_ = sealed.Close() // it was only read
		scratch.Remove()
	}
	return spool{io.NewSectionReader(sealed, 0, w.written), remove}, nil
}

func diskFailure(err error) Failure {
	if errors.Is(err, backup.ErrNoRoom) || platform.IsErrno(err, syscall.ENOSPC) {
		return failure(NoRoom, err)
	}
	return failure(NotMade, err)
}

// steadyWriter syncs as it goes. Left to itself the kernel writes hundreds of megabytes at once, and a sale's sync on the
// same disk waits for them.
type steadyWriter struct {
	file            *os.File
	written, synced int64
}

const syncEvery = 1 << 20 // bytes

func (w *steadyWriter) Write(p []byte) (int, error) {
	n, err := w.file.Write(p)
	w.written += int64(n)
	if err != nil {
		return n, err
	}
	if w.written-w.synced < syncEvery {
		return n, nil
	}
	w.synced = w.written
	return n, w.file.Sync()
}
