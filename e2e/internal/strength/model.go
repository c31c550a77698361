package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"comanda/e2e/internal/bugs"
)

const modelPackage = "./schema/book/internal/model"

var brokenRule = regexp.MustCompile(`broken \d+ times: .*`)

// measureModel tries the bugs of the book against the pure model. That must find each of them.
func measureModel(ctx context.Context, dir string, open []bugs.Bug) error {
	program := filepath.Join(dir, "model.test")
	list, err := bugs.Overlay(dir, ".")
	if err != nil {
		return err
	}
	if _, err := goTool(ctx, "test", "-c", "-vet=off", "-overlay", list, "-o", program, modelPackage); err != nil {
		return err
	}
	broken, err := playModel(ctx, program, bugs.None)
	if err != nil {
		return err
	}
	if len(broken) > 0 {
		return fmt.Errorf("the model is not green without a bug: %s", broken[0])
	}
	var missed error
	for _, b := range open {
		if !b.Model {
			continue
		}
		broken, err := playModel(ctx, program, b.Name)
		if err != nil {
			return err
		}
		if len(broken) == 0 {
			missed = errors.Join(missed, fmt.Errorf("the model has missed: %s", b.Name))
			continue
		}
		fmt.Printf("%s\n\t%s\n", b.Name, strings.Join(broken, "\n\t"))
	}
	return missed
}

// playModel returns the rules that the book breaks with a bug.
func playModel(ctx context.Context, program, bug string) ([]string, error) {
	cmd := exec.CommandContext(ctx, program, "-first", fmt.Sprint(*first))
	cmd.Env = append(os.Environ(), bugs.Var+"="+bug)
	out, err := cmd.CombinedOutput()
	broken := brokenRule.FindAllString(string(out), -1)
	if len(broken) > 0 {
		return broken, nil
	}
	if err != nil {
		return nil, fmt.Errorf("the model has no verdict on %q: %w\n%s", bug, err, out)
	}
	return nil, nil
}
