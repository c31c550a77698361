package db

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"regexp"

	"comanda/store/db/postgres"
	"comanda/store/platform"
)

// IsURL reports whether the value of --db names a PostgreSQL database rather than a file.
func IsURL(db string) bool { return postgres.IsURL(db) }

// Redact returns the value of --db as logs and pages may show it: a URL loses its password.
func Redact(db string) string {
	if IsURL(db) {
		return postgres.Redact(db)
	}
	return db
}

// CheckURL finds the fault of a PostgreSQL address without connecting. The path of a file has none.
func CheckURL(db string) error {
	if !IsURL(db) {
		return nil
	}
	return ReadServerAsItIs(db, func(*sql.DB) error { return nil })
}

// Client opens a PostgreSQL database as another program would, for proofs and tests. Arguments and values have SQLite's types.
func Client(url string) (*sql.DB, error) { return postgres.Client(url) }

// otherAddress matches a mistyped URL and libpq's keywords. Neither may become the name of a file, or be repeated.
var otherAddress = regexp.MustCompile(`\w\w://|(^| )(host|dbname|password)=`)

// Resolve makes path absolute and follows links, so that all processes use the same -wal and lock files. It refuses
// paths on which SQLite's locks would not hold. It first recovers a restore that was killed in its swap.
func Resolve(path string, mustExist bool) (string, error) {
	if path == "" || path == ":memory:" {
		return "", Refuse("comanda keeps its orders in a file: give --db a path")
	}
	if postgres.IsURL(path) {
		return "", Refuse("this works on a file, and %s is a PostgreSQL database: see `comanda help postgres`", postgres.Redact(path))
	}
	if otherAddress.MatchString(path) {
		return "", Refuse("--db takes the path of a file, or an address that begins with postgres://")
	}
	abs, err := filepath.Abs(path)
	if err != nil {
		return "", Refuse("the path %q can't be made absolute: %v", path, err)
	}
	if platform.IsShare(abs) { // before any call that would wait for its server
		return "", refuseNetwork(abs, platform.NetworkFilesystem(abs))
	}
	if err := platform.CheckName(abs); err != nil {
		return "", Refuse("%s can't be used: %v; give --db another path", path, err)
	}
	if err := recoverSwap(abs); err != nil {
		return "", Refuse("a restore of %s has not ended: %v", abs, err)
	}
	real, err := platform.RealPath(abs)
	switch {
	case err == nil:
		abs = platform.AsStored(real)
	case errors.Is(err, os.ErrNotExist) && !mustExist:
		dir, err := platform.RealPath(filepath.Dir(abs))
		if err != nil {
			return "", Refuse("the directory %s does not exist: make it first", filepath.Dir(abs))
		}
		if target, err := os.Readlink(abs); err == nil { // a link to where the file will be
			if !filepath.IsAbs(target) {
				target = filepath.Join(dir, target)
			}
			return Resolve(target, mustExist)
		}
		abs = filepath.Join(dir, filepath.Base(abs))
	case errors.Is(err, os.ErrNotExist):
		return "", Refuse("there is no file %s: start `comanda serve` once or give --db another path", abs)
	default:
		return "", Refuse("%s can't be reached: %v", abs, err)
	}
	st, err := platform.Stat(abs)
	switch {
	case err == nil && !st.Mode().IsRegular():
		return "", Refuse("%s is not a regular file: give --db the path of a file", abs)
	case err == nil && st.Links > 1:
		return "", Refuse("%s has %d names (hard links): two programs that open it under different ones would each write a -wal of their own, and orders would be lost; remove the other name%s", abs, st.Links, otherName(abs))
	case err == nil && platform.MountedAlone(abs):
		return "", Refuse("%s is mounted as a single file: its -wal would lie outside of the mount, where other processes can't find it; mount its directory instead", abs)
	case err == nil && mustExist && empty(st, abs):
		return "", refuseEmpty(abs)
	}
	if name := platform.NetworkFilesystem(filepath.Dir(abs)); name != "" {
		return "", refuseNetwork(abs, name)
	}
	return abs, nil
}

// otherName words a second name beside the file, such as a killed restore of an earlier release leaves, or is "".
func otherName(path string) string {
	for _, name := range platform.PathsWithPrefix(path) {
		if name != path && platform.SameFile(name, path) {
			return ", " + name + ", and if a restore was interrupted, run it again"
		}
	}
	return ""
}

func refuseNetwork(path, filesystem string) error {
	return Refuse("%s lies on a network filesystem (%s) or in a shared folder, where SQLite's locks can't be trusted and orders would be lost: put the file on a local disk, or in a container's named volume", path, filesystem)
}

func refuseEmpty(path string) error {
	return Refuse("the file %s is empty: start `comanda serve` once or give --db another path", path)
}

// empty reports whether there is nothing in a file, nor in the -wal beside it.
func empty(st os.FileInfo, path string) bool {
	if st.Size() == 0 {
		return !hasWAL(path)
	}
	return CreationUnfinished(context.Background(), path)
}

// behindLinks follows symbolic links, also to a file that is missing.
func behindLinks(path string) string {
	const mostLinks = 40 // as on Linux
	for range mostLinks {
		real, err := platform.RealPath(path)
		if err == nil {
			return real
		}
		target, err := os.Readlink(path)
		if err != nil {
			return path
		}
		dir, err := platform.RealPath(filepath.Dir(path))
		if err != nil {
			return path
		}
		path = target
		if !filepath.IsAbs(target) {
			path = filepath.Join(dir, target)
		}
	}
	return path
}

// HiddenURL stands for a URL that was given in place of a file. No part of it is shown, since any may be a password.
const HiddenURL = "(a URL, hidden)"

// urlInPath also matches a URL that was made an absolute path, as /srv/mysql:/shop:password@host/shop. A scheme has two letters at
// least, so a Windows drive is none. SQLite's URIs need no slash, and many drivers' connection strings have no scheme.
var urlInPath = regexp.MustCompile(`(?i)[a-z][a-z0-9+.-]+:[/\\]|(^|[/\\])(file|sqlite3?):|@(tcp[46]?|unix)\(` +
	`|:[^/\\]*@|\b(host|server|password|pwd) *=`)

// HideURL returns HiddenURL for a path that is really a URL, and any other path as it is. A file that exists may have any name.
func HideURL(path string) string {
	if !urlInPath.MatchString(path) {
		return path
	}
	_, err := platform.Stat(path)
	if err == nil {
		return path
	}
	return HiddenURL
}
