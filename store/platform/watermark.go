package platform

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// A watermark is a committed sequence number that belongs to a file and is not among its bytes. It is stored as a name. A
// copy that is written over the file may add names but removes none, so the watermark is then ahead of the contents.

// Watermarks returns the watermarks of a file; none on a filesystem that can't keep them. It does not open the file.
func Watermarks(path string) []int64 { return watermarks(path) }

// SetWatermark replaces the watermarks of a file by seq. The old ones go even if it can't be set, so that none raises a
// false alarm.
func SetWatermark(path string, seq int64) { setWatermark(path, seq) }

// On Windows a copy replaces a file's streams and attributes too. So the watermark is the name of an empty file beside it:
// PATH.watermark-INODE-SEQ. The inode keeps it from counting for a later file at that path.
const sidecarInfix = ".watermark-"

// sidecarPrefix is the path of a file's sidecar up to the sequence number; "" if the file has no lasting identity.
func sidecarPrefix(path string) string {
	info, err := Stat(path)
	if err != nil {
		return ""
	}
	if !KeepsInodes(filepath.Dir(path)) {
		return ""
	}
	return fmt.Sprintf("%s%s%x-", path, sidecarInfix, info.ID.Inode)
}

// Sidecars lists the files beside path that hold a watermark, its own or that of an earlier file there.
func Sidecars(path string) []string { return PathsWithPrefix(path + sidecarInfix) }

func sidecarWatermarks(path string) (seqs []int64) {
	prefix := sidecarPrefix(path)
	if prefix == "" {
		return nil
	}
	for _, sidecar := range PathsWithPrefix(prefix) {
		seq, err := strconv.ParseInt(strings.TrimPrefix(sidecar, prefix), 10, 64)
		if err != nil {
			continue
		}
		seqs = append(seqs, seq)
	}
	return seqs
}

// setSidecarWatermark follows a commit, so it waits for no scanner. The next call removes what this one could not.
func setSidecarWatermark(path string, seq int64) {
	old := Sidecars(path)
	prefix := sidecarPrefix(path)
	sidecar := prefix + strconv.FormatInt(seq, 10)
	if prefix != "" {
		_ = os.WriteFile(sidecar, nil, 0o600)
	}
	for _, name := range old {
		if name != sidecar {
			_ = os.Remove(name)
		}
	}
}
