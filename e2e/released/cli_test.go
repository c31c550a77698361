//go:build integration

package released

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
)

var (
	commandLine = regexp.MustCompile(`(?m)^  ([a-z]+(?: [a-z][a-z-]*)?)\b`)
	flagLine    = regexp.MustCompile(`^  (?:-h, )?(--[a-z-]+)(=\S.*?)?(?:  .*)?$`)
	twinLine    = regexp.MustCompile(`^ +(COMANDA_[A-Z_]+)?(?:; )?(?:default (.*))?$`)
)

// commandsIn are the commands that a program lists.
func commandsIn(t *testing.T, exe string) (commands []string) {
	t.Helper()
	help, _, _ := e2etest.Run(t, nil, exe, "--help-all")
	_, list, _ := strings.Cut(help, "\nCommands:\n")
	list, _, _ = strings.Cut(list, "\n\n")
	for _, m := range commandLine.FindAllStringSubmatch(list, -1) {
		commands = append(commands, m[1])
	}
	return commands
}

// helpFace asks each command for its help.
func helpFace(t *testing.T, exe string) (face []string) {
	t.Helper()
	commands := commandsIn(t, exe)
	helps := make([]string, len(commands))
	var asking sync.WaitGroup
	for i, command := range commands {
		asking.Go(func() { helps[i], _, _ = e2etest.Run(t, nil, exe, append(strings.Fields(command), "--help-all")...) })
	}
	asking.Wait()
	for i, command := range commands {
		usage, _, _ := strings.Cut(helps[i], "\n")
		if !strings.HasPrefix(usage, "Usage: comanda "+command) && !strings.HasPrefix(usage, "Usage: comanda [") {
			continue // the help of something else
		}
		face = append(face, "commands\t"+command, "commands\t"+command+"\t"+usage)
		face = append(face, flagFace("commands\t"+command+"\t", helps[i])...)
	}
	return face
}

// flagFace reads the flags in a command's help, each with its environment name and default.
func flagFace(before, help string) (face []string) {
	name := ""
	for line := range strings.Lines(help) {
		line = strings.TrimSuffix(line, "\n")
		if m := flagLine.FindStringSubmatch(line); m != nil {
			name = before + m[1] + m[2]
			face = append(face, name)
			continue
		}
		m := twinLine.FindStringSubmatch(line)
		if m == nil || name == "" {
			continue
		}
		if m[1] != "" {
			face = append(face, name+"\t"+m[1])
		}
		if m[2] != "" {
			face = append(face, name+"\tdefault "+m[2])
		}
	}
	return face
}

// exitCodes are command lines that end differently; FILE is a shop's file and ADDR its server.
var exitCodes = []string{
	"version", "nonsense", "version --nonsense", "serve --batch 0", "relay --lease 1ms", "serve --log-format xml",
	"doctor --db FILE", "doctor --db missing.db", "health --addr ADDR", "health --addr UNUSED",
	"tickets list --db FILE", "tickets list --db missing.db", "tickets list --db FILE --status odd", "tickets show 1 --db FILE",
	"tickets show 99 --db FILE", "tickets retry 1 --db FILE", "tickets discard 99 --db FILE", "order show ORD-1 --db FILE",
	"order show ORD-9 --db FILE", "events show EVT-9 --db FILE", "receipt ORD-1 --db FILE", "receipt ORD-9 --db FILE",
	"credit get CUS-8 --db FILE", "credit get CUS-9 --db FILE", "credit set CUS-8 much MXN --db FILE", "credit set CUS-8 1.00 MXN --db FILE",
	"targets pause refund --db FILE", "targets resume refund --db FILE", "targets pause odd --db FILE", "targets local refund --db FILE",
	"token revoke nobody --db FILE", "sql SELECT --db FILE", "graph --format svg", "graph --format mermaid", "graph --format json",
	"graph --format odd", "graph --lang es", "completion bash", "completion zsh", "completion fish", "completion odd", "man", "prove odd",
}

// exitFace runs command lines and notes their exit codes.
func exitFace(t *testing.T, p *prove.Proof, server *harness.Child, lines []string) (face []string) {
	t.Helper()
	fill := strings.NewReplacer("FILE", p.File, "ADDR", strings.TrimPrefix(server.URL, "http://"), "UNUSED", e2etest.FreeAddr(t))
	for _, words := range lines {
		_, _, code := e2etest.Run(t, nil, p.Exe, strings.Fields(fill.Replace(words))...)
		face = append(face, fmt.Sprintf("exit codes\t%s: %d", words, code))
	}
	return face
}

var jsonCommands = []string{
	"version", "doctor --db FILE", "credit get CUS-8 MXN --db FILE", "credit list --db FILE", "order show ORD-1 --db FILE",
	"receipt ORD-1 --db FILE", "events show EVT-ORD-1 --db FILE", "tickets list --db FILE", "tickets show 1 --db FILE",
	"targets list --db FILE", "token add till --role view --db FILE", "token list --db FILE",
}

// jsonFace are the fields that commands print with --json.
func jsonFace(t *testing.T, p *prove.Proof, lines []string) (face []string) {
	t.Helper()
	// It is about noon in this zone, so today's report has the orders of a moment ago.
	zone := fmt.Sprintf("COMANDA_ZONE=Etc/GMT%+d", time.Now().UTC().Hour()-12)
	for _, words := range lines {
		e2etest.Await(t, p.File, prove.SQLWaiting, "0") // a ticket has other fields until it is done
		out, errs, _ := e2etest.Run(t, []string{zone}, p.Exe, append(strings.Fields(strings.ReplaceAll(words, "FILE", p.File)), "--json")...)
		var v any
		if err := json.Unmarshal([]byte(out), &v); err != nil {
			t.Errorf("comanda %s --json: %v\n%s%s", words, err, out, errs)
		}
		face = append(face, fieldFace("fields with --json\t"+strings.TrimSuffix(words, " --db FILE"), v)...)
	}
	return face
}

// fieldFace are the names of all fields in a JSON document.
func fieldFace(before string, v any) (face []string) {
	switch v := v.(type) {
	case map[string]any:
		for name, value := range v {
			face = append(face, before+"\t"+name)
			face = append(face, fieldFace(before+"\t"+name, value)...)
		}
	case []any:
		for _, item := range v {
			face = append(face, fieldFace(before, item)...)
		}
	}
	return face
}
