package outbox

import (
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// A watermark is an extended attribute of the file whose name ends in a committed sequence number. A copy that is written
// over the file replaces its bytes and may add attributes, but removes none, so the watermark is then ahead of the contents.
// The calls take a path and open no descriptor.
const watermarkPrefix = "user.comanda."

// watermarks returns the numbers watermarked on a file; none on a filesystem without extended attributes.
func watermarks(path string) (seqs []int64) {
	names := make([]byte, 4096)
	n, err := unix.Listxattr(path, names)
	if err != nil {
		return nil
	}
	for name := range strings.SplitSeq(string(names[:n]), "\x00") {
		if seq, err := strconv.ParseInt(strings.TrimPrefix(name, watermarkPrefix), 10, 64); err == nil {
			seqs = append(seqs, seq)
		}
	}
	return seqs
}

// watermark replaces the watermarks of a file by seq. The old ones go even if it can't be set, so that none raises a false alarm.
func watermark(path string, seq int64) {
	old := watermarks(path)
	_ = unix.Setxattr(path, watermarkPrefix+strconv.FormatInt(seq, 10), nil, 0)
	for _, n := range old {
		if n != seq {
			_ = unix.Removexattr(path, watermarkPrefix+strconv.FormatInt(n, 10))
		}
	}
}
