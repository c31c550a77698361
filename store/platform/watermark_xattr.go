//go:build linux || darwin

package platform

import (
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// watermarkPrefix begins the name of the extended attribute. The calls take a path and open no descriptor.
const watermarkPrefix = "user.comanda."

func attributeWatermarks(path string) (seqs []int64) {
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

func setAttributeWatermark(path string, seq int64) {
	old := attributeWatermarks(path)
	_ = unix.Setxattr(path, watermarkPrefix+strconv.FormatInt(seq, 10), nil, 0)
	for _, n := range old {
		if n != seq {
			_ = unix.Removexattr(path, watermarkPrefix+strconv.FormatInt(n, 10))
		}
	}
}
