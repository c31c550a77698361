package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/handlers/acts/contract"
	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/schema/workflow"
	"comanda/store/outbox"
)

type targetCheckCmd struct {
	Effect          string        `arg:"" optional:"" help:"An effect of the settings, such as card.charge. The default is all effects of the table [app]."`
	Payload         string        `env:"-" placeholder:"FILE" help:"A ticket's payload in JSON, which the service accepts several times. Without it, only the application's functions are listed."`
	RejectedPayload string        `env:"-" placeholder:"FILE" help:"A payload that the service rejects, such as a declined card."`
	Aggregate       string        `env:"-" default:"comanda-check" placeholder:"ID" help:"The aggregate id of the requests."`
	Time            time.Duration `env:"-" default:"2m" placeholder:"DURATION" help:"The time limit of the whole check, 1s to 1h."`
	Yes             bool          `env:"-" help:"Send the requests without asking first."`
	fileFlag
	jsonFlag
}

// Run exits with 0 only if the responses show all that the effect's settings rely on.
func (c *targetCheckCmd) Run(s *session) error {
	if c.Time < time.Second || c.Time > time.Hour {
		return settings.Usage(fmt.Errorf("--time %s is not between 1s and 1h", c.Time))
	}
	if c.Payload == "" {
		return c.checkFunctions(s)
	}
	effect, err := httpEffect(s.file, c.Effect)
	if err != nil {
		return settings.Usage(err)
	}
	if effect.Table().IsRead() {
		return c.printNothingToCheck(s)
	}
	options, err := c.options(effect, s.workflows())
	if err != nil {
		return settings.Usage(err)
	}
	if s.program.Connect == nil {
		return errors.New("this build of comanda can't do that: use a complete one")
	}
	client, err := s.program.Connect(effect)
	if err != nil {
		return err
	}
	if !c.Yes {
		warning := fmt.Sprintf("the check has real effects at %s: up to %d, and more if the service ignores idempotency keys", effect.Host(), options.Keys())
		if err := s.askToSend(warning); err != nil {
			return err
		}
	}

	ctx, cancel := context.WithTimeout(s.ctx, c.Time)
	defer cancel()
	report := contract.Check(ctx, client, options)
	if s.ctx.Err() != nil {
		return fmt.Errorf("the check was interrupted, and has no verdict. These keys were used: %s", strings.Join(report.Keys, ", "))
	}
	if err := c.print(s, report); err != nil {
		return err
	}
	switch report.Supported {
	case contract.Yes:
		return nil
	case contract.No:
		return fmt.Errorf("the service does not do what the settings of %s rely on", c.Effect)
	}
	return fmt.Errorf("the responses do not show all that the settings of %s rely on", c.Effect)
}

// targetsAlone reads the settings of some targets, so the secrets of the others need not be there.
func targetsAlone(file *config.File, isMeant func(config.Target) bool) ([]settings.TargetConfig, error) {
	var alone config.File
	if file != nil {
		alone = *file
	}
	alone.Targets = slices.DeleteFunc(slices.Clone(alone.Targets), func(t config.Target) bool { return !isMeant(t) })
	return settings.TargetSets{}.AllTargets(&alone, 24*time.Hour) // no claim is made, so any lease will do
}

func httpEffect(file *config.File, name string) (settings.TargetConfig, error) {
	if !outbox.IsOwnEffect(name) {
		return settings.TargetConfig{}, fmt.Errorf("%q is not an effect of your own, and a check must move none of a shop's money or stock: `comanda targets test` sends only a lookup", name)
	}
	found, err := targetsAlone(file, func(t config.Target) bool { return t.Name == name })
	if err != nil {
		return settings.TargetConfig{}, err
	}
	if len(found) == 0 {
		return settings.TargetConfig{}, fmt.Errorf("the settings have no effect %q with a url, and --config names another file. A Go function or a workflow can't be checked: `comanda help testing` shows how to test those", name)
	}
	return found[0], nil
}

// workflows lists those of the settings. A workflow in Go can't have their effects as steps.
func (s *session) workflows() (all []workflow.Definition) {
	if s.file == nil {
		return nil
	}
	for _, w := range s.file.Workflows {
		all = append(all, w.Definition)
	}
	return all
}

func (c *targetCheckCmd) options(effect settings.TargetConfig, workflows []workflow.Definition) (o contract.Options, err error) {
	policy := effect.Policy()
	o = contract.Options{
		Effect:           effect.Name,
		Aggregate:        c.Aggregate,
		Step:             contract.LongestStep(effect.Name, workflows),
		HasUUIDKeys:      effect.UUIDKey,
		IsAtLeastOnce:    policy.Delivery == outbox.AtLeastOnce,
		Deduplicates:     policy.Delivery != outbox.AtLeastOnce && effect.KeyTTL > 0,
		StoresRejections: policy.RemembersRefusals,
		HasLookup:        effect.LookupURL != "",
		LookupGrace:      effect.LookupGrace,
	}
	o.Payload, err = readPayloadFile(c.Payload, effect)
	if err != nil {
		return o, fmt.Errorf("--payload: %w", err)
	}
	if c.RejectedPayload == "" {
		return o, nil
	}
	o.Rejected, err = readPayloadFile(c.RejectedPayload, effect)
	if err != nil {
		return o, fmt.Errorf("--rejected-payload: %w", err)
	}
	return o, nil
}

func readPayloadFile(path string, effect settings.TargetConfig) (string, error) {
	payload, err := readJSONFile(path, workflow.MaxPayload)
	if err != nil {
		return "", err
	}
	if payload[0] != '{' && !effect.Table().Verbatim {
		return "", fmt.Errorf("%s is not a JSON object; other values need verbatim = true in the effect's table", path)
	}
	return payload, nil
}

// askToSend returns an error unless a person at a terminal agrees.
func (s *session) askToSend(warning string) error {
	if !s.canAsk() {
		return settings.Usage(fmt.Errorf("nothing was sent, since %s. Add --yes to go on", warning))
	}
	if !s.agrees("Use a sandbox if you can, since " + warning + ".\nSend the requests?") {
		return errors.New("nothing was sent")
	}
	return nil
}

func (c *targetCheckCmd) printNothingToCheck(s *session) error {
	says := fmt.Sprintf("Nothing was sent: %s is a GET, which is safe to repeat and needs no idempotency key.", c.Effect)
	if c.JSON {
		return s.json(contract.Report{
			Effect: c.Effect, Supported: contract.Yes, Settings: []string{says}, Probes: []contract.Probe{}, Keys: []string{},
		})
	}
	s.printf("%s\n", says)
	return nil
}

func (c *targetCheckCmd) print(s *session, r contract.Report) error {
	if c.JSON {
		return s.json(r)
	}
	s.printf("What the service did\n")
	for _, p := range r.Probes {
		s.printf("  %-11s%s.\n%s", p.Answer, p.Question, wrap(s.show(p.Saw), strings.Repeat(" ", 13), screenWidth))
	}
	s.printf("\nWhich settings that supports\n")
	for _, sentence := range r.Settings {
		s.printf("%s", wrap(sentence, "  ", screenWidth))
	}
	if r.Line != "" {
		s.printf("\nThe line for [effect.%s]\n  %s\n", r.Effect, r.Line)
	}
	if len(r.Keys) > 0 {
		s.printf("\nWhat is left to you\n%s    %s\n", wrap(r.Unseen, "  ", screenWidth), strings.Join(r.Keys, "\n    "))
	}
	if r.Supported != contract.Yes {
		return nil
	}
	s.printf("\nThe responses fit the settings of %s.\n", r.Effect)
	if slices.ContainsFunc(r.Probes, func(p contract.Probe) bool { return p.Answer == contract.No }) {
		s.printf("The service has failed a probe, but those settings do not rely on it.\n")
	}
	return nil
}
