package e2e

import (
	"go/scanner"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/handlers/cli"
	"comanda/handlers/settings"
	"comanda/store/lab/testrun"
)

// sentences calls read with each text that the program may show: the strings of its code, its words, pages and presets.
func sentences(t *testing.T, read func(path, text string)) {
	for _, path := range treeFiles(t, "") {
		if regexp.MustCompile(`^\.\./(e2e|\.ci)/|/testdata/|_test\.go$|test(run)?/|/pglab/`).MatchString(path) {
			continue
		}
		switch filepath.Ext(path) {
		case ".json", ".html", ".toml":
			for line := range strings.Lines(e2etest.ReadText(t, path)) {
				read(path, line)
			}
		case ".go":
			var s scanner.Scanner
			code := []byte(e2etest.ReadText(t, path))
			s.Init(token.NewFileSet().AddFile(path, -1, len(code)), code, nil, 0)
			for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
				if text, err := strconv.Unquote(text); kind == token.STRING && err == nil {
					read(path, text)
				}
			}
		}
	}
}

// tableKeys are the keys of comanda.toml that are no flags.
func tableKeys(t *testing.T) map[string]bool {
	keys, tag := map[string]bool{"managed": true, "effects": true}, regexp.MustCompile(`toml:"([a-z-]+)`) // those two have no field
	sentences(t, func(_, text string) {
		if m := tag.FindStringSubmatch(text); m != nil {
			keys[m[1]] = true
		}
	})
	return keys
}

// othersFlags are those of curl, createdb, pg_dump, blkid and mount, and one that a message says does not exist.
const othersFlags = `--cacert --connect-to --encoding --template --exclude-schema --probe --output --types --options --target --port`

// Every flag, key, variable and command in a sentence of the program exists, and a flag behind a command is that command's.
func TestAdviceNamesRealSettings(t *testing.T) {
	testrun.Slow(t, "reads the whole tree")
	commands := must(cli.Commands())(t)
	known := map[string]bool{}
	for _, f := range must(cli.Flags())(t) {
		known[f.Name], known[f.Twin], known[f.Command+" "+f.Name] = true, true, true
	}
	for name := range strings.FieldsSeq(`--help --help-all --version COMANDA_SYSEXITS COMANDA_LANG COMANDA_STOP_AT_EOF ` + othersFlags) {
		known[name] = true
	}
	known["COMANDA_APP_SECRET"] = true // the kits read it
	named := regexp.MustCompile(`(?:^|[^\w-])(--[a-z][a-z0-9-]*[a-z0-9]|COMANDA_[A-Z0-9_]*[A-Z0-9])\b`)
	typed := regexp.MustCompile("(?:`|<code>)comanda ([a-z][a-z-]*)( [a-z][a-z-]*)?([^`<|]*)")
	keys, written := tableKeys(t), regexp.MustCompile(`\b(?:write|give|give it|add|set|needs?|has|with) ([a-z][a-z-]*) = `)
	sentences(t, func(path, text string) {
		for _, m := range written.FindAllStringSubmatch(text, -1) {
			if !keys[m[1]] && !known["--inventory-"+m[1]] && !known["--"+m[1]] && !strings.Contains(text, "SELECT") && !strings.Contains(text, ".with]") {
				t.Errorf("%s advises %s, which no table has: %.200s", path, m[1], text)
			}
		}
		for _, m := range named.FindAllStringSubmatch(text, -1) {
			if !known[m[1]] {
				t.Errorf("%s names %s, which does not exist: %.200s", path, m[1], text)
			}
		}
		for _, m := range typed.FindAllStringSubmatch(text, -1) {
			command := m[1] + m[2]
			if !slices.Contains(commands, command) {
				command = m[1]
			}
			if !slices.ContainsFunc(commands, func(c string) bool { return c == command || (m[2] == "" && strings.HasPrefix(c, command+" ")) }) {
				t.Errorf("%s names the command %q, which does not exist", path, m[1]+m[2])
			}
			for _, flag := range named.FindAllStringSubmatch(m[3], -1) {
				if !known[command+" "+flag[1]] && !strings.HasPrefix(flag[1], "--help") {
					t.Errorf("%s gives %s to comanda %s, which lacks it", path, flag[1], command)
				}
			}
		}
		// An effect of the settings and one of several gateways have no flags.
		if regexp.MustCompile(`(^|\W)--(%|\{\{)|\w --$`).MatchString(text) && !slices.Contains(composesFlags, strings.TrimPrefix(path, "../")) {
			t.Errorf("%s puts a flag's name together: ask settings.TargetConfig.Setting for it: %.200s", path, text)
		}
	})
	for _, name := range settings.StandardTargets() {
		for _, key := range []string{"url", "lookup-url", "insecure-http", "accept", "success-words"} {
			if flag := (settings.TargetConfig{Name: name}).Setting(key); !known[flag] {
				t.Errorf("%s does not exist", flag)
			}
		}
	}
}

// composesFlags are the files that put a flag's name together, for targets that are known to have flags.
var composesFlags = []string{"handlers/settings/record.go", "handlers/settings/targets_file.go", "handlers/cli/completion.go", "relay/upkeep/watchdog.go",
	"schema/translate/errors.es.json"}
