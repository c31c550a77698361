// Package settings has the settings of a server and of a relay: their flags, their checked form, and their record in the
// database. It knows no command line, so a program may also fill a ServeConfig in code and hand it to package app.
//
// A setting that can't work is a *UsageError, which names the flag and says what to do.
package settings
