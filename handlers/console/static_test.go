package console

import (
	"io/fs"
	"path"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"comanda/handlers/console/internal/page"
	tillpages "comanda/handlers/console/internal/till"
)

var (
	moduleTag    = regexp.MustCompile(`<script type="module" src="([^"]+)"`)
	moduleImport = regexp.MustCompile(`(?m)^import .* from "(.+)";$`)
)

// A browser finds every module of the till by relative imports, and the program holds no module that is not imported, such
// as a test.
func TestModulesImportEachOther(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	loaded := map[string]bool{} // by name
	var load func(address string)
	load = func(address string) {
		name := strings.SplitN(address, "/", 4)[3] // of /static/VERSION/NAME
		if loaded[name] {
			return
		}
		loaded[name] = true
		p := s.get(address).wants(200)
		isScript := strings.HasPrefix(p.header.Get("Content-Type"), "text/javascript")
		if !isScript || !strings.Contains(p.header.Get("Cache-Control"), "immutable") {
			t.Errorf("%s has the headers %v", address, p.header)
		}
		for _, imported := range moduleImport.FindAllStringSubmatch(p.body, -1) {
			load(path.Join(path.Dir(address), imported[1]))
		}
	}
	for _, address := range []string{"/till", "/till/return", "/till/drawer", "/till/receive"} {
		for _, tag := range moduleTag.FindAllStringSubmatch(s.get(address).body, -1) {
			load(tag[1])
		}
	}

	err := fs.WalkDir(tillpages.Topic.Files, ".", func(file string, _ fs.DirEntry, err error) error {
		isModule := path.Ext(file) == ".mjs" || strings.HasPrefix(file, "static/till.")
		if isModule && !loaded[strings.TrimPrefix(file, "static/")] {
			t.Errorf("no page loads %s", file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// A cache can't give a page the modules of two releases: a change to an imported module changes the address of the first,
// and an address of another release is not answered.
func TestModulesOfTwoReleasesNeverMix(t *testing.T) {
	t.Parallel()
	addressWith := func(imported string) string {
		topic := &page.Topic{Name: "sample", Files: fstest.MapFS{
			"templates/sample.html": {Data: []byte(`{{define "page"}}{{module "main.mjs"}}{{end}}`)},
			"static/main.mjs":       {Data: []byte(`import "./lib/other.mjs";`)},
			"static/lib/other.mjs":  {Data: []byte(imported)},
		}}
		var address strings.Builder
		err := page.NewLibrary(topic).ReadLanguages(time.UTC)["en"].Pages["sample"]().ExecuteTemplate(&address, "page", nil)
		if err != nil {
			t.Fatal(err)
		}
		return address.String()
	}
	before := addressWith("1")
	if before == addressWith("2") {
		t.Errorf("%s stays when a module that it imports changes", before)
	}

	s := newShop(t)
	for _, address := range []string{path.Dir(before) + "/till.js", "/static/19760e51-till.js", "/static/till.js", "/static/x"} {
		cache := s.get(address).wants(404).header.Get("Cache-Control")
		if strings.Contains(cache, "max-age") {
			t.Errorf("the 404 of %s has Cache-Control: %s", address, cache)
		}
	}
}
