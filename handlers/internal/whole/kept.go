package whole

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"comanda/store"
)

// Kept is what a shop with managed settings keeps of its backups beside those settings, so that it outlives the database.
// It holds no secret.
type Kept struct {
	Key     string    `json:"key"` // the public half of the recovery key, or ""
	KeyAt   time.Time `json:"key_at"`
	Stick   string    `json:"stick"`    // its folder; "" if there is none, or it was given up
	StickAt time.Time `json:"stick_at"` // when it was chosen or given up
}

const keptSuffix = ".backups.json"

// ReadKept reads what is kept beside a settings file. It is zero if nothing is.
func ReadKept(settingsFile string) (Kept, error) {
	text, err := os.ReadFile(settingsFile + keptSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return Kept{}, nil
	}
	if err != nil {
		return Kept{}, err
	}
	var kept Kept
	if err := json.Unmarshal(text, &kept); err != nil {
		return Kept{}, fmt.Errorf("read %s%s: %w", settingsFile, keptSuffix, err)
	}
	return kept, nil
}

// Write replaces what is kept beside a settings file, in one synced step.
func (k Kept) Write(settingsFile string) error {
	text, err := json.MarshalIndent(k, "", "  ")
	if err != nil {
		return err
	}
	return put(context.Background(), settingsFile+keptSuffix, append(text, '\n'), store.Options{})
}
