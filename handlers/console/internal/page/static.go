package page

import (
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"

	"comanda/handlers/manual"
)

// Static files have two kinds of address. Each holds a hash of all that it stands for, and is answered with those bytes or
// not at all, so browsers may cache it for ever.
//
//   - /static/HASH-NAME has the hash of one file. The template function static makes it.
//   - /static/VERSION/NAME has the hash of all scripts. The template function module makes it. An ES module imports others
//     by relative addresses, which keep the VERSION, so a page never mixes the modules of two releases.

// asset is a file that pages load.
type asset struct {
	path       string // "/static/3f9a0c11-console.css"
	modulePath string // "/static/77b0e1d2/booking/cart.mjs"; "" unless it is a script
	mime       string
	body       []byte
}

const scriptMime = "text/javascript; charset=utf-8"

// readAssets returns the static files of all topics by name, which is a file's path below its topic's folder static.
func (lib *Library) readAssets() map[string]asset {
	bodies := map[string][]byte{}
	for _, t := range lib.topics {
		for _, file := range t.filesBelow("static") {
			bodies[strings.TrimPrefix(file, "static/")] = t.read(file)
		}
	}
	names := slices.Sorted(maps.Keys(bodies))

	// The files console.TOPIC.css follow console.css in the order of their names, so that a page loads one style sheet.
	for _, name := range names {
		if isOfTopic, _ := path.Match("console.*.css", name); isOfTopic {
			bodies["console.css"] = append(bodies["console.css"], bodies[name]...)
		}
	}

	all := map[string]asset{}
	var scriptPaths []byte // they hold the name and the hash of every script
	for _, name := range names {
		a := asset{path: "/static/" + shortHash(bodies[name]) + "-" + name, mime: mimeOf(name), body: bodies[name]}
		if a.mime == scriptMime {
			scriptPaths = append(scriptPaths, a.path...)
		}
		all[name] = a
	}
	version := shortHash(scriptPaths)
	for name, a := range all {
		if a.mime == scriptMime {
			a.modulePath = "/static/" + version + "/" + name
			all[name] = a
		}
	}
	return all
}

// filesBelow lists the files of a folder and its subfolders. A topic need not have the folder.
func (t *Topic) filesBelow(folder string) (files []string) {
	_ = fs.WalkDir(t.Files, folder, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if !entry.IsDir() {
			files = append(files, name)
		}
		return nil
	})
	return files
}

const shortHashLength = 8

func shortHash(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])[:shortHashLength]
}

func mimeOf(name string) string {
	switch path.Ext(name) {
	case ".js", ".mjs":
		return scriptMime
	case ".css":
		return "text/css; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	}
	return "text/plain; charset=utf-8"
}

// file is GET /static/HASH-NAME, GET /static/VERSION/NAME, or a picture of the manual. echo gives a route's last parameter
// the rest of the path, slashes included.
func (c *Site) file(v *Visit) error {
	picture, isPicture := manual.Picture(v.Param("id"))
	if isPicture {
		v.Response().Header().Set("Cache-Control", "public, max-age=3600") // its name stays when an upgrade changes it
		return v.Blob(http.StatusOK, "image/png", picture)
	}
	id := v.Param("id")
	given := "/static/" + id
	name := id[min(shortHashLength+1, len(id)):] // after the hash and its separator
	a, found := c.Library.assets()[name]
	isCurrent := given == a.path || given == a.modulePath
	if !found || !isCurrent {
		return Refusal{http.StatusNotFound, "error.not_found", ""}
	}
	v.Response().Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	return v.Blob(http.StatusOK, a.mime, a.body)
}
