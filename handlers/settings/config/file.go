package config

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"comanda/handlers/settings/tomldoc"
	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/source"
	"comanda/handlers/text/textfile"
	"comanda/store/outbox"
	"comanda/store/platform"
	"comanda/store/shop"
)

// MostBytes is how large a file may be.
const MostBytes = 1 << 20

// File is the content of a comanda.toml.
type File struct {
	Path      string             // absolute
	Text      []byte             // as it was read
	Sources   []source.Config    // with their presets merged; the files that they name are absolute
	Targets   []Target           // by line
	Rules     []shop.Rule        // by line
	Workflows []Workflow         // by line
	Periodic  []Periodic         // by line
	Classify  classify.Config    // the file that it names is absolute
	Offsite   Offsite            // zero without the table
	Settings  map[string]Setting // flag name → value: [refund] url = "…" is refund-url
	Named     []string           // every file and folder that it names, absolute
	Warnings  []string           // faults that don't stop a start

	// TicketSources are the sources with tickets. They are no shops, so Sources lacks them.
	TicketSources []source.Config

	// EffectDefaults are the values of [effect-defaults] that this package can't check: its flags and its secret-file.
	EffectDefaults map[string]Setting

	// Getenv reads the variables that the file names. nil means those of the process.
	Getenv func(name string) string
}

// Read reads a file. flags are the settings that may stand in it. The error is *Problems where the file could be read:
// then its valid parts are returned too.
func Read(path string, flags []Flag) (*File, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, fmt.Errorf("find the settings: %w", err)
	}
	text, _, err := ReadText(path)
	if err != nil {
		return nil, err
	}
	if err := CheckWriters(path); err != nil {
		return nil, err
	}
	f, err := Parse(path, text, flags)
	mode, fix, _ := platform.Exposure(path)  // unknown rights are no cause for a warning
	if mode.Perm()&0o022 != 0 && fix != "" { // by an access list of Windows, which CheckWriters passes
		f.Warnings = append(f.Warnings, fmt.Sprintf("others may write to %s, and so redirect refunds: %s", path, fix))
	}
	if mode.Perm()&0o004 != 0 && hasPassword.MatchString(f.Settings["db"].Text()) {
		f.Warnings = append(f.Warnings, fmt.Sprintf("others may read the database's password in %s: %s, or use PGPASSFILE", path, cmp.Or(fix, "chmod o-r the file")))
	}
	if textfile.HasTxtCopy(path) {
		f.Warnings = append(f.Warnings, fmt.Sprintf("%s.txt is not read: if Notepad has saved your changes there, move them to %s", path, filepath.Base(path)))
	}
	return f, err
}

// CheckWriters refuses settings that another user may write.
func CheckWriters(path string) error {
	if who := platform.OtherWriters(path); who != "" {
		return fmt.Errorf("%s may write %s, and so redirect money and secrets: check its text, and run `chmod go-w` on it", who, path)
	}
	return nil
}

var hasPassword = regexp.MustCompile(`://[^/]*:.*@|password=`)

// Parse is Read for a text that is taken to stand at an absolute path.
func Parse(path string, text []byte, flags []Flag) (*File, error) {
	f := &File{Path: path, Text: text, Settings: map[string]Setting{}}
	problems := &Problems{Path: path}
	f.take(flags, problems)
	return f, problems.sorted()
}

var managedLine = regexp.MustCompile(`^\x{feff}?[ \t]*managed[ \t]*=[ \t]*true[ \t]*(#|\r|\n|$)`)

// Managed reports whether a file's first line is managed = true, which lets the console write it.
func Managed(text []byte) bool { return managedLine.Match(text) }

// ReadText returns the text of a plain file in UTF-8. A byte order mark stays, so that Windows still recognises the
// encoding after an edit by the console.
func ReadText(path string) ([]byte, fs.FileMode, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, 0, unread(path, err)
	case !info.Mode().IsRegular():
		return nil, 0, fmt.Errorf("%s is no plain file: name the file with the settings", path)
	case info.Size() > MostBytes:
		return nil, 0, fmt.Errorf("%s is larger than 1 MiB, and no file of settings is: name another one", path)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, 0, unread(path, err)
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, MostBytes))
	if err != nil {
		return nil, 0, unread(path, err)
	}
	text := textfile.Decode(content)
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, 0, fmt.Errorf("%s is not in UTF-8, or has a part in UTF-16, as PowerShell's >> adds it: write it again, and save it as UTF-8", path)
	}
	if !utf8.Valid(text) {
		return nil, 0, fmt.Errorf("%s is not in UTF-8, but probably in an ANSI code page: save it as UTF-8 (in Notepad, Save as, Encoding)", path)
	}
	if hadMark := !bytes.Equal(text, content); hadMark {
		text = append([]byte(textfile.BOM), text...)
	}
	return text, info.Mode(), nil
}

func unread(path string, err error) error {
	return fmt.Errorf("the settings in %s can't be read (%w): name a file that is there and that this user may read", path, textfile.Cause(err))
}

// take goes through the file's top level.
func (f *File) take(flags []Flag, problems *Problems) {
	text := tomldoc.Tidy(f.Text)
	top, err := tomldoc.Decode(f.Text)
	if err != nil {
		line := tomldoc.LineOf(err)
		problems.add(line, "this is no TOML: %s%s", strings.TrimPrefix(err.Error(), "toml: "), slip(text, line))
		return
	}
	d := &decoder{dir: filepath.Dir(f.Path), keyLines: findKeyLines(text), problems: problems}
	if zone, _ := top["zone"].(string); zone != "Local" { // which would be the machine's
		d.zone = zone
	}
	defaults := d.effectDefaults(top[defaultsTable], flags, f)
	d.effects(top["effect"], d.app(top[appTable], flags, f), defaults, flags, f)
	for key, value := range top {
		switch {
		case isTarget(key, flags):
			d.targets(key, value, flags, f)
		case key == "managed":
			if on, ok := value.(bool); !ok {
				problems.add(d.keyLines.line(key), "managed must be true or false, without quotes")
			} else if on && !Managed(text) {
				f.Warnings = append(f.Warnings, "managed = true counts only as the first line: move it there if the console may write this file")
			}
		case key == "effect", key == defaultsTable, key == appTable: // above
		case key == outbox.Centre:
			d.centre(value, flags, f)
		case key == "rule", key == "source": // after the effects that they name
		case key == "workflow":
			f.Workflows = d.workflows(value)
		case key == "periodic":
			f.Periodic = d.periodic(value)
		case key == "classify":
			f.Classify = d.classification(value)
		case key == "offsite":
			f.Offsite = d.offsite(value)
		default:
			d.settings(key, key, value, flags, f.Settings)
		}
	}
	isTicketType := func(name string) bool {
		isEffect := slices.ContainsFunc(f.Targets, func(t Target) bool { return t.Effect && t.Name == name })
		return isEffect || namesWorkflow(top["workflow"], name)
	}
	f.Rules = d.rules(top["rule"], isTicketType)
	f.Sources, f.TicketSources = d.sources(top["source"], isTicketType)
	f.Named = slices.Compact(slices.Sorted(slices.Values(d.named)))
	slices.SortStableFunc(f.Targets, func(a, b Target) int { return a.Line - b.Line })
}
