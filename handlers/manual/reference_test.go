package manual_test

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/handlers/cli"
	"comanda/handlers/manual"
	"comanda/handlers/settings"
	"comanda/handlers/settings/cmdline"
	"comanda/handlers/settings/config"
)

// These are the headings of reference-settings.md that name no table.
const (
	topLevel = "Top-level keys"
	targets  = "Effects and targets"
)

// headings has the section for each field of config.File that is decoded into a struct. A nested table follows from its parent.
var headings = map[string]string{
	"Sources":         "`[[source]]`",
	"TicketSources":   "`[[source]]`",
	"Targets":         targets,
	"Rules":           "`[[rule]]`",
	"Workflows":       "`[workflow.NAME]`",
	"Workflows.Steps": "`[[workflow.NAME.step]]`",
	"Periodic":        "`[[periodic]]`",
	"Classify":        "`[classify]`",
	"Offsite":         "`[offsite]`",
}

// Each table's section of the reference has a row for every key that the program accepts there, and for no other.
func TestReferenceHasEveryKey(t *testing.T) {
	flags := fileFlags(t)
	accepted := map[string][]string{ // these three keys are neither a flag nor a tagged field
		topLevel:              {"managed"},
		targets:               {"key"},
		headings["Workflows"]: {"step"},
	}
	for _, f := range flags {
		heading, key := placeOfFlag(f.Name)
		accepted[heading] = append(accepted[heading], key)
	}
	addDecodedKeys(t, accepted, reflect.TypeFor[config.File](), "", "")
	accepted["`[centre]`"] = centreKeys(accepted[targets], flags)

	text := page(t, "reference-settings", "en").Text
	for heading, keys := range accepted {
		want := slices.Compact(slices.Sorted(slices.Values(keys)))
		got := slices.Sorted(maps.Keys(rowsUnder(text, heading)))
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-program +reference):\n%s", heading, diff)
		}
	}
}

// A key that is also a flag has the flag's default.
func TestReferenceHasTheDefaultsOfFlags(t *testing.T) {
	flags, err := cli.Flags()
	if err != nil {
		t.Fatal(err)
	}
	text := page(t, "reference-settings", "en").Text
	for _, f := range flags {
		if f.Command != "serve" || f.Default == "" {
			continue
		}
		heading, key := placeOfFlag(strings.TrimPrefix(f.Name, "--"))
		cells := rowsUnder(text, heading)[key]
		if len(cells) < 3 {
			t.Errorf("%s has no row with a default", f.Name)
			continue
		}
		shown := strings.ReplaceAll(cells[2], `"`, "")
		if !strings.HasPrefix(shown, "`"+f.Default+"`") {
			t.Errorf("%s has the default %s, and the reference says %s", f.Name, f.Default, cells[2])
		}
	}
}

// The reference has a row for every value of workflow.WaitCause, and for no other.
func TestReferenceHasEveryCauseOfAWait(t *testing.T) {
	files, err := filepath.Glob("../../schema/workflow/*.go")
	if err != nil {
		t.Fatal(err)
	}
	causes := []string{"waits_for"} // the table's header
	for _, file := range files {
		code, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`WaitCause = "(\w+)"`).FindAllSubmatch(code, -1) {
			causes = append(causes, string(m[1]))
		}
	}
	slices.Sort(causes)
	rows := rowsUnder(page(t, "reference-runs", "en").Text, "Why a run needs attention")
	if diff := cmp.Diff(causes, slices.Sorted(maps.Keys(rows))); diff != "" {
		t.Errorf("-program +reference:\n%s", diff)
	}
}

// A reader may have only the binary.
func TestNoPageNamesASourceFile(t *testing.T) {
	sourceFile := regexp.MustCompile(`\b(doc\.go|README\.md|DESIGN\.md|(e2e|effects|handlers|relay|schema|store)/[\w/-]+\.(go|md|sql))\b`)
	for _, p := range append(manual.Pages("en"), manual.Pages("es")...) {
		for _, name := range sourceFile.FindAllString(p.Text, -1) {
			t.Errorf("%s in %s names %s", p.Topic, p.Lang, name)
		}
	}
}

func TestHelpSaysThatTheReferenceIsInEnglish(t *testing.T) {
	for _, c := range []struct {
		lang, topic string
		isTold      bool
	}{{"es", "reference-settings", true}, {"es", "settings", false}, {"en", "reference-settings", false}} {
		var out bytes.Buffer
		cli.Run(t.Context(), []string{"help", c.topic, "--lang", c.lang}, cli.Program{Stdout: &out, Stderr: &out})
		isTold := strings.HasPrefix(out.String(), manual.OnlyInEnglish)
		if isTold != c.isTold {
			t.Errorf("%s in %s has the notice: %t, want %t", c.topic, c.lang, isTold, c.isTold)
		}
	}
}

// fileFlags returns the flags that may stand in comanda.toml.
func fileFlags(t *testing.T) []config.Flag {
	t.Helper()
	var grammar struct {
		Serve struct {
			settings.FileFlags
			settings.ServeFlags
		} `cmd:""`
	}
	grammar.Serve.AddTargets(settings.StandardTargets())
	parser, _, err := cmdline.New(&grammar, nil)
	if err != nil {
		t.Fatal(err)
	}
	return cmdline.FileSettings(parser.Model.Node)
}

// placeOfFlag returns the section and the key under which the reference has a flag.
func placeOfFlag(name string) (heading, key string) {
	target, key, _ := strings.Cut(name, "-")
	if slices.Contains(settings.StandardTargets(), target) {
		return targets, key
	}
	return topLevel, name
}

// addDecodedKeys adds the toml tags of every struct within typ, which config.File has at the field path.
func addDecodedKeys(t *testing.T, keys map[string][]string, typ reflect.Type, path, heading string) {
	t.Helper()
	for slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Map}, typ.Kind()) {
		typ = typ.Elem()
	}
	if typ.Kind() != reflect.Struct {
		return
	}
	for _, field := range reflect.VisibleFields(typ) {
		if field.Anonymous || !field.IsExported() {
			continue
		}
		fieldPath := strings.TrimPrefix(path+"."+field.Name, ".")
		key, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		if key == "-" {
			continue
		}
		inner := heading
		if key != "" {
			if heading == "" {
				t.Fatalf("config.File.%s is a table without a section: add it to the reference and to headings", path)
			}
			keys[heading] = append(keys[heading], key)
			inner = "`[" + strings.Trim(heading, "`[]") + "." + key + "]`"
		}
		own, hasOwn := headings[fieldPath]
		if hasOwn {
			inner = own
		}
		addDecodedKeys(t, keys, field.Type, fieldPath, inner)
	}
}

// centreKeys returns those keys of a target that the parser takes in [centre].
func centreKeys(targetKeys []string, flags []config.Flag) []string {
	return slices.DeleteFunc(slices.Clone(targetKeys), func(key string) bool {
		_, err := config.Parse("/comanda.toml", []byte("[centre]\n"+key+` = "x"`), flags)
		if err == nil {
			return false
		}
		return strings.Contains(err.Error(), "[centre] has no key")
	})
}

// rowsUnder returns the cells of a section's rows, by each name that their first cell has as code. One section may be for
// several tables, so its heading need only contain the given one.
func rowsUnder(text, heading string) map[string][]string {
	name := regexp.MustCompile("`([\\w-]+)`")
	rows := map[string][]string{}
	isWithin := false
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "## ") {
			isWithin = strings.Contains(line, heading)
		}
		row, isRow := strings.CutPrefix(line, "| ")
		if !isWithin || !isRow {
			continue
		}
		cells := strings.Split(row, " | ")
		for _, m := range name.FindAllStringSubmatch(cells[0], -1) {
			_, hasRow := rows[m[1]]
			if !hasRow {
				rows[m[1]] = cells
			}
		}
	}
	return rows
}
