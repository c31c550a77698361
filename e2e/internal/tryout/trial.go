package tryout

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"comanda/e2e/internal/nosecrets"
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
	standIns, err := nosecrets.WriteIn(t.dir)
	if err != nil {
		return err
	}
	file := config.File{Path: t.config.File.Path}
	for _, table := range t.config.File.Targets {
		if table.Effect && used[table.Name] {
			table.Flags = maps.Clone(table.Flags)
			standIns.Replace(&table.Config, table.Flags, "")
			file.Targets = append(file.Targets, table)
		}
	}
	t.effects, err = settings.TargetSets{}.AllTargets(&file, lease)
	return err
}
