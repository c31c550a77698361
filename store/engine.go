package store

import (
	"context"

	"comanda/store/internal/engine"
)

// The types of the engine that other packages need. They are documented there.
type (
	Options     = engine.Options
	Answer      = engine.Answer
	BootClock   = engine.BootClock
	Space       = engine.Space
	WALFile     = engine.WALFile
	WriterState = engine.WriterState
	Doing       = engine.Doing
	DraftCounts = engine.DraftCounts
)

// The constants of the engine that other packages need.
const (
	EngineVersion = engine.EngineVersion
	TooFull       = engine.TooFull
	Idle          = engine.Idle
	Locked        = engine.Locked
	Working       = engine.Working
	Syncing       = engine.Syncing
)

// The errors of the engine, which callers tell apart with errors.Is.
var (
	ErrAway           = engine.ErrAway
	ErrBusy           = engine.ErrBusy
	ErrFull           = engine.ErrFull
	ErrUnknownOutcome = engine.ErrUnknownOutcome
	ErrDamaged        = engine.ErrDamaged
	ErrMoved          = engine.ErrMoved
	ErrOtherSchema    = engine.ErrOtherSchema
	ErrClosed         = engine.ErrClosed
	ErrRefused        = engine.ErrRefused
	ErrTooLong        = engine.ErrTooLong
)

// Starting returns the context for a program's start. A read under it may last for a minute, whatever Options.ReadFor says, so
// that a busy machine does not fail the start. Work that outlasts the start must not use it.
func Starting(ctx context.Context) context.Context { return engine.Starting(ctx) }

// IsDiskFault reports whether err blames the disk or the file rather than the program.
func IsDiskFault(err error) bool { return engine.IsDiskFault(err) }

// FromServer reports whether err speaks of a PostgreSQL server. Its text then says what to do.
func FromServer(err error) bool { return engine.FromServer(err) }

// IsDamage reports whether SQLite met a page that it can't read.
func IsDamage(err error) bool { return engine.IsDamage(err) }

// AgainstRules reports whether a constraint or a trigger has refused a write, and will again.
func AgainstRules(err error) bool { return engine.AgainstRules(err) }

// SpaceUnder says how full the filesystem of dir is, and its kind.
func SpaceUnder(dir string) (Space, error) { return engine.SpaceUnder(dir) }

// Copy copies a file, which may be in use, into a new one: see [engine.Copy].
func Copy(ctx context.Context, from, to string) error {
	return engine.Copy(ctx, from, to, func(string) {})
}

// WayOut is the advice for a file with broken pages from before `comanda repair`.
//
// Deprecated: Advise `comanda repair` instead.
const WayOut = "stop every comanda on it, then save its rows with .dump or .recover, or restore it from a backup, as `comanda help file` shows"
