// Package build tells which program this is: its version, its commit and its date.
package build

import (
	_ "embed"
	"runtime"
	"runtime/debug"
	"strings"
	"time"
)

// number is the version of this release. The scripts in .ci/package read the same file.
//
//go:embed VERSION
var number string

// unknownCommit is the commit of a build without version control.
const unknownCommit = "unknown"

// Version is the output of `comanda version`.
type Version struct {
	Version string `json:"version"` // with "+dirty" if the source had uncommitted changes
	Commit  string `json:"commit"`  // or "unknown"
	Go      string `json:"go"`
	SQLite  string `json:"sqlite"`
}

// Read reads this program's build information. sqlite is db.EngineVersion, which the caller passes so that this package
// links no database.
func Read(sqlite string) Version {
	v := Version{Version: strings.TrimSpace(number), Commit: unknownCommit, Go: runtime.Version(), SQLite: sqlite}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return v
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			v.Commit = s.Value
		}
		if s.Key == "vcs.modified" && s.Value == "true" {
			v.Version += "+dirty"
		}
	}
	return v
}

// Time is when the commit was made that this program was built from; the zero time where that is not known.
func Time() time.Time {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return time.Time{}
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.time" {
			at, _ := time.Parse(time.RFC3339, s.Value) // the zero time with an error
			return at
		}
	}
	return time.Time{}
}

// Line is the version in one line, with the commit if that is known.
func (v Version) Line() string {
	if v.Commit == unknownCommit {
		return "comanda " + v.Version
	}
	commit := v.Commit
	if len(commit) > 12 {
		commit = commit[:12]
	}
	return "comanda " + v.Version + " (" + commit + ")"
}
