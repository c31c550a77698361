package btree

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"maps"
)

const (
	walHeaderBytes   = 32
	frameHeaderBytes = 24
	walMagic         = 0x377f0682 // plus 1 if the checksums are big-endian
)

// checksum is the running checksum of a -wal.
type checksum struct {
	order  binary.ByteOrder
	s0, s1 uint32
}

func (c *checksum) add(b []byte) {
	for ; len(b) >= 8; b = b[8:] {
		c.s0 += c.order.Uint32(b) + c.s1
		c.s1 += c.order.Uint32(b[4:]) + c.s0
	}
}

func (c *checksum) equals(stored []byte) bool {
	return c.s0 == uint32At(stored, 0) && c.s1 == uint32At(stored, 4)
}

// readWAL notes the frames that SQLite's own recovery would accept. It returns the number of pages after the last commit, or
// 0 without one.
func (f *File) readWAL() (pages uint32) {
	if f.wal == nil {
		return 0
	}
	header := make([]byte, walHeaderBytes)
	if _, err := f.wal.ReadAt(header, 0); err != nil {
		f.CutWAL = !errors.Is(err, io.EOF)
		return 0
	}
	sum := checksum{order: binary.LittleEndian}
	if uint32At(header, 0) == walMagic+1 {
		sum.order = binary.BigEndian
	}
	sum.add(header[:24])
	if uint32At(header, 0)&^1 != walMagic || uint32At(header, 8) != pageSize || !sum.equals(header[24:]) {
		f.CutWAL = true
		return 0
	}

	uncommitted := map[uint32]int64{}
	isBroken := false
	frame := make([]byte, frameHeaderBytes+pageSize)
	for offset := int64(walHeaderBytes); !f.CutWAL; offset += int64(len(frame)) {
		if _, err := f.wal.ReadAt(frame, offset); err != nil {
			f.CutWAL = !errors.Is(err, io.EOF)
			break
		}
		sum.add(frame[:8])
		sum.add(frame[frameHeaderBytes:])
		isCurrent := bytes.Equal(frame[8:16], header[16:24]) // other salts are of an earlier use of the -wal
		commits := isCurrent && uint32At(frame, 4) > 0
		isBroken = isBroken || !isCurrent || !sum.equals(frame[16:])
		if isBroken {
			f.CutWAL = commits
			continue
		}
		uncommitted[uint32At(frame, 0)] = offset + frameHeaderBytes
		if commits {
			maps.Copy(f.frames, uncommitted)
			clear(uncommitted)
			pages = uint32At(frame, 4)
		}
	}
	return pages
}
