package settings

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/handlers/access"
	"comanda/store/db"
)

// checkSchedule refuses a spec that can't be parsed or that never comes round. The parser panics on
// a time zone without a schedule.
func checkSchedule(spec string, now time.Time) (err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("can't be read")
		}
	}()
	schedule, err := cron.ParseStandard(spec)
	if err != nil {
		return fmt.Errorf("can't be read (%w)", err)
	}
	if every, ok := strings.CutPrefix(spec, "@every "); ok {
		if d, err := time.ParseDuration(strings.TrimSpace(every)); err == nil && d <= 0 {
			return errors.New("does not go forward")
		}
	}
	if schedule.Next(now).IsZero() {
		return errors.New("never comes round")
	}
	return nil
}

// CheckHostPort returns the host of HOST:PORT.
func CheckHostPort(flag, addr string) (host string, err error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return "", Usage(fmt.Errorf("%s must be HOST:PORT such as 127.0.0.1:8080, not %q", flag, addr))
	}
	if n, err := strconv.Atoi(port); err != nil || n < 0 || n > 65535 || port[0] == '+' {
		return "", Usage(fmt.Errorf("%s needs a port between 0 and 65535, not %q", flag, port))
	}
	return host, nil
}

// ReadZone reads the name of a time zone; "" is nil.
func ReadZone(name string) (*time.Location, error) {
	if name == "" {
		return nil, nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil || name == "Local" {
		return nil, Usage(fmt.Errorf("--zone must be a name of the time zone database such as America/Mexico_City, not %q", name))
	}
	return zone, nil
}

// onlyHere reports whether only this machine reaches an address, HOST:PORT.
func onlyHere(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	return err == nil && access.IsLoopback(host)
}

// Absolute makes a path that processes in other directories understand; "" stays "".
func Absolute(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	full, err := filepath.Abs(path)
	if err != nil {
		return "", fmt.Errorf("make %s absolute: %w", path, err)
	}
	return full, nil
}

// NeedsFile refuses a command or a flag if db is a PostgreSQL database.
func NeedsFile(database, what, instead string) error {
	if !db.IsURL(database) {
		return nil
	}
	return Usage(fmt.Errorf("%s is for a file, not for PostgreSQL: %s (see `comanda help postgres`)", what, instead))
}
