package db

import (
	"bytes"
	"errors"
	"os"

	"comanda/store/platform"
)

// The ballast of a file whose loss would matter begins with a mark, by which a start tells that loss from a deleted practice file.
const (
	markPrefix = "comanda shop "
	markBytes  = 128
)

// MarkBallast writes the mark with the shop's name, or erases it. It does nothing without Options.Ballast.
func (db *DB) MarkBallast(matters bool, shop string) error {
	b := &db.ballast
	b.mu.Lock()
	defer b.mu.Unlock()
	b.mark = ""
	if matters {
		b.mark = markPrefix + shop + "\n"
	}
	if was, marked := ShopOfBallast(db.path); b.size == 0 || ballastHeld(b.path) == 0 || (marked == matters && (was == shop || !marked)) {
		return nil // a refill writes it
	}
	f, err := os.OpenFile(b.path, os.O_RDWR|platform.NoFollow, 0)
	if err != nil {
		return err
	}
	return errors.Join(b.writeMark(f), f.Sync(), f.Close())
}

func (b *ballast) writeMark(f *os.File) error {
	var head [markBytes]byte
	copy(head[:], b.mark)
	_, err := f.WriteAt(head[:], 0)
	return err
}

// ShopOfBallast reads the mark beside the file at path, which need not exist.
func ShopOfBallast(path string) (shop string, marked bool) {
	if st, err := platform.Lstat(BallastPath(path)); err != nil || !ofItsOwn(st) {
		return "", false
	}
	f, err := os.OpenFile(BallastPath(path), os.O_RDONLY|platform.NoFollow, 0)
	if err != nil {
		return "", false
	}
	defer f.Close()
	head := make([]byte, markBytes)
	_, _ = f.ReadAt(head, 0) // an emptied one has no mark
	head, marked = bytes.CutPrefix(head, []byte(markPrefix))
	name, _, ended := bytes.Cut(head, []byte("\n"))
	if !marked || !ended {
		return "", false
	}
	return string(name), true
}
