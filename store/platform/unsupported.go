//go:build unix && !linux && !darwin

package platform

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"time"
)

// On the other kinds of Unix, every fact beyond POSIX is unknown.

const getLock = syscall.F_GETLK

func changeTime(info fs.FileInfo) time.Time { return info.ModTime() }
func dropCache(*os.File)                    {}
func usageOf(string) (Usage, error)         { return Usage{}, errors.ErrUnsupported }
func networkFilesystem(string) string       { return "" }
func mountedAlone(string) bool              { return false }
func sameDisk(_, _ string) bool             { return true }
func removableDisks(string) []string        { return nil }
func readBootID() string                    { return "" }
func uptime() (time.Duration, error)        { return 0, errors.ErrUnsupported }
func machineID() string                     { return "" }
func clockSynchronised() (bool, error)      { return false, errors.ErrUnsupported }
func programOf(int) string                  { return "" }
func attributeWatermarks(string) []int64    { return nil }
func setAttributeWatermark(string, int64)   {}
