package setup

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/gofrs/flock"

	"comanda/handlers/settings/config"
	"comanda/store/platform"
)

// A new secret is written before the settings that name it. Meanwhile a locked file beside it has its name, so that a
// start can tell it from a file of a person's if a kill came between the two.
func unsavedPrefix(settings string) string { return "." + filepath.Base(settings) + ".unsaved." }

// markUnsaved marks a secret that is yet to be written beside the settings, until done is called.
func markUnsaved(settings, secret string) (done func(), err error) {
	mark := flock.New(filepath.Join(filepath.Dir(settings), unsavedPrefix(settings)+filepath.Base(secret)))
	if err := mark.Lock(); err != nil {
		return nil, err
	}
	return func() { removeMark(mark) }, nil
}

func removeMark(mark *flock.Flock) {
	_ = mark.Close()
	_ = platform.Remove(mark.Path()) // or the next start does
}

// RemoveUnsaved removes the secrets that a killed editor has left beside the settings, and that those don't name.
func (e *Editor) RemoveUnsaved() {
	dir := filepath.Dir(e.opt.Path)
	entries, _ := os.ReadDir(dir) // what can't be listed can't be removed
	for _, entry := range entries {
		secret, marked := strings.CutPrefix(entry.Name(), unsavedPrefix(e.opt.Path))
		if !marked {
			continue
		}
		mark := flock.New(filepath.Join(dir, entry.Name()))
		if free, _ := mark.TryLock(); !free {
			continue // another server is saving it
		}
		text, _, err := config.ReadText(e.opt.Path)
		mayNameIt := err != nil && !e.mayCreate() // the settings are there, and can't be read
		if mayNameIt {
			_ = mark.Close()
			continue
		}
		if !strings.Contains(string(text), secret) {
			_ = platform.Remove(filepath.Join(dir, secret)) // the kill may have come before it
		}
		removeMark(mark)
	}
}
