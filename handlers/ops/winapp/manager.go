package winapp

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"comanda/handlers/text/terminal"
	"comanda/store/wake"
)

const pollEvery = 200 * time.Millisecond

// state is that of a service. The values are Windows' own.
type state uint32

const (
	stopped state = iota + 1
	startPending
	stopPending
	running
)

// service is the installed service at one moment.
type service struct {
	program string
	shop    shop
	state   state
}

// addressFile lies beside the program, where every user of the PC can read it.
func (s service) addressFile() string { return filepath.Join(filepath.Dir(s.program), "address.txt") }

// manager is the part of the service control manager that needs no administrator.
type manager interface {
	query() (*service, error) // nil if the service is not installed
	start() error
}

// startService starts the service unless it runs, and returns its URL once it does. The wait has no limit of its own, since
// a migration may take long, and the supervisor ends a start that hangs.
func startService(ctx context.Context, m manager) (address string, err error) {
	started := false
	for {
		s, err := m.query()
		if err != nil {
			return "", err
		}
		switch {
		case s == nil:
			return "", errors.New("the service was removed meanwhile")
		case s.state == running:
			return s.address()
		case s.state == stopped && started:
			return "", s.failure()
		case s.state == stopped:
			if err := s.requestStart(m); err != nil {
				return "", err
			}
			started = true
		}
		if err := wake.Sleep(ctx, pollEvery); err != nil {
			return "", err
		}
	}
}

// requestStart names the cause from the log if the service has failed so quickly that the request itself fails.
func (s service) requestStart(m manager) error {
	before := logSize(s.shop.log())
	err := m.start()
	if err == nil {
		return nil
	}
	if logSize(s.shop.log()) != before {
		return fmt.Errorf("start the service: %w; %w", err, s.failure())
	}
	return fmt.Errorf("start the service: %w", err)
}

func (s service) address() (string, error) {
	address := readAddress(s.addressFile())
	if address == "" {
		return "", fmt.Errorf("the service runs, but its address is not in %s: run `comanda service install` again", s.addressFile())
	}
	return address, nil
}

func (s service) failure() error {
	cause := lastLogged(s.shop.log())
	if cause == "" {
		return fmt.Errorf("the service did not start: see %s, and the System log of the Event Viewer", s.shop.log())
	}
	return fmt.Errorf("the service did not start, and %s ends with: %s", s.shop.log(), terminal.Visible(cause, true))
}

// commandLine always quotes, so that Windows can't take C:\Program.exe for the program. No path has a quote in it.
func (s service) commandLine() string {
	return `"` + s.program + `" service run --db "` + s.shop.db + `"`
}

// serviceOf reads the words of a commandLine. It returns nil for any other command.
func serviceOf(words []string) *service {
	if len(words) != 5 || [3]string(words[1:4]) != [3]string{"service", "run", "--db"} {
		return nil
	}
	return &service{program: words[0], shop: shop{db: words[4]}}
}
