package appdb

import (
	"bufio"
	"bytes"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox/outboxtest"
)

// The requests of linux/fuse.h.
const (
	fuseLookup, fuseForget, fuseGetattr, fuseSetattr, fuseUnlink = 1, 2, 3, 4, 10
	fuseOpen, fuseRead, fuseWrite, fuseStatfs, fuseRelease       = 14, 15, 16, 17, 18
	fuseInit, fuseOpendir, fuseReleasedir, fuseCreate            = 26, 27, 29, 35
	fuseInterrupt, fuseBatchForget                               = 36, 42
)

// share serves one flat folder as a virtual machine's shared folder does: it passes data on, and keeps its locks to itself.
// It has the path of each node, and the folder's is 1.
type share map[uint64]string

var native = binary.NativeEndian

func pack(values ...any) (packed []byte) {
	for _, value := range values {
		packed, _ = binary.Append(packed, native, value) // each has a fixed size
	}
	return packed
}

func attributesOf(path string) (inode uint64, attributes []byte, err error) {
	var st unix.Stat_t
	err = unix.Stat(path, &st)
	return st.Ino, pack([6]uint64{st.Ino, uint64(st.Size)}, [10]uint32{3: st.Mode, 4: 1, 5: st.Uid, 6: st.Gid}), err
}

func (s share) entry(path string) ([]byte, error) {
	inode, attributes, err := attributesOf(path)
	s[inode] = path
	return pack([5]uint64{inode}, attributes), err
}

func (s share) answer(request uint32, node uint64, data []byte) ([]byte, error) {
	named := func(skip int) string {
		name, _, _ := bytes.Cut(data[skip:], []byte{0})
		return filepath.Join(s[1], string(name))
	}
	open := func(path string) ([]byte, error) {
		fd, err := unix.Open(path, int(native.Uint32(data))&(unix.O_ACCMODE|unix.O_CREAT), 0o600)
		return pack([2]uint64{uint64(fd)}), err
	}
	fd, offset, size := int(native.Uint32(data)), int64(native.Uint64(data[8:])), native.Uint32(data[16:])
	switch request {
	case fuseInit:
		return pack([6]uint32{7, 22, 5: 1 << 16}), nil
	case fuseLookup:
		return s.entry(named(0))
	case fuseGetattr, fuseSetattr:
		const setsSize = 8
		if request == fuseSetattr && native.Uint32(data)&setsSize != 0 {
			_ = unix.Truncate(s[node], int64(size)) // the attributes tell the result
		}
		_, attributes, err := attributesOf(s[node])
		return pack([2]uint64{}, attributes), err
	case fuseUnlink:
		return nil, unix.Unlink(named(0))
	case fuseOpen, fuseOpendir:
		return open(s[node])
	case fuseCreate:
		file, _ := open(named(16)) // the entry then fails too
		entry, err := s.entry(named(16))
		return pack(entry, file), err
	case fuseRead:
		content := make([]byte, size)
		n, err := unix.Pread(fd, content, offset)
		return content[:max(n, 0)], err
	case fuseWrite:
		n, err := unix.Pwrite(fd, data[40:40+size], offset)
		return pack([2]uint32{uint32(n)}), err
	case fuseStatfs:
		return make([]byte, 80), nil
	case fuseRelease, fuseReleasedir:
		return nil, unix.Close(fd)
	}
	return nil, unix.ENOSYS
}

// playShare mounts a folder at another one, as a filesystem of some kind, and serves it until it is killed.
func playShare(args []string, _ *bufio.Scanner, out io.Writer) error {
	folder, point, kind := args[0], args[1], args[2]
	device, err := unix.Open("/dev/fuse", unix.O_RDWR, 0)
	if err == nil {
		err = unix.Mount("share", point, kind, 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", device))
	}
	if err != nil {
		fmt.Fprintln(out, "unable", err)
		return nil
	}
	fmt.Fprintln(out, "mounted")
	s, in := share{1: folder}, make([]byte, 1<<17)
	for {
		_, err := unix.Read(device, in)
		if errors.Is(err, unix.ENODEV) { // it was unmounted
			return nil
		}
		request := native.Uint32(in[4:])
		needsNoAnswer := request == fuseForget || request == fuseBatchForget || request == fuseInterrupt
		if err != nil || needsNoAnswer {
			continue
		}
		answer, err := s.answer(request, native.Uint64(in[16:]), in[40:])
		errno, hasFailed := errors.AsType[unix.Errno](err)
		if hasFailed {
			answer = nil
		}
		_, _ = unix.Write(device, pack(uint32(16+len(answer)), -int32(errno), in[8:16], answer)) // the caller may have gone
	}
}

// shareFolder returns the path at which a file is seen through a share.
func shareFolder(t *testing.T, file, kind string) string {
	point := t.TempDir()
	said := outboxtest.Spawn(t, "share", filepath.Dir(file), point, kind).Hear()
	if said[0] != "mounted" {
		t.Skipf("FUSE can't be mounted here: %v", said)
	}
	t.Cleanup(func() { noError(t, unix.Unmount(point, unix.MNT_DETACH)) })
	return filepath.Join(point, filepath.Base(file))
}

func TestSharedFolderIsRefused(t *testing.T) {
	testrun.Slow(t, "mounts a filesystem")
	if !mayMount(t, asAnyUser) {
		return
	}
	const refusal = "network filesystem (virtiofs)"
	s := newScene(t, "")
	onHost := filepath.Join(t.TempDir(), "app.db")
	execIn(t, onHost, createTable+insert("a"))
	shared := shareFolder(t, onHost, "fuse.virtiofs")
	pool, err := sql.Open(db.DriverName, shared)
	noError(t, err)
	defer pool.Close()
	noError(t, os.Symlink(shared, s.app))
	for _, opt := range []Options{{Path: shared}, {Path: shared + ".missing"}, {Path: s.app}, {Pool: pool, InApplication: true}} {
		_, err := New(t.Context(), s.db, opt)
		wantError(t, err, refusal)
	}
	wantError(t, s.sync(), refusal) // the database has remembered its path
}

func TestUnknownFilesystemIsOnlyRead(t *testing.T) {
	testrun.Slow(t, "mounts a filesystem")
	if !mayMount(t, asAnyUser) {
		return
	}
	for mode, files := range map[string][]string{"WAL": {"", "-wal", "-shm"}, "DELETE": {"", "-journal"}} {
		s := newScene(t, "")
		onHost := filepath.Join(t.TempDir(), "app.db")
		app := startApplication(t, onHost, mode)
		app.do(createTable)
		s.app = shareFolder(t, onHost, "fuse.unheard-of")
		s.restart()
		app.do(insert("a"))
		s.wantKeys("a")

		app.do(`BEGIN;` + insert("b") + spill)
		contents := func() (all []byte) {
			for _, suffix := range files {
				info, err := os.Stat(onHost + suffix) // a rebuilt index has the same bytes
				noError(t, err)
				all = append(fmt.Append(all, info.ModTime()), contentOfFile(t, onHost+suffix)...)
			}
			return all
		}
		before := contents()
		_ = s.sync() // a journal whose lock is out of sight seems hot, so the read may fail
		if s.keys() != "a" || !bytes.Equal(contents(), before) {
			t.Fatalf("in the mode %s, a read has changed the application's files, or found %q", mode, s.keys())
		}
		app.do(`COMMIT`)
		s.wantKeys("ab")

		app.Kill()
		s.wantKeys("ab")
		execIn(t, onHost, insert("c")) // its close removes the WAL
		s.wantKeys("abc")
		s.wantKeys("abc")
	}
}
