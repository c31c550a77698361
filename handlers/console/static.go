package console

import (
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"

	"comanda/handlers/manual"
)

//go:embed static
var staticFiles embed.FS

// asset is a file that pages load. Its path holds a hash of its content, so browsers may cache it for ever.
type asset struct {
	path string // "/static/3f9a0c11-console.css"
	mime string
	body []byte
}

// staticAssets are shared by all consoles of a process, which only read them.
var staticAssets = sync.OnceValue(readStatic)

// readStatic returns the files by name.
func readStatic() map[string]asset {
	all := map[string]asset{}
	entries, err := fs.ReadDir(staticFiles, "static")
	if err != nil {
		panic(err) // they are part of the program
	}
	for _, e := range entries {
		body, err := staticFiles.ReadFile("static/" + e.Name())
		if err != nil {
			panic(err)
		}
		if e.Name() == "console.css" {
			body = append(body, topicStyles()...)
		}
		sum := sha256.Sum256(body)
		all[e.Name()] = asset{"/static/" + hex.EncodeToString(sum[:4]) + "-" + e.Name(), mimeOf(e.Name()), body}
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

// topicStyles joins the files console.TOPIC.css, so that a page loads one style sheet.
func topicStyles() (all []byte) {
	names, _ := fs.Glob(staticFiles, "static/console.*.css") // only a malformed pattern fails
	for _, name := range names {
		text, _ := staticFiles.ReadFile(name) // it is part of the program
		all = append(all, text...)
	}
	return all
}

// file is GET /static/HASH-NAME, or a picture of the manual.
func (c *Console) file(v *visit) error {
	picture, isPicture := manual.Picture(v.Param("id"))
	if isPicture {
		v.Response().Header().Set("Cache-Control", "public, max-age=3600") // its name stays when an upgrade changes it
		return v.Blob(http.StatusOK, "image/png", picture)
	}
	given := "/static/" + v.Param("id")
	_, name, _ := strings.Cut(v.Param("id"), "-")
	a, found := c.static[name]
	if !found || a.path != given {
		return refusal{http.StatusNotFound, "error.not_found", ""}
	}
	v.Response().Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	return v.Blob(http.StatusOK, a.mime, a.body)
}
