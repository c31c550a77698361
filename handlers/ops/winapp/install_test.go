package winapp

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSharedFoldersAreRefused(t *testing.T) {
	system := []string{`C:\Program Files`, `D:\System\Windows`}
	for _, folder := range []string{`C:\`, `e:\`, `C:\Users`, `C:\users\Ana`, `C:\Users\Ana\Desktop`, `D:\DOWNLOADS`, `C:\Users\Ana\AppData\Local`,
		`C:\Users\Ana\OneDrive - Peña`, `C:\Users\Ana\OneDrive\Escritorio`, `C:\ProgramData`, `c:\program files\comanda`, `D:\System`} {
		if checkPlace(folder, system) == nil {
			t.Errorf("%s is accepted", folder)
		}
	}
	for _, folder := range []string{`C:\Users\Ana\AppData\Local\comanda`, `C:\Users\Ana\Desktop\Caja`, `D:\shop`, `C:\Program Files of Ana`} {
		noError(t, checkPlace(folder, system))
	}
}

func TestForeignSubfolderIsRefused(t *testing.T) {
	s := shopIn(t.TempDir())
	for _, name := range []string{"backups", "comanda.restored-1", ".comanda-partial-1", "keys"} {
		noError(t, os.Mkdir(filepath.Join(s.folder(), name), 0o700))
	}
	noError(t, checkContents(s, []string{filepath.Join(s.folder(), "keys", "token")}))
	if checkContents(s, nil) == nil {
		t.Error("keys is accepted although the settings don't name it")
	}
}

func TestServiceSIDIsThatOfWindows(t *testing.T) {
	equal(t, "SID", serviceSID("TrustedInstaller"), "S-1-5-80-956008885-3418522649-1831038044-1853292631-2271478464")
}

func TestAccessListsAdmitTheServiceAndKeepTheOwner(t *testing.T) {
	for _, c := range []struct{ name, before, want string }{
		{"folder", "D:AI(A;OICIID;FA;;;AU)", "D:AI(A;OICI;0x1301bf;;;SERVICE)(A;OICI;0x1301bf;;;OWNER)(A;OICIID;FA;;;AU)"},
		{"comanda.db", "D:P(A;;FA;;;OWNER)", "D:P(A;;0x1301bf;;;SERVICE)(A;;FA;;;OWNER)"},
		{"denied", "D:(D;;FA;;;BG)(D;ID;FA;;;AN)", "D:(D;;FA;;;BG)(A;;0x1301bf;;;SERVICE)(D;ID;FA;;;AN)"},
		{"comanda.EXE", "D:(A;ID;FA;;;AU)", "D:(D;;0x10116;;;SERVICE)(A;ID;FA;;;AU)"},
	} {
		isFolder := c.name == "folder"
		got := withService(c.before, c.name, isFolder, "OWNER")
		equal(t, c.name, strings.ReplaceAll(got, serviceSID(serviceName), "SERVICE"), c.want)
		equal(t, c.name+" after an upgrade", withService(got, c.name, isFolder, "OWNER"), got)
		if !isFolder {
			equal(t, c.name+" after the removal", withoutService(got), c.before)
		}
	}
}

func TestStepsAreRolledBack(t *testing.T) {
	dir := t.TempDir()
	program := &programCopy{from: filepath.Join(dir, "download"), to: filepath.Join(dir, "installed")}
	write(t, program.from, "new")
	write(t, program.to, "old")
	var calls []string
	call := func(name string, result error) func() error {
		return func() error {
			version, err := os.ReadFile(program.to)
			noError(t, err)
			calls = append(calls, name+" "+string(version))
			return result
		}
	}
	noStart := errors.New("no start")
	err := runSteps([]step{
		{do: program.prepare},
		{do: call("stop", nil), undo: call("start", nil)},
		{do: program.swap, undo: program.swapBack},
		{do: call("start", noStart), undo: call("stop", nil)},
		{do: call("later", nil), undo: call("later", nil)},
	})
	equal(t, "the error has its cause", errors.Is(err, noStart), true)
	equal(t, "calls", strings.Join(calls, ", "), "stop old, start new, stop new, start old")
}

func TestServiceCommandLine(t *testing.T) {
	words := []string{`C:\Program Files\comanda\comanda.exe`, "service", "run", "--db", `D:\my shop\comanda.db`}
	want := `"C:\Program Files\comanda\comanda.exe" service run --db "D:\my shop\comanda.db"`
	equal(t, "the command line", serviceOf(words).commandLine(), want)
	words[2] = "install"
	if serviceOf(words) != nil {
		t.Error("an installation is taken for the service")
	}
}
