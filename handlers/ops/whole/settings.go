package whole

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/handlers/access/certificate"
	"comanda/handlers/settings"
	"comanda/handlers/settings/cmdline"
	"comanda/handlers/settings/config"
	"comanda/handlers/settings/tomldoc"
	"comanda/store/appdb"
)

// ofTheBox are the settings that speak of a machine and not of a shop. A restore leaves them as the box has them.
var ofTheBox = []string{"db", "app-db", "addr", "setup-addr", "webhook-addr", "host", "tls-cert", "tls-key", "insecure", "machine", "no-relay", "backup-dir", "backup-every"}

func namesFile(name string) bool {
	return strings.HasSuffix(name, "-file") || name == "tls-cert" || name == "tls-key"
}

// collect takes the settings that are in force, and the files that they name.
func (c *Copy) collect(line settings.CommandLine) error {
	given, err := line.Given()
	if err != nil {
		return err
	}
	file := cmp.Or(line.File, &config.File{})
	t, err := tomldoc.Decode(file.Text)
	if err != nil {
		return err
	}
	hasURL := appdb.RefuseURL(file.Settings["app-db"].Text()) != nil // its password belongs to the application
	if len(file.Text) > 0 && !hasURL {
		c.files[originalName] = file.Text
	}
	named := slices.Clone(file.Named)
	for name, value := range given.Values {
		if s, twice := file.Settings[name]; name != "source" && (!twice || s.OfPreset) {
			t.Set(append([]string{"alert"}, line.TargetNames...), name, value)
			named = append(named, fmt.Sprint(value))
		}
	}
	t.Rewrite(func(name string, value any) any {
		path, _ := value.(string)
		if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(given.Path), path)
		}
		switch {
		case name == "db":
			return nil
		case name == "app-db" && appdb.RefuseURL(path) != nil:
			return nil
		case namesFile(name) && slices.Contains(named, path):
			return c.addSecret(name, path)
		}
		return value
	})
	senders, _ := given.Values["source"].([]string)
	for _, sender := range senders {
		name, path, _ := strings.Cut(sender, "=")
		c.Senders = append(c.Senders, name+"="+c.addSecret("source-"+name, path))
	}
	c.files[settingsName], err = t.EncodeManaged()
	return err
}

// Zone is the time zone that the backup's settings name, or nil.
func (c *Copy) Zone() *time.Location {
	t, _ := tomldoc.Decode(c.files[settingsName]) // a restore tells what is wrong with them
	name, _ := t["zone"].(string)
	zone, _ := settings.ReadZone(name)
	return zone
}

var notInName = regexp.MustCompile(`[^a-z0-9-]+`)

// addSecret returns the file's name in the archive. It is the setting's, since a path may be a secret that was given in
// place of its file.
func (c *Copy) addSecret(setting, path string) string {
	name := fmt.Sprintf("%s%02d-%.80s", secretsDir, len(c.files)+len(c.Unread), notInName.ReplaceAllString(strings.TrimSuffix(setting, "-file"), "_"))
	if text, err := certificate.ReadFile(setting, path); err != nil { // it takes plain files only, and the largest of any setting
		c.Unread = append(c.Unread, setting)
	} else {
		c.files[name] = text
	}
	return name
}

// settingsFor is the backup's settings as they will stand at given.Path, with the secrets in folder. leftOut names the
// settings that keep the box's value instead of the backup's.
func (c *Copy) settingsFor(given settings.Given, box *config.File, folder string) (text []byte, leftOut []string, err error) {
	t, err := tomldoc.Decode(c.files[settingsName])
	if err != nil {
		return nil, nil, fmt.Errorf("the backup's settings are no TOML: %w", err)
	}
	own := map[string]any{}
	for _, name := range ofTheBox {
		if s, ok := box.Settings[name]; ok {
			own[name] = s.Value
		}
	}
	inForce := maps.Clone(own)
	maps.Copy(inForce, given.Values)
	t.Rewrite(func(name string, value any) any {
		if now, ok := inForce[name]; ok || slices.Contains(ofTheBox, name) {
			if fmt.Sprint(now) != fmt.Sprint(value) {
				leftOut = append(leftOut, name)
			}
			return nil
		}
		if inside, _ := value.(string); namesFile(name) && secretName.MatchString(inside) {
			return relative(filepath.Join(folder, filepath.Base(inside)), given.Path)
		}
		return value
	})
	if text, err = t.EncodeManaged(); err != nil {
		return nil, nil, err
	}
	parsed, _ := config.Parse(given.Path, text, given.Flags) // its problems are told by the check of a start
	if slices.ContainsFunc(parsed.Named, func(path string) bool { return !cmdline.SamePath(filepath.Dir(path), folder) }) {
		return nil, nil, ErrOutside
	}
	maps.Copy(t, own)
	text, err = t.EncodeManaged()
	return text, slices.Compact(leftOut), err
}

// relative is a path as a settings file names it, so that their folder can be moved.
func relative(path, file string) string {
	if short, err := filepath.Rel(filepath.Dir(file), path); err == nil && filepath.IsLocal(short) {
		return filepath.ToSlash(short)
	}
	return path
}
