package setup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"

	"comanda/schema/translate"
)

// NextStart reads a text of the file as the server's next start would.
type NextStart interface {
	// Parse finds the faults that show without opening the files that the text names.
	Parse(text []byte) error
	// Check finds all faults. It makes no connection.
	Check(ctx context.Context, text []byte) (warnings []string, err error)
	// Try sends a target one read-only request, and says what its answer shows.
	Try(ctx context.Context, text []byte, target string) (string, error)
	// Alert sends one message to the address for alerts.
	Alert(ctx context.Context, text []byte, message string) error
}

// Override is a setting that a flag or a variable gives. A start refuses a file that contradicts it.
type Override struct {
	By    string // "--refund-url" or "COMANDA_REFUND_URL"
	Value string // without its secret
}

// Options configure an Editor. Path, Next and CheckAddress are required.
type Options struct {
	Path         string              // absolute; the file need not exist
	Started      []byte              // its text at the server's start
	Targets      []string            // the built-in ones
	Overrides    map[string]Override // by the flag's name
	Creates      bool                // a missing file is made, as a managed one
	Next         NextStart
	CheckAddress func(setting, address, insecureFlag string, plainHTTP bool) error
	// TrySource reads the list of a source as a text has it, or returns ErrNoTest. It may be nil.
	TrySource func(ctx context.Context, text []byte, source string) error
}

// Editor reads and changes one file of settings.
type Editor struct {
	opt     Options
	started func() document
	mu      sync.Mutex
	last    struct{ change, version string } // hashes of the last saved form and of its result
}

// New builds an editor. It opens nothing.
func New(opt Options) *Editor {
	return &Editor{opt: opt, started: sync.OnceValue(func() document {
		d, _ := decode(string(opt.Started)) // the server runs with it
		return d
	})}
}

func (e *Editor) kinds() []string {
	return slices.Concat([]string{Source, Alert}, e.opt.Targets, []string{Effect})
}

// Refusal says why nothing was changed.
type Refusal struct {
	Code string   // for translations
	Key  string   // of the faulty field, or ""
	Says []string // details, in English
	Why  error    // the same for translate.Lines, or nil
}

func (r *Refusal) Error() string { return r.Code + ": " + strings.Join(r.Says, "; ") }

// Refusals without details.
var (
	ErrChanged   = &Refusal{Code: "changed"}    // the file is not the one that the form showed
	ErrByHand    = &Refusal{Code: "by_hand"}    // the table is written in a way that only a person can change safely
	ErrNoAddress = &Refusal{Code: "no_address"} // there is nothing to test
	ErrNoTest    = &Refusal{Code: "no_test"}    // every request would have an effect
)

// refusal gives an error a code, unless it is nil or has one.
func refusal(code string, err error) error {
	if err == nil || errors.As(err, new(*Refusal)) {
		return err
	}
	return &Refusal{Code: code, Says: sentences(err), Why: err}
}

func sentences(err error) []string { return translate.Lines(err, "en") }

// Change is a form that was sent.
type Change struct {
	Ref
	Version string     // File.Version as the form showed it
	Inputs  url.Values // by Field.Key; "client" comes with "client-id"
	Remove  bool
	// A new address or key is tested before it is saved, unless Untested is set. Alert is the message that tests the alerts.
	Untested bool
	Alert    string
}

// Result is the outcome of a change. It is zero if the file had those values already.
type Result struct {
	Saved   bool
	Summary string // the changed keys and the new host, for a log; "" if the same form was saved before
	Tested  bool   // the new address or key has passed its test
	Outlook string // what now happens by itself: a kind of table, "limit", or for a source "trial" or "live"
	Paste   *Paste // set if the file may not be written

	editor *Editor
	saved  *draft // nil if nothing was written
}

// Undo puts the file back as it was, unless it has changed again.
func (r Result) Undo(ctx context.Context) error {
	if r.saved == nil {
		return nil
	}
	return r.editor.undo(ctx, r.saved)
}

// Apply checks a change, and writes it if the file allows that. The error is a *Refusal or outbox.ErrNotFound.
func (e *Editor) Apply(ctx context.Context, c Change) (Result, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	sent := hash(fmt.Sprint(c))
	if file, _, err := e.read(); err == nil && e.last.change == sent && e.last.version == file.Version {
		return Result{Saved: true}, nil
	}
	f, err := e.Form(c.Ref)
	if err != nil {
		return Result{}, err
	}
	if f.Version != c.Version {
		return Result{}, ErrChanged
	}
	d, err := e.draft(f, c)
	if err != nil || d.after == d.before {
		return Result{}, err
	}
	if f.State != Managed {
		return Result{Paste: d.paste()}, e.checkPaste(ctx, d)
	}
	result, err := e.commit(ctx, d)
	if err == nil {
		e.last.change, e.last.version = sent, version(d.after, Managed)
	}
	return result, err
}

func (e *Editor) commit(ctx context.Context, d *draft) (Result, error) {
	tested, err := e.save(ctx, d)
	if err != nil {
		return Result{}, refusal("unwritten", err)
	}
	return Result{Saved: true, Summary: d.summary(), Tested: tested, Outlook: d.outlook(), editor: e, saved: d}, nil
}

// checkPaste checks as much as it can: the files of new secrets are yet to be made.
func (e *Editor) checkPaste(ctx context.Context, d *draft) error {
	if len(d.files) > 0 {
		return refusal("no_start", e.opt.Next.Parse([]byte(d.after)))
	}
	_, err := e.opt.Next.Check(ctx, []byte(d.after))
	return refusal("no_start", err)
}

func (d *draft) summary() string {
	var all []string
	for _, part := range d.parts {
		all = append(all, part.table.header()+" "+part.summary())
	}
	if all != nil {
		return strings.Join(all, "; ")
	}
	if d.removes {
		return "removed"
	}
	for _, a := range d.assignments {
		switch {
		case a.value == nil:
			all = append(all, a.key+" removed")
		case strings.HasSuffix(a.key, "url"):
			all = append(all, a.key+" at "+host(plain(a.value)))
		default:
			all = append(all, a.line())
		}
	}
	return strings.Join(all, ", ")
}

func hash(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }
