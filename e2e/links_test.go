package e2e

import (
	"os"
	"strconv"
	"strings"
	"testing"
)

// Importing store/db links both database drivers, which makes a test binary take several times as long to link.
func TestSmallPackagesLinkNoStore(t *testing.T) {
	imports := map[string][]string{}
	for _, f := range sources(t) {
		if strings.HasSuffix(f.path, "_windows.go") { // there the store knows the access lists
			continue
		}
		for _, spec := range f.Imports {
			path, _ := strconv.Unquote(spec.Path.Value) // the parser has checked it
			own, isOwn := strings.CutPrefix(path, "comanda/")
			if isOwn {
				imports[f.pkg] = append(imports[f.pkg], own)
			}
		}
	}
	var follow func(chain, pkg string)
	follow = func(chain, pkg string) {
		if pkg == "store/db" {
			t.Errorf("%s links the store", chain)
			return
		}
		for _, imported := range imports[pkg] {
			follow(chain+" → "+imported, imported)
		}
		delete(imports, pkg) // one report is enough
	}
	for _, name := range []string{"access/certificate", "access/secret", "access/signature", "ops/build", "shop/apiversion", "shop/mapping", "shop/source", "shop/vendor"} {
		must(os.Stat("../handlers/" + name))(t)
		follow("handlers/"+name, "handlers/"+name)
	}
}
