package whole

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"time"

	"comanda/handlers/settings/config"
	"comanda/store/backup"
)

// Label describes a whole backup by its name and its length, without its key.
type Label struct {
	Shop     string    // its name in keys; "" if it has none, or a person has named the file
	MadeAt   time.Time // zero if a person has named the file
	IsFlawed bool      // it lacked something when it was written to a stick
	IsCut    bool      // it was not written or copied to its end
}

var (
	ownName    = regexp.MustCompile(`^comanda(?:-([^_]+))?_(\d{8}T\d{6}Z)`)
	flawedName = regexp.MustCompile(`-` + flawed + `-\d+` + regexp.QuoteMeta(Suffix) + `$`)
)

// LabelOf reads the label of the whole backup at path, which has so many bytes.
func LabelOf(path string, bytes int64) Label {
	name := filepath.Base(path)
	label := Label{IsFlawed: flawedName.MatchString(name), IsCut: !hasWholeLength(bytes) || !beginsWithMagic(path)}
	if m := ownName.FindStringSubmatch(name); m != nil {
		label.Shop = m[1]
		label.MadeAt = endOfSecond(m[2])
	}
	return label
}

// endOfSecond reads the time in a name, which has no fraction. A backup often follows a sale or a closing within the same
// second, and must not seem to be older than that. It is zero for a text that is no time.
func endOfSecond(text string) time.Time {
	second, err := time.Parse(timeInName, text)
	if err != nil {
		return time.Time{}
	}
	return second.Add(time.Second - time.Millisecond)
}

// StickOf is the folder to which the database at db was last backed up, or "". It does not open the database.
func StickOf(db string) string {
	note := noteBeside(db)
	if note.File == "" {
		return ""
	}
	return filepath.Dir(note.File)
}

// PointOf tells without the key where a whole backup ends, if it is the last that the database at db has written to its stick.
func PointOf(db, path string) (point backup.Point, isKnown bool) {
	note := noteBeside(db)
	if filepath.Base(note.File) != filepath.Base(path) { // the stick may be mounted elsewhere now
		return point, false
	}
	return backup.Point{Seq: note.Seq, LastEpochBy: time.UnixMilli(note.Epoch), HasAllUpTo: note.MadeAt}, true
}

// noteBeside is the zero value if there is no note that can be read.
func noteBeside(db string) stickNote {
	text, _, err := config.ReadText(db + stickNoteSuffix)
	if err != nil {
		return stickNote{}
	}
	var note stickNote
	if err := json.Unmarshal(text, &note); err != nil {
		return stickNote{}
	}
	return note
}
