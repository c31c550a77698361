package winapp

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// failingManager fails every start, and leaves a text in the service's log.
type failingManager struct {
	installed service
	logged    string
}

func (m failingManager) query() (*service, error) { return &m.installed, nil }

func (m failingManager) start() error {
	return errors.Join(errors.New("internal error"), os.WriteFile(m.installed.shop.log(), []byte(m.logged), 0o600))
}

func TestFailedStartNamesOnlyANewCause(t *testing.T) {
	installed := service{state: stopped, shop: shop{db: filepath.Join(t.TempDir(), "comanda.db")}}
	m := failingManager{installed, "the port is taken\n"}
	for _, isNew := range []bool{true, false} {
		_, err := startService(t.Context(), m)
		if err == nil || strings.Contains(err.Error(), "the port is taken") != isNew {
			t.Errorf("the cause is new: %v, and the error is: %v", isNew, err)
		}
	}
}
