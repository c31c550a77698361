package platform

import (
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// RealPath is filepath.EvalSymlinks. On Windows it also resolves junctions and mapped drives, and the result is absolute.
func RealPath(path string) (string, error) { return finalPath(path) }

// AsStored spells the name of an existing file as its folder does. Windows and macOS open Shop.db as shop.db too, and two
// processes find each other's lock files only under one spelling.
func AsStored(path string) string {
	dir, name := filepath.Split(path)
	entries, _ := os.ReadDir(dir) // without a list the name stays
	if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == name }) {
		return path
	}
	for _, entry := range entries {
		if spelledAlike(entry.Name(), name) && SameFile(dir+entry.Name(), path) {
			return dir + entry.Name()
		}
	}
	return path
}

// spelledAlike ignores letter case, and whether an accent is a character of its own, as macOS does.
func spelledAlike(a, b string) bool {
	return strings.EqualFold(norm.NFC.String(a), norm.NFC.String(b))
}

// IsShare reports whether an absolute path names a share of Windows by its form alone: \\host\share.
func IsShare(path string) bool { return runtime.GOOS == "windows" && isUNC(path) }

// CheckName returns why this system can't have a file at an absolute path, where its own errors would not say so.
func CheckName(path string) error {
	if runtime.GOOS == "windows" {
		return checkWindowsName(path)
	}
	return nil
}

func checkWindowsName(path string) error {
	name := path[strings.LastIndex(path, `\`)+1:]
	switch {
	case strings.HasPrefix(path, `\\.\`): // the absolute form of NUL, CON and the like
		return errors.New("on Windows that is the name of a device")
	case strings.ContainsAny(name, `<>:"|?*`): // a colon would name a hidden stream in another file
		return errors.New(`on Windows a file's name can't have any of < > : " | ? *`)
	case utf8.RuneCountInString(name) > 255:
		return errors.New("its name is longer than 255 characters")
	}
	return nil
}

// FileURI is the file: URI of an absolute path, as SQLite reads it (https://sqlite.org/uri.html, 3.1).
func FileURI(path string) string {
	if runtime.GOOS == "windows" {
		return windowsURI(path)
	}
	return uriOf(path)
}

func uriOf(path string) string { return "file://" + (&url.URL{Path: path}).EscapedPath() }

// windowsURI leaves the URI's authority empty also for a share, since SQLite refuses a host there.
func windowsURI(path string) string {
	path = strings.ReplaceAll(withoutLongPrefix(path), `\`, "/")
	if !strings.HasPrefix(path, "/") {
		path = "/" + path
	}
	return uriOf(path)
}

// withoutLongPrefix turns \\?\C:\x into C:\x, and \\?\UNC\host\share into \\host\share.
func withoutLongPrefix(path string) string {
	share, isShare := strings.CutPrefix(path, `\\?\UNC\`)
	if isShare {
		return `\\` + share
	}
	rest := strings.TrimPrefix(path, `\\?\`)
	hasDriveLetter := strings.Index(rest, ":") == 1
	if hasDriveLetter {
		return rest
	}
	return path
}

// isUNC reports whether an absolute path of Windows names a share.
func isUNC(path string) bool {
	path = withoutLongPrefix(path)
	isDevice := strings.HasPrefix(path, `\\.\`) || strings.HasPrefix(path, `\\?\`)
	return strings.HasPrefix(path, `\\`) && !isDevice
}

// SyncedBy names the service that copies a folder to the cloud, or is "". Such a service copies a database and its -wal
// at different moments, holds them open, and puts them on other machines.
func SyncedBy(dir string) string {
	return syncedBy(dir, os.Getenv("OneDrive"), os.Getenv("OneDriveConsumer"), os.Getenv("OneDriveCommercial"))
}

// syncedFolders are parts of paths, in lower case. They count beside OneDrive's variables, which a service does not have.
var syncedFolders = []struct{ part, service string }{
	{"/onedrive/", "OneDrive"},
	{"/onedrive - ", "OneDrive"},
	{"/library/cloudstorage/onedrive", "OneDrive"},
	{"/library/cloudstorage/googledrive", "Google Drive"},
	{"/library/mobile documents/", "iCloud Drive"},
	{"/iclouddrive/", "iCloud Drive"},
	{"/dropbox/", "Dropbox"},
}

func syncedBy(dir string, oneDriveRoots ...string) string {
	folded := func(path string) string {
		return strings.TrimSuffix(strings.ToLower(strings.ReplaceAll(path, `\`, "/")), "/") + "/"
	}
	dir = folded(dir)
	for _, root := range oneDriveRoots {
		if root != "" && strings.HasPrefix(dir, folded(root)) {
			return "OneDrive"
		}
	}
	for _, folder := range syncedFolders {
		if strings.Contains(dir, folder.part) {
			return folder.service
		}
	}
	return ""
}

// PathsWithPrefix lists the paths that begin with prefix, sorted. Unlike a glob, it takes any character literally.
func PathsWithPrefix(prefix string) (paths []string) {
	dir, name := filepath.Split(prefix)
	entries, _ := os.ReadDir(filepath.Clean(dir))
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), name) {
			paths = append(paths, dir+e.Name())
		}
	}
	return paths
}

// StoredPath is filepath.EvalSymlinks, as the store resolves the path of a database.
func StoredPath(path string) (string, error) {
	real, err := RealPath(path)
	if err != nil {
		return "", err
	}
	return AsStored(real), nil
}
