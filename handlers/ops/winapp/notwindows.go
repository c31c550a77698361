//go:build !windows

package winapp

import (
	"context"
	"errors"
	"io"
	"runtime"
)

// Main leaves every start to the command line.
func Main(context.Context, io.Writer, Server) (code int, handled bool) { return 0, false }

// Install says what to use on this system instead.
func Install(context.Context, InstallOptions) (Result, error) { return Result{}, notWindows() }

// Remove says what to use on this system instead.
func Remove(context.Context) (Result, error) { return Result{}, notWindows() }

func notWindows() error {
	if runtime.GOOS == "linux" {
		return errors.New("this command is for Windows: on Linux, use the Debian package or the systemd unit, as `comanda help setup` shows")
	}
	return errors.New("this command is for Windows: on this system, run `comanda serve` in a terminal, as `comanda help windows` shows for macOS")
}

// ClickedShop returns "", since a double click opens no shop here.
func ClickedShop() string { return "" }
