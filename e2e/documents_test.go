package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/e2e/internal/e2etest"
	"comanda/handlers/cli"
	"comanda/handlers/manual"
)

// treeFiles lists the files of the repository whose names end in suffix. The paths have slashes on every system.
func treeFiles(t *testing.T, suffix string) (paths []string) {
	t.Helper()
	err := filepath.WalkDir("..", func(path string, d os.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && d.Name() == ".git":
			return filepath.SkipDir
		case !d.IsDir() && strings.HasSuffix(path, suffix):
			paths = append(paths, filepath.ToSlash(path))
		}
		return nil
	})
	return must(paths, err)(t)
}

// documents lists the Markdown files, without the frozen ones in testdata.
func documents(t *testing.T) []string {
	return slices.DeleteFunc(treeFiles(t, ".md"), func(path string) bool { return strings.Contains(path, "/testdata/") })
}

// Every link leads to a file and a heading that exist, and some link leads to every English page.
func TestDocumentLinks(t *testing.T) {
	link, linked := regexp.MustCompile(`\]\(([^)#: ]*)(?:#([^) ]+))?\)`), map[string]bool{}
	for _, path := range documents(t) {
		for _, m := range link.FindAllStringSubmatch(e2etest.ReadText(t, path), -1) {
			target := path
			if m[1] != "" {
				target = filepath.ToSlash(filepath.Join(filepath.Dir(path), m[1]))
				linked[target] = true
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", path, m[1])
			} else if m[2] != "" && !slices.Contains(manual.Page{Text: e2etest.ReadText(t, target)}.Anchors(), m[2]) {
				t.Errorf("%s links to #%s, which is no heading of %s", path, m[2], target)
			}
		}
	}
	for _, path := range documents(t) {
		if !linked[path] && !strings.HasSuffix(path, ".es.md") {
			t.Errorf("no page links to %s", path)
		}
	}
}

// Every source file and package that a page names exists. An example that the reader is to add lies in testdata.
func TestDocumentsNameRealFiles(t *testing.T) {
	named := regexp.MustCompile("`((?:\\.ci|e2e|effects|handlers|relay|schema|store)(?:/[\\w@-]+)+(?:\\.[a-z]+)?|[a-z0-9][\\w/]*\\.(?:go|sql))`")
	tree := strings.Join(treeFiles(t, ""), "/\n") + "/\n"
	tree += strings.ReplaceAll(tree, "/testdata/", "/")
	for _, path := range documents(t) {
		for _, m := range named.FindAllStringSubmatch(e2etest.ReadText(t, path), -1) {
			if !strings.Contains(tree, "/"+m[1]+"/") {
				t.Errorf("%s names %s, which does not exist", path, m[1])
			}
		}
	}
}

// Every flag that the README or the manual names is one of the program's.
func TestDocumentsNameRealFlags(t *testing.T) {
	known := map[string]bool{"--help": true, "--help-all": true, "--version": true}
	for _, f := range must(cli.Flags())(t) {
		known[f.Name] = true
	}
	code, flag := regexp.MustCompile("(?m)(?:`--|(?:`|^)comanda )[^`|\n]*"), regexp.MustCompile(`--[a-z][a-z0-9…-]*`)
	for _, path := range append(must(filepath.Glob("../handlers/manual/*.md"))(t), readmePath) {
		for _, name := range flag.FindAllString(strings.Join(code.FindAllString(e2etest.ReadText(t, path), -1), " "), -1) {
			if !known[name] && !strings.Contains(name, "…") {
				t.Errorf("%s names the flag %s, which does not exist", path, name)
			}
		}
	}
}

// RELEASE.md gives a reason for every direct dependency, and for no other module.
func TestDocumentsExplainDependencies(t *testing.T) {
	_, table, _ := strings.Cut(e2etest.ReadText(t, "RELEASE.md"), "\n## Dependencies\n")
	modules := func(pattern, text string) (all []string) {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
			all = append(all, m[1])
		}
		return slices.Sorted(slices.Values(all))
	}
	if diff := cmp.Diff(modules(`(?m)^\t(\S+) v\S+$`, e2etest.ReadText(t, "../go.mod")), modules("`(\\w+\\.[\\w.]+/[^`]+)`", table)); diff != "" {
		t.Errorf("-go.mod +RELEASE.md:\n%s", diff)
	}
}
