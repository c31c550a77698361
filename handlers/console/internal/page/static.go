package page

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"

	"comanda/handlers/manual"
)

// asset is a file that pages load. Its path holds a hash of its content, so browsers may cache it for ever.
type asset struct {
	path string // "/static/3f9a0c11-console.css"
	mime string
	body []byte
}

// readAssets returns the static files of all topics by name.
func (lib *Library) readAssets() map[string]asset {
	bodies := map[string][]byte{}
	for _, t := range lib.topics {
		for _, file := range t.glob("static/*") {
			bodies[path.Base(file)] = t.read(file)
		}
	}
	// The files console.TOPIC.css follow console.css in the order of their names, so that a page loads one style sheet.
	for _, name := range slices.Sorted(maps.Keys(bodies)) {
		if isOfTopic, _ := path.Match("console.*.css", name); isOfTopic {
			bodies["console.css"] = append(bodies["console.css"], bodies[name]...)
		}
	}
	all := map[string]asset{}
	for name, body := range bodies {
		sum := sha256.Sum256(body)
		all[name] = asset{"/static/" + hex.EncodeToString(sum[:4]) + "-" + name, mimeOf(name), body}
	}
	return all
}

func mimeOf(name string) string {
	switch path.Ext(name) {
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	}
	return "text/plain; charset=utf-8"
}

// file is GET /static/HASH-NAME, or a picture of the manual.
func (c *Site) file(v *Visit) error {
	picture, isPicture := manual.Picture(v.Param("id"))
	if isPicture {
		v.Response().Header().Set("Cache-Control", "public, max-age=3600") // its name stays when an upgrade changes it
		return v.Blob(http.StatusOK, "image/png", picture)
	}
	given := "/static/" + v.Param("id")
	_, name, _ := strings.Cut(v.Param("id"), "-")
	a, found := c.Library.assets()[name]
	if !found || a.path != given {
		return Refusal{http.StatusNotFound, "error.not_found", ""}
	}
	v.Response().Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	return v.Blob(http.StatusOK, a.mime, a.body)
}
