package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
)

// checkFunctions is `targets check` without a payload. It calls no function.
func (c *targetCheckCmd) checkFunctions(s *session) error {
	targets, err := targetsAlone(s.file, func(t config.Target) bool { return t.FromApp != nil && (c.Effect == "" || c.Effect == t.Name) })
	switch {
	case err != nil:
		return settings.Usage(err)
	case len(targets) == 0:
		return settings.Usage(errors.New("give an effect and --payload: only the effects of the table [app] are checked without them"))
	case s.program.CheckFunctions == nil:
		return errors.New("this build of comanda can't do that: use a complete one")
	}
	checks := s.program.CheckFunctions(s.ctx, targets)
	var faulty []string
	for _, check := range checks {
		if check.Fault != "" {
			faulty = append(faulty, check.Effect)
		}
		if !c.JSON {
			s.printf("%s: %s\n", check.Effect, s.show(cmp.Or(check.Fault, "the application has this function")))
		}
	}
	if c.JSON {
		if err := s.json(checks); err != nil {
			return err
		}
	}
	if len(faulty) > 0 {
		return fmt.Errorf("the tickets of these effects would wait: %s", strings.Join(faulty, ", "))
	}
	return nil
}
