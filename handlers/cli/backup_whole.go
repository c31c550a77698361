package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"comanda/handlers/access/secret"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// serving is the command line of a server with this command's database, settings file and variables.
func (s *session) serving(f fileFlag) *settings.CommandLine {
	args := []string{"serve", "--db", f.DB}
	if f.Config != "" {
		args = append(args, "--config", f.Config)
	}
	return s.commandLine(args)
}

func (c *backupCmd) whole(s *session, opt db.Options) error {
	file, err := settings.Absolute(c.File)
	if err != nil {
		return err
	}
	for _, name := range []string{file, c.NewKey} {
		if name != "" && (exists(name) || !exists(filepath.Dir(name))) {
			return settings.Usage(fmt.Errorf("%s is taken, or its directory is missing: name a new file, and plug its disk in", name))
		}
	}
	if key, _ := settings.Absolute(c.NewKey); key == file {
		return settings.Usage(errors.New("the key and the backup need a file each: name another for --new-key"))
	}
	public, err := c.recoveryKey(s, opt)
	if err != nil {
		return err
	}
	backup, err := whole.Take(s.ctx, c.DB, s.serving(c.fileFlag), opt)
	if err != nil {
		return err
	}
	defer backup.Close()
	if err := backup.Save(s.ctx, file, public, opt); err != nil {
		return fmt.Errorf("no backup was made, and earlier ones are untouched: %w", err)
	}
	backup.Close()
	if err := s.update(c.DB, func(tx *outbox.Tx) error { return whole.NoteFile(tx, c.DB, file, who()) }); err != nil {
		fmt.Fprintln(s.program.Stderr, "the backup is not in the operator log:", s.show(err.Error()))
	}
	if flaws := backup.Flaws(); len(flaws) > 0 {
		return fmt.Errorf("%w: %s", whole.ErrFlawed, strings.Join(flaws, "; "))
	}
	backup.File = file
	if c.JSON {
		return s.json(backup.Facts)
	}
	s.printf("backup %s: %s with its settings, verified; it opens with the recovery key whose name is %s\n",
		s.show(file), s.contents(c.DB, backup.Orders, backup.Shop), whole.KeyName(public))
	return nil
}

// recoveryKey returns the public half of the shop's key. A new key counts only once its file is written, and serves this
// backup even if the shop's disk does not take it.
func (c *backupCmd) recoveryKey(s *session, opt db.Options) (public string, err error) {
	line := s.serving(c.fileFlag)
	public, err = whole.KeyOf(s.ctx, c.DB, line)
	if c.NewKey == "" {
		return public, err
	}
	if err != nil && !errors.Is(err, whole.ErrKeyless) {
		return "", err
	}
	if hasKey := err == nil; hasKey && !c.ReplaceKey {
		return "", settings.Usage(fmt.Errorf("this box has a recovery key already, whose name is %s: leave --new-key out, "+
			"or add --replace-key if that key is lost or stolen", whole.KeyName(public)))
	}
	key, public, err := whole.NewKey()
	if err != nil {
		return "", err
	}
	if err := saveKey(c.NewKey, whole.KeyFile(key, public)); err != nil {
		return "", fmt.Errorf("save the recovery key: %w", err)
	}
	err = s.withFile(c.DB, func(db *store.DB) error { return whole.NewKeeper(db, line, 1, opt).SetKey(s.ctx, public, who()) })
	if errors.Is(err, whole.ErrOldKeyKept) {
		fmt.Fprintln(s.program.Stderr, s.show(err.Error()))
	} else if err != nil {
		fmt.Fprintln(s.program.Stderr, "the new key opens this backup, but it could not be recorded for later ones:", s.show(err.Error()))
	}
	return public, nil
}

// saveKey writes a new file under its own name at once, so that a kill leaves no hidden copy of the key.
func saveKey(path, text string) error {
	f, err := platform.CreatePrivate(path)
	if err != nil {
		return err
	}
	platform.InheritOwner(path, filepath.Dir(path))
	_, err = f.WriteString(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, platform.Remove(path))
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	_ = dir.Sync() // not every system can
	return dir.Close()
}

// isWhole is false for a file that can't be read, which a plain restore explains.
func isWhole(path string) bool {
	if st, err := os.Stat(path); err != nil || !st.Mode().IsRegular() {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, int64(len(whole.Magic))))
	return string(head) == whole.Magic
}

func (c *restoreCmd) whole(s *session, request backup.RestoreRequest, opt db.Options) error {
	if c.KeyFile == "" {
		return settings.Usage(fmt.Errorf("%s is encrypted: name the file with its recovery key by --key-file", c.File))
	}
	key, err := secret.Read(c.KeyFile)
	if err != nil {
		return fmt.Errorf("--key-file: %w", err)
	}
	f, err := os.Open(c.File)
	if err != nil {
		return err
	}
	defer f.Close()
	opt.Report("decrypting " + c.File)
	backup, err := whole.Open(s.ctx, f, string(key), c.DB, opt)
	if err != nil {
		return fmt.Errorf("%w; nothing was touched", err)
	}
	defer backup.Close()
	request.Hold = true
	done, err := backup.Install(s.ctx, request, s.serving(c.fileFlag), opt)
	if err != nil {
		return err
	}
	if c.JSON {
		return s.json(done)
	}
	c.report(s, done.Restoration, settingsNotes(done)...)
	return nil
}

// settingsNotes says what became of a whole backup's settings.
func settingsNotes(done *whole.Installed) (lines []string) {
	beside := "the backup's settings are not in force, and lie in " + done.Settings + ": "
	lines = append(lines, map[string]string{
		"":               "the backup's settings are now in " + done.Settings,
		whole.NoSettings: "the backup has no settings",
		whole.Unmanaged:  beside + "this box's settings file lacks managed = true and stays as it is, so add to it what it needs of them",
		whole.ReadOnly:   beside + "this user may not replace the box's settings file, so copy them over it yourself",
		whole.Later:      beside + "this box has today's settings, which stay, so that no old secret works again",
		whole.NoStart:    beside + strings.Join(done.Problems, "; "),
	}[done.Without])
	if done.KeptSettings != "" {
		lines = append(lines, "the settings that were there are now "+done.KeptSettings)
	}
	if len(done.LeftOut) > 0 {
		lines = append(lines, "these settings stay as this box has them: "+strings.Join(done.LeftOut, ", "))
	}
	for _, sender := range done.Senders {
		lines = append(lines, "start with --source "+sender+", which no settings file can hold")
	}
	return lines
}
