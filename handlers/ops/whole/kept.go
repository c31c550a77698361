package whole

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"filippo.io/age"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// Kept is what a shop with managed settings keeps of its backups beside those settings, so that it outlives the database.
// It holds no secret.
type Kept struct {
	Key     string    `json:"key"` // the public half of the recovery key, or ""
	KeyAt   time.Time `json:"key_at"`
	Former  []string  `json:"former_keys"` // that it has replaced, also in files that are lost
	Stick   string    `json:"stick"`       // its folder; "" if there is none, or it was given up
	StickAt time.Time `json:"stick_at"`    // when it was chosen or given up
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

// hasReplaced reports whether the kept key has taken the place of another. No clock decides this, since a box's may be wrong,
// and the key of a trial on a new box is younger than that of the shop which is restored over it.
func (k Kept) hasReplaced(key string) bool { return slices.Contains(k.Former, key) }

// isOf reports whether it belongs to the shop of a record, which it does if the two have a key in common.
func (k Kept) isOf(r Record) bool {
	return slices.ContainsFunc(r.keys, func(key string) bool { return key == k.Key || k.hasReplaced(key) })
}

// write replaces what is kept beside a settings file, in one synced step.
func (k Kept) write(settingsFile string) error {
	text, err := json.MarshalIndent(k, "", "  ")
	if err != nil {
		return err
	}
	return put(context.Background(), settingsFile+keptSuffix, append(text, '\n'), db.Options{})
}

// managedFile is the settings file of a command line, or "" if comanda may not write beside it. line may be nil.
func managedFile(line *settings.CommandLine) string {
	if line == nil || line.File == nil || !config.Managed(line.File.Text) {
		return ""
	}
	return line.File.Path
}

// keptFor is zero if nothing is kept or it is spoilt, so that the database's own key and stick count.
func keptFor(line *settings.CommandLine) Kept {
	file := managedFile(line)
	if file == "" {
		return Kept{}
	}
	kept, _ := ReadKept(file)
	//lint:ignore SA1019 recovery keys are X25519 keys, which owners have on paper
	if _, err := age.ParseX25519Recipient(kept.Key); err != nil {
		return Kept{}
	}
	return kept
}

// newerIn returns the lines by which the database at db takes the key and the stick that are newer than its own.
func (r Record) newerIn(kept Kept, db string) (lines []outbox.OperatorAction) {
	const who = "start"
	keyIsNewer := r.Key.ID == 0 || kept.hasReplaced(r.Key.Detail)
	if kept.Key != "" && keyIsNewer {
		line := madeKey(who, kept.Key)
		// With a series of its own, a shop that was begun anew thins out no backup of the lost one.
		line.Args = outbox.NewArgs(argAt, strconv.FormatInt(kept.KeyAt.UnixMilli(), 10), argSeries, cmp.Or(r.Series, strings.ToLower(rand.Text()[:6])))
		lines = append(lines, line)
	}
	stickIsNewer := r.Stick.ID == 0 || kept.StickAt.UnixMilli() > r.Stick.At
	if kept.Stick != r.Stick.Detail && stickIsNewer {
		line := choseStick(who, kept.Stick)
		args := []string{argAt, strconv.FormatInt(kept.StickAt.UnixMilli(), 10)}
		if exists(kept.Stick) && platform.SameDisk(db, kept.Stick) {
			args = append(args, argHere, "yes")
		}
		line.Args = outbox.NewArgs(args...)
		lines = append(lines, line)
	}
	return lines
}

// keepBeside writes the record's key and stick beside the settings of line, if those are managed.
func (r Record) keepBeside(line *settings.CommandLine) error {
	file := managedFile(line)
	if file == "" || r.Key.ID == 0 {
		return nil
	}
	before, all := keptFor(line), slices.Clone(r.keys)
	if before.isOf(r) {
		all = slices.Concat(all, before.Former, []string{before.Key})
	}
	slices.Sort(all)
	former := slices.DeleteFunc(slices.Compact(all), func(key string) bool { return key == r.Key.Detail })
	kept := Kept{Key: r.Key.Detail, KeyAt: time.UnixMilli(r.Key.At).UTC(), Former: former, Stick: r.Stick.Detail}
	if r.Stick.ID != 0 {
		kept.StickAt = time.UnixMilli(r.Stick.At).UTC()
	}
	if reflect.DeepEqual(kept, before) {
		return nil
	}
	return kept.write(file)
}

// KeyOf returns the public half of the recovery key of the database at path, or the newer one beside the settings of
// line. It writes nothing.
func KeyOf(ctx context.Context, path string, line *settings.CommandLine) (string, error) {
	r, err := recordAt(ctx, path)
	if err != nil {
		return "", err
	}
	r = r.with(r.newerIn(keptFor(line), path)...)
	if r.Key.ID == 0 {
		return "", ErrKeyless
	}
	return r.Key.Detail, nil
}
