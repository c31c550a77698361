//go:build !linux

package store

import (
	"bufio"
	"errors"
	"io"
	"testing"

	"comanda/store/lab/testrun"
)

// childFUSE can only be played on Linux.
func childFUSE([]string, *bufio.Scanner, io.Writer) error { return errors.New("not on Linux") }

func TestRealNetworkMountIsRefused(t *testing.T) { testrun.OnlyOn(t, "linux", "a FUSE mount") }
