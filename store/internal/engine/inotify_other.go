//go:build !linux

package engine

import "context"

// inotify has no equal here: kqueue opens the file, and Windows reports only when it is closed.
func inotify(context.Context, string) <-chan struct{} { return nil }
