package runview

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// A run's JSON has each result up to three times, and can be larger than the memory. So it is encoded with a placeholder for each unread
// result, and those are replaced while it is written. A placeholder is a JSON string: a random marker, which no user's text can
// foresee, and the index of a row of the story.

// withPlaceholders returns the rows of a story with their placeholders.
func (r *Run) withPlaceholders(story runs.RunStory) []runs.RunStep {
	r.story = story
	r.marker = `"` + rand.Text()
	rows := slices.Clone(story.Steps)
	for i := range rows {
		if rows[i].Unread {
			rows[i].Result = r.marker + strconv.Itoa(i) + `"`
		}
	}
	return rows
}

// DropResults leaves all results out. The run still says which ones are missing.
func (r *Run) DropResults() {
	clear(r.Results)
	if !r.HasOwnOutput() {
		r.Output = nil
	}
	for _, step := range r.Steps {
		for i := range step.Tickets {
			step.Tickets[i].Result = nil
		}
		for i := range step.Undos {
			step.Undos[i].Result = nil
		}
	}
}

// resultsInPage makes a page of at most 1 MiB.
const resultsInPage = 16

var errResultIsGone = errors.New("it was pruned or erased meanwhile")

// BufferFor is the size of a buffer that takes the beginning of what Expand makes of text, or all of it.
func (r *Run) BufferFor(text []byte) int {
	if !slices.ContainsFunc(r.story.Steps, func(s runs.RunStep) bool { return s.Unread }) {
		return len(text)
	}
	return 64 << 10
}

// Expand writes some JSON of the run, with the results in place of their placeholders. It reads them in pages, and holds no
// transaction while it waits for w. format gives the text of one result, and gets the JSON before it. It may be nil.
func (r *Run) Expand(ctx context.Context, db *store.DB, w io.Writer, text []byte, format func(result json.RawMessage, before []byte) ([]byte, error)) error {
	var page map[workflow.Ref]string
	for {
		before, rest, found := bytes.Cut(text, []byte(r.marker))
		if _, err := w.Write(before); err != nil {
			return err
		}
		if !found {
			return nil
		}
		digits, after, _ := bytes.Cut(rest, []byte(`"`))
		text = after
		row, err := strconv.Atoi(string(digits))
		if err != nil {
			return err
		}
		ref := r.story.Steps[row].Ref
		if page[ref] == "" {
			page, err = r.readPage(ctx, db, ref)
			if err != nil {
				return fmt.Errorf("read a result of step %s: %w", ref.Step, err)
			}
		}
		result := []byte(page[ref])
		if format != nil {
			result, err = format(result, before)
			if err != nil {
				return err
			}
		}
		if _, err := w.Write(result); err != nil {
			return err
		}
	}
}

func (r *Run) readPage(ctx context.Context, db *store.DB, from workflow.Ref) (page map[workflow.Ref]string, err error) {
	err = db.View(ctx, func(tx *outbox.Tx) (err error) {
		page, err = runs.In(tx).StepResults(r.story, from, resultsInPage)
		return err
	})
	if err != nil {
		return nil, err
	}
	if page[from] == "" {
		return nil, errResultIsGone
	}
	return page, nil
}
