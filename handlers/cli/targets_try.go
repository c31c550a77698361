package cli

import (
	"errors"
	"fmt"
	"time"

	"comanda/handlers/settings"
	"comanda/store"
)

type targetTestCmd struct {
	targetFlag
	fileFlag
	settings.TargetSets
}

// Run tries a target, or each gateway of its family. It exits with 1 if one is wrong.
func (c *targetTestCmd) Run(s *session) error {
	targets, err := c.AllTargets(s.file, 24*time.Hour) // no claim is made, so any lease will do
	if err != nil {
		return Usage(err)
	}
	tried := 0
	var wrong []error
	for _, t := range targets {
		if t.Name != c.Name && store.Family(t.Name) != c.Name {
			continue
		}
		tried++
		if says, err := s.program.Try(s.ctx, t); err != nil {
			wrong = append(wrong, fmt.Errorf("%s: %w", t.Name, err))
		} else {
			s.printf("%s: %s\n", t.Name, s.show(says))
		}
	}
	if tried == 0 {
		return Usage(fmt.Errorf("the settings give no address to a target %q: `comanda config check` lists the targets, and --config names another file", c.Name))
	}
	if wrong == nil {
		s.printf("nothing was sent but a look-up\n")
	}
	return errors.Join(wrong...)
}
