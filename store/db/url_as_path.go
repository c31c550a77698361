package db

import (
	"regexp"

	"comanda/store/platform"
)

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
