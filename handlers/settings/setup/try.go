package setup

import (
	"context"
	"errors"
	"slices"
	"time"
)

// tryWithin ends a test early enough for its request to be answered.
const tryWithin = 20 * time.Second

// NotAnswered is the code of a change that was refused because its test failed.
const NotAnswered = "not_answered"

// tryDraft tests a new address or key with the text that is not written yet. It reports whether there was a test.
func (e *Editor) tryDraft(ctx context.Context, d *draft) (tested bool, err error) {
	reaches := func(a assignment) bool {
		return routing.MatchString(a.key) || a.key == "token-file" || a.key == "client-file"
	}
	if d.untested || !slices.ContainsFunc(d.assignments, reaches) {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, tryWithin)
	defer cancel()
	switch text := []byte(d.after); {
	case d.table.kind == Alert:
		err = e.opt.Next.Alert(ctx, text, d.alert)
	case d.table.kind != Source:
		_, err = e.opt.Next.Try(ctx, text, d.result().name)
	case e.opt.TrySource != nil:
		err = e.opt.TrySource(ctx, text, d.result().name)
	default:
		err = ErrNoTest
	}
	if errors.Is(err, ErrNoTest) || errors.Is(err, ErrNoAddress) {
		return false, nil
	}
	return err == nil, refusal(NotAnswered, err)
}

// result is the draft's table as the new text has it, where it may have another name.
func (d *draft) result() table {
	after, _ := decode(d.after) // edit has read it back
	for _, t := range after.tables(d.table.kind) {
		if slices.Equal(t.path, d.table.path) {
			return t
		}
	}
	return d.table
}

// outlook is Result.Outlook.
func (d *draft) outlook() string {
	switch t := d.result(); {
	case d.removes:
		return ""
	case t.kind != Source:
		return t.kind
	case t.values["trial"] == "true":
		return "trial"
	}
	return "live"
}

// Try tests a target as the file has it now, so before a restart too. The error is a *Refusal.
func (e *Editor) Try(ctx context.Context, target string) (says string, err error) {
	ctx, cancel := context.WithTimeout(ctx, tryWithin)
	defer cancel()
	file, _, err := e.read()
	if err == nil {
		says, err = e.opt.Next.Try(ctx, []byte(file.text), target)
	}
	return says, refusal("test_failed", err)
}

// Alert sends a message to the address that the file has now. The error is a *Refusal.
func (e *Editor) Alert(ctx context.Context, message string) error {
	ctx, cancel := context.WithTimeout(ctx, tryWithin)
	defer cancel()
	file, _, err := e.read()
	if err == nil {
		err = e.opt.Next.Alert(ctx, []byte(file.text), message)
	}
	return refusal("test_failed", err)
}
