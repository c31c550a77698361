package whole

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"comanda/handlers/ops/drives"
	"comanda/handlers/settings/config"
	"comanda/schema/translate"
)

// stickNote is what a shop remembers of its stick. It lies in a file beside the database, and not in it: a backup then
// changes nothing that the next would have to save, and the operator log gets one line a day.
type stickNote struct {
	// Of the newest backup on the stick.
	File   string    `json:"file"`
	Here   bool      `json:"on_this_disk"`
	Key    string    `json:"key"`
	MadeAt time.Time `json:"made_at"`
	Bytes  int64     `json:"bytes"`
	Pace   pace      `json:"pace"`

	// Of the database in it. Sequence numbers compare only within one series and epoch.
	Series string `json:"series"`
	Epoch  int64  `json:"epoch_began_at"`
	Mark

	Fault stickFailure `json:"fault"` // of the latest try
	Stop  Stop         `json:"last_stop,omitzero"`
}

const stickNoteSuffix = ".stick.json"

// stickFailure is an error that can be written down. The zero value is none.
type stickFailure struct {
	Kind string `json:"kind"` // a key of failureKinds, or ""
	Text string `json:"text"`

	Refusal drives.Refusal `json:"refusal,omitempty"` // why the mounter has not mounted the stick
}

var failureKinds = map[string]error{"gone": ErrStickGone, "full": ErrStickFull, "locked": ErrStickLocked, "flawed": ErrFlawed, "keyless": ErrKeyless}

func failureOf(err error) stickFailure {
	if err == nil {
		return stickFailure{}
	}
	if failure, isFailure := errors.AsType[stickFailure](err); isFailure {
		return failure
	}
	for kind, known := range failureKinds {
		if errors.Is(err, known) {
			return stickFailure{Kind: kind, Text: translate.Text(err)}
		}
	}
	return stickFailure{Text: translate.Text(err)}
}

func (f stickFailure) Error() string { return f.Text }

// In says a known failure in a shop's words, without the system's.
func (f stickFailure) In(lang string) string {
	known := f.Unwrap()
	if f.Refusal != "" {
		known = mountFault(f.Refusal)
	}
	if known != nil && lang != "en" {
		return translate.In(known, lang)
	}
	return f.Text
}

func (f stickFailure) Unwrap() error { return failureKinds[f.Kind] }

// Is finds the mounter's refusal.
func (f stickFailure) Is(target error) bool { return f.Refusal != "" && target == error(f.Refusal) }

// readNote takes the note from its file, which another server may have written. One that can't be read costs a backup.
func (k *Keeper) readNote() {
	k.noting.Lock()
	defer k.noting.Unlock()
	if k.noteUnsaved {
		return
	}
	var note stickNote
	text, _, err := config.ReadText(k.file + stickNoteSuffix)
	if err != nil {
		return
	}
	if json.Unmarshal(text, &note) == nil {
		k.note.Store(&note)
	}
}

// changeNote holds in memory what a failing disk does not take.
func (k *Keeper) changeNote(ctx context.Context, change func(*stickNote)) {
	k.noting.Lock()
	defer k.noting.Unlock()
	before := *k.note.Load()
	note := before
	change(&note)
	if note == before {
		return
	}
	k.note.Store(&note)
	text, err := json.MarshalIndent(note, "", "  ")
	if err == nil {
		err = put(context.WithoutCancel(ctx), k.file+stickNoteSuffix, text, k.disk)
	}
	k.noteUnsaved = err != nil
}

// noteFailure notes how a try has ended. Being stopped is not failing.
func (k *Keeper) noteFailure(ctx context.Context, failure error) {
	if ctx.Err() == nil {
		k.changeNote(ctx, func(note *stickNote) { note.Fault = failureOf(failure) })
	}
}
