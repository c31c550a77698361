//go:build integration && linux

package wine

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

// prefix is the folder in which Wine keeps the PC's registry and drives. Like a build, it is made only once.
func prefix() string { return filepath.Join(e2etest.Builds, "wine") }

func driveC() string { return filepath.Join(prefix(), "drive_c") }

// inPrefix prepares a Linux command, such as wine, that acts on the tests' prefix alone.
func inPrefix(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir = prefix()
	cmd.Env = append(harness.Scrubbed(),
		"WINEPREFIX="+prefix(), "HOME="+prefix(), "TMPDIR="+prefix(), "WINEDEBUG=-all", "LC_ALL=C.UTF-8",
		"WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=", // or Wine offers to download Mono and Gecko
		e2etest.AnyPort)
	return cmd
}

// bootScript starts Wine's server, which ends by itself a while after an aborted run. Wine 8 lacks the library from which Go
// takes random bytes, so a new prefix gets one that forwards the call to its predecessor. It also gets a fixed drive D:, a
// removable drive E: and a network drive N:, which are all folders of its own.
const bootScript = `
exec >boot.log 2>&1 # no pipe, which Wine's own processes would keep open
wineserver -p600
wineboot
[ ! -e prepared ] || exit 0
wine winecfg -v win10
printf 'LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n' >prng.def
x86_64-w64-mingw32-as /dev/null -o empty.o
x86_64-w64-mingw32-ld --shared -e 0 -o drive_c/windows/system32/bcryptprimitives.dll empty.o prng.def
for drive in d:hd e:floppy n:network; do
	letter=${drive%:*}
	mkdir -p drive_$letter
	ln -sfn ../drive_$letter dosdevices/$letter:
	wine reg add 'HKLM\Software\Wine\Drives' /f /v $letter: /d ${drive#*:}
done
wineserver -k # drives are read at a boot
wineserver -w
wineserver -p600
wineboot
touch prepared`

var (
	bootOnce = sync.OnceValue(boot)
	booted   bool
)

func boot() error {
	for _, tool := range []string{"wine", "wineserver", "x86_64-w64-mingw32-ld"} {
		if _, err := exec.LookPath(tool); err != nil {
			return fmt.Errorf("%w; `.ci/full windows` installs it", err)
		}
	}
	if err := os.MkdirAll(prefix(), 0o700); err != nil {
		return err
	}
	booted = true
	if err := inPrefix("sh", "-ec", bootScript).Run(); err != nil {
		log, _ := os.ReadFile(filepath.Join(prefix(), "boot.log"))
		return fmt.Errorf("start Wine: %w\n%s", err, log)
	}
	return nil
}

// shutDown ends every process of the prefix.
func shutDown() error {
	if !booted {
		return nil
	}
	return errors.Join(inPrefix("wineserver", "-k").Run(), inPrefix("wineserver", "-w").Run())
}

// needWine fails a test if Wine can't be started.
func needWine(t *testing.T) {
	t.Helper()
	testrun.Long(t, "the Windows build under Wine")
	noError(t, bootOnce())
}

// newFolder makes a private folder on C: for one test, and returns its Linux path.
func newFolder(t *testing.T, name string) string {
	t.Helper()
	needWine(t)
	parent := must(os.MkdirTemp(driveC(), "test"))(t)
	t.Cleanup(func() { noError(t, os.RemoveAll(parent)) })
	dir := filepath.Join(parent, name)
	noError(t, os.MkdirAll(dir, 0o700))
	return dir
}

// windowsPath spells an absolute Linux path as Wine's programs see it.
func windowsPath(path string) string {
	drive := "Z:"
	rest, onC := strings.CutPrefix(path, driveC())
	if onC {
		drive = "C:"
	}
	return drive + strings.ReplaceAll(rest, "/", `\`)
}

// comandaExe is the Linux path of the Windows build.
func comandaExe(t *testing.T) string {
	return e2etest.BuiltForWindows(t, "comanda.exe", "build", "comanda")
}
