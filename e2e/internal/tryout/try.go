// Package tryout is `comanda try`. It plays a workflow on the real engine, once without a mishap and then once for each, and reports
// how each run ends. It only chooses what the services respond and when a signal or a cancellation comes: the engine decides the rest.
package tryout

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"comanda/handlers/cli"
	"comanda/handlers/settings"
)

// Run prints the report. Its error says that the workflow has a fault, or why it can't be tried.
func Run(ctx context.Context, c cli.TryConfig, stdout, stderr io.Writer) error {
	r, err := makeReport(ctx, c, stderr)
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	if err != nil {
		return err
	}
	if err := r.print(stdout, c); err != nil {
		return err
	}
	return r.verdict()
}

// makeReport removes its files before anything is printed, since a closed pipe ends the process.
func makeReport(ctx context.Context, c cli.TryConfig, stderr io.Writer) (*report, error) {
	dir, err := os.MkdirTemp("", "comanda-try")
	if err != nil {
		return nil, fmt.Errorf("make a temporary directory: %w", err)
	}
	defer os.RemoveAll(dir)
	t, err := newTrial(c, dir)
	if err != nil {
		return nil, settings.Usage(err)
	}
	t.progress = &progress{to: stderr, lastAt: time.Now()}
	return t.playAll(ctx)
}

// playAll takes its mishaps from the good path, so a step that only a mishap reaches gets none of its own.
func (t *trial) playAll(ctx context.Context) (*report, error) {
	r := newReport(t)
	good, err := t.play(ctx, mishap{})
	if errors.Is(err, errTooManySteps) {
		return nil, fmt.Errorf("the good path alone has more than %d steps, with those of its children: try it with fewer elements", mostSteps)
	}
	if errors.Is(err, errTooManyRequests) {
		return nil, fmt.Errorf("the good path alone has more than %d requests: try it with fewer elements", mostRequests)
	}
	if err != nil {
		return nil, err
	}
	r.add(good)
	mishaps, err := t.chosen(mishapsOf(good.root))
	if err != nil {
		return nil, err
	}
	isAlone := t.config.Show != ""
	if isAlone {
		t.requests = 0
	}
	t.progress.rows = len(mishaps) + 1
	for i, m := range mishaps {
		t.progress.done = i + 1
		played, err := t.play(ctx, m)
		isOverLimit := errors.Is(err, errTooManyRequests) || errors.Is(err, errTooManySteps)
		if isOverLimit && isAlone {
			return nil, fmt.Errorf("this row alone has more than %d requests or steps: try it with fewer elements", mostRequests)
		}
		if isOverLimit {
			for _, left := range mishaps[i:] {
				r.NotPlayed = append(r.NotPlayed, left.title)
			}
			break
		}
		if err != nil {
			return nil, err
		}
		r.add(played)
	}
	r.finish()
	return r, nil
}

// chosen returns all mishaps, or only that of --show, which is a row's text or its number.
func (t *trial) chosen(all []mishap) ([]mishap, error) {
	show := t.config.Show
	if show == "" {
		return all, nil
	}
	titles := []string{allGoesWell}
	for _, m := range all {
		titles = append(titles, m.title)
	}
	row := slices.Index(titles, show)
	number, err := strconv.Atoi(show)
	if err == nil {
		row = number - 1
	}
	switch {
	case row < 0 || row >= len(titles):
		return nil, settings.Usage(fmt.Errorf("--show: there is no row %.100q: give a number up to %d, or a row's text such as %q",
			show, len(titles), titles[len(titles)-1]))
	case row == 0:
		return nil, nil
	}
	return all[row-1 : row], nil
}

// progress tells of long work. It uses the standard error, so the report stays the same at each call.
type progress struct {
	to         io.Writer
	lastAt     time.Time
	done, rows int // rows is 0 during the good path
}

const progressEvery = 5 * time.Second

func (p *progress) tell(requests int) {
	if time.Since(p.lastAt) < progressEvery {
		return
	}
	p.lastAt = time.Now()
	if p.rows == 0 {
		fmt.Fprintf(p.to, "playing the good path: %d requests so far\n", requests)
		return
	}
	fmt.Fprintf(p.to, "playing row %d of %d: %d requests so far\n", p.done+1, p.rows, requests)
}
