package setup

import (
	"context"
	"slices"
	"strings"

	"comanda/handlers/settings/tomldoc"
)

// addressKeys are the settings that say where the server listens.
var addressKeys = []string{"addr", "setup-addr"}

// AddressFixedBy names the flag, the variable or the file that keeps OpenAt from changing the address, or "".
func (e *Editor) AddressFixedBy() string {
	for _, key := range addressKeys {
		if by := e.opt.Overrides[key].By; by != "" {
			return by
		}
	}
	if file, _, _ := e.read(); file.State != Managed {
		return file.Path
	}
	return ""
}

// OpenAt has the server listen on an address as a new installation does. The error is a *Refusal.
func (e *Editor) OpenAt(ctx context.Context, address string) (Result, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if by := e.AddressFixedBy(); by != "" {
		return Result{}, &Refusal{Code: "overridden", Says: []string{by}}
	}
	file, _, err := e.read()
	if err != nil {
		return Result{}, err
	}
	text, a := file.text, assignment{"setup-addr", address}
	for _, s := range slices.Backward(tomldoc.Spans(text)) {
		if !s.Header && !s.Inline && slices.Contains(addressKeys, tomldoc.Name(s.Path...)) {
			text = cut(text, s)
		}
	}
	first, rest, _ := strings.Cut(text, "\n") // managed = true
	return e.commit(ctx, &draft{before: file.text, after: first + "\n" + a.line() + newline(text) + rest, assignments: []assignment{a}})
}
