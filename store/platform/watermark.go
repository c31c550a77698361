package platform

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Watermark is a committed sequence number that is kept outside a file's bytes. If an older copy is written over the file,
// the watermark is ahead of the contents.
//
// It is stored twice, and as a name, since a restore overwrites contents but seldom removes names. The name of an extended
// attribute outlasts the loss of the file's neighbours. The name of an empty file beside it, the sidecar, outlasts restic,
// rsync -X and a copy on Windows, which reset the attributes.
//
// A Watermark is not safe for concurrent use. Several processes may each have one.
type Watermark struct {
	path    string
	prefix  string // see sidecarPrefix
	sidecar string // the one that was set last, or ""
}

// NewWatermark returns the watermark of the file that is at path now. It writes nothing.
func NewWatermark(path string) *Watermark { return &Watermark{path: path, prefix: sidecarPrefix(path)} }

// Set replaces the file's watermarks by seq. The old ones go even if it can't be set, so that none raises a false alarm.
func (w *Watermark) Set(seq int64) {
	setAttributeWatermark(w.path, seq)
	if w.prefix == "" {
		return
	}
	next := w.prefix + strconv.FormatInt(seq, 10)
	// A rename lists no directory and allocates no inode. It fails if another process has set the watermark meanwhile.
	isRenamed := w.sidecar != "" && os.Rename(w.sidecar, next) == nil
	if !isRenamed {
		replaceSidecars(w.path, next)
	}
	w.sidecar = next
}

// SetWatermark is Set for a single use.
func SetWatermark(path string, seq int64) { NewWatermark(path).Set(seq) }

// Watermarks returns the watermarks of a file; none on a filesystem that can't keep them. It does not open the file.
func Watermarks(path string) []int64 {
	return slices.Concat(attributeWatermarks(path), sidecarWatermarks(path))
}

// IsWatermarkRestored reports whether the file's sidecars are all copies. A restore has then deleted the original, as
// rsync --delete does, so the file may be older than its last watermark.
func IsWatermarkRestored(path string) bool {
	prefix := sidecarPrefix(path)
	if prefix == "" {
		return false
	}
	sidecars := PathsWithPrefix(prefix)
	hasOriginal := slices.ContainsFunc(sidecars, func(sidecar string) bool { return !isCopy(sidecar) })
	return len(sidecars) > 0 && !hasOriginal
}

// isCopy reports whether a file was modified before its birth, as is a copy that has got the original's time.
func isCopy(path string) bool {
	info, err := Stat(path)
	if err != nil {
		return false
	}
	const rounding = time.Second
	return birthTime(path, info) > info.ModTime().Add(rounding).UnixNano()
}

// A sidecar is named PATH.watermark-FILE-SEQ. FILE identifies the file, so that it does not count for a later one at that path.
const sidecarInfix = ".watermark-"

// sidecarPrefix is the path of a file's sidecar up to the sequence number; "" if the file has no lasting identity.
func sidecarPrefix(path string) string {
	id := IdentityOf(path)
	if id.Inode == 0 {
		return ""
	}
	return path + sidecarInfix + id.inSidecar() + "-"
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

// replaceSidecars waits for no scanner. A later call removes what this one could not.
func replaceSidecars(path, sidecar string) {
	old := Sidecars(path)
	if isCopy(sidecar) {
		_ = os.Remove(sidecar)
	}
	f, err := os.OpenFile(sidecar, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		_ = f.Close() // it is empty
		InheritOwner(sidecar, path)
	}
	for _, name := range old {
		if name != sidecar {
			_ = os.Remove(name)
		}
	}
}
