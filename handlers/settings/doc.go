// Package settings has the settings of a server and of a relay: their flags, their checked form, and their record in the
// database. A program may also fill a ServeConfig in code and hand it to package app.
//
// It holds the rules that keep a start safe: which addresses may be listened on (exposed.go), which sources and targets fit
// together (fit.go), and that a real target is never simulated (record.go). It can read a command line of serve again with
// another comanda.toml, for `comanda config check` and for the console's editor.
//
// A setting that can't work is a *UsageError, which names the flag and says what to do.
package settings
