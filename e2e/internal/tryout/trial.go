package tryout

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/handlers/cli"
	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/schema/ident"
)

// trial is what all plays of one call share.
type trial struct {
	config    cli.TryConfig
	dir       string
	workflows []config.Workflow // the one that is tried, and then those that it starts
	effects   []settings.TargetConfig

	requests int // of all plays, see mostRequests
	progress *progress
}

// lease outlasts any timeout of an effect.
const lease = 24 * time.Hour

func newTrial(c cli.TryConfig, dir string) (*trial, error) {
	if c.File == nil {
		return nil, errors.New("there is no comanda.toml here: run this beside it, or name it with --config")
	}
	t := &trial{config: c, dir: dir}
	if !t.addWorkflow(c.Workflow) {
		var names []string
		for _, w := range c.File.Workflows {
			names = append(names, w.Name)
		}
		return nil, fmt.Errorf("the settings have no workflow %.100q%s", c.Workflow, suggestion(c.Workflow, names))
	}
	if err := t.checkResponses(); err != nil {
		return nil, err
	}
	return t, t.readEffects()
}

// suggestion ends a message about an unknown name.
func suggestion(name string, known []string) string {
	nearest := ident.Nearest(name, known)
	switch {
	case nearest != "":
		return fmt.Sprintf(": did you mean %q?", nearest)
	case len(known) > 0:
		return fmt.Sprintf(": there is %.300s", strings.Join(known, ", "))
	}
	return ""
}

// addWorkflow also adds those that it starts. It reports false for a name that is no workflow.
func (t *trial) addWorkflow(name string) bool {
	isIt := func(w config.Workflow) bool { return w.Name == name }
	if slices.ContainsFunc(t.workflows, isIt) {
		return true
	}
	i := slices.IndexFunc(t.config.File.Workflows, isIt)
	if i < 0 {
		return false
	}
	w := t.config.File.Workflows[i]
	t.workflows = append(t.workflows, w)
	for _, s := range w.Steps {
		t.addWorkflow(s.Workflow)
	}
	t.addWorkflow(w.OnEnd)
	return true
}

// workflow returns the zero value for a name that is none.
func (t *trial) workflow(name string) config.Workflow {
	for _, w := range t.workflows {
		if w.Name == name {
			return w
		}
	}
	return config.Workflow{}
}

// readEffects reads the settings of the effects that the workflows use. It reads none of their secrets.
func (t *trial) readEffects() error {
	used := map[string]bool{}
	for _, w := range t.workflows {
		used[w.OnEnd] = true
		for _, s := range w.Steps {
			used[s.Effect], used[s.Undo] = true, true
		}
	}
	token, secret := filepath.Join(t.dir, "token"), filepath.Join(t.dir, "secret")
	err := errors.Join(
		os.WriteFile(token, []byte("comanda-try:no-real-token"), 0o600),
		os.WriteFile(secret, []byte("whsec_"+strings.Repeat("A", 44)), 0o600))
	if err != nil {
		return err
	}
	file := config.File{Path: t.config.File.Path}
	for _, table := range t.config.File.Targets {
		if table.Effect && used[table.Name] {
			file.Targets = append(file.Targets, withoutSecrets(table, token, secret))
		}
	}
	t.effects, err = settings.TargetSets{}.AllTargets(&file, lease)
	return err
}

// withoutSecrets replaces each credential of an effect by a file that stands in for it.
func withoutSecrets(table config.Target, token, secret string) config.Target {
	c := &table.Config
	table.Flags = maps.Clone(table.Flags)
	if c.URLEnv != "" { // the variable may be a secret, and differs between machines
		table.Flags["url"] = config.Setting{Value: standInURL(table)}
		c.URLEnv = ""
	}
	_, hasTokenFile := table.Flags["token-file"]
	needsToken := c.Auth != "" || c.TokenURL != ""
	if hasTokenFile || needsToken || c.TokenEnv != "" {
		table.Flags["token-file"] = config.Setting{Value: token}
	}
	c.TokenEnv, c.ClientFile = "", ""
	if c.SecretFile != "" {
		c.SecretFile = secret
	}
	return table
}

// standInURL has the host of a lookup-url that names one, since a token goes to one host only.
func standInURL(table config.Target) string {
	const unknown = "https://url-env.invalid"
	lookup, hasLookup := table.Flags["lookup-url"]
	if !hasLookup {
		return unknown
	}
	return cmp.Or(origin.FindString(lookup.Text()), unknown)
}

var origin = regexp.MustCompile(`^https?://[^/?]+`)
