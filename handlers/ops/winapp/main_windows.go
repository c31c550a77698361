package winapp

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Main runs a process that the service control manager or a double click has started. It leaves any other to the command
// line. Writes to console must not block.
func Main(ctx context.Context, console io.Writer, serve Server) (code int, handled bool) {
	if s := serviceOf(os.Args); s != nil {
		return runService(*s, console, serve), true
	}
	if len(os.Args) > 1 || !readLaunch().isDoubleClick() {
		return 0, false
	}
	c := click{
		in:       os.Stdin,
		out:      console,
		language: userLanguage(),
		manager:  controlManager{},
		findShop: func() (shop, error) { return findOwnShop(os.UserCacheDir) }, // which is %LOCALAPPDATA%
		serve:    serve,
		browse:   browse,
	}
	return c.run(ctx), true
}

// ClickedShop returns the database that a double click opens, or "" if that would be a new one.
func ClickedShop() string {
	installed, _ := controlManager{}.query() // nil after an error
	if installed != nil {
		return installed.shop.db
	}
	s, err := findOwnShop(os.UserCacheDir)
	if err != nil {
		return ""
	}
	if !mayExist(s.db) {
		return ""
	}
	return s.db
}

// findOwnShop looks beside the program, and in the working directory, which a shortcut or `start` may have chosen.
func findOwnShop(localAppData func() (string, error)) (shop, error) {
	program, err := os.Executable()
	if err != nil {
		return shop{}, err
	}
	working, err := os.Getwd()
	if err != nil {
		return shop{}, err
	}
	return findShop([]string{filepath.Dir(program), working}, localAppData)
}

var getConsoleProcessList = windows.NewLazySystemDLL("kernel32.dll").NewProc("GetConsoleProcessList")

func readLaunch() launch {
	var ids [2]uint32 // a longer list is counted too
	count, _, _ := getConsoleProcessList.Call(uintptr(unsafe.Pointer(&ids[0])), uintptr(len(ids)))
	l := launch{consoleProcesses: int(count), parent: programOf(os.Getppid())}
	_ = windows.ProcessIdToSessionId(windows.GetCurrentProcessId(), &l.session) // 0 after an error
	for _, stream := range []windows.Handle{windows.Stdin, windows.Stdout, windows.Stderr} {
		var mode uint32
		if err := windows.GetConsoleMode(stream, &mode); err != nil {
			l.redirected = true
		}
	}
	return l
}

// programOf takes a snapshot, since a user may not open the scheduler's process.
func programOf(pid int) string {
	snapshot, err := windows.CreateToolhelp32Snapshot(windows.TH32CS_SNAPPROCESS, 0)
	if err != nil {
		return ""
	}
	defer windows.CloseHandle(snapshot)
	entry := windows.ProcessEntry32{Size: uint32(unsafe.Sizeof(windows.ProcessEntry32{}))}
	for err := windows.Process32First(snapshot, &entry); err == nil; err = windows.Process32Next(snapshot, &entry) {
		if int(entry.ProcessID) == pid {
			return windows.UTF16ToString(entry.ExeFile[:])
		}
	}
	return ""
}

func userLanguage() string {
	if chosen := os.Getenv("COMANDA_LANG"); chosen != "" {
		return chosen
	}
	languages, _ := windows.GetUserPreferredUILanguages(windows.MUI_LANGUAGE_NAME) // none after an error
	if len(languages) == 0 {
		return "en"
	}
	return languages[0]
}

// browse leaves ShellExecute to another process. It loads user32.dll, after which a console program is no longer told of a
// logoff or a shutdown (https://learn.microsoft.com/windows/console/setconsolectrlhandler).
func browse(url string) error {
	command, err := systemCommand("rundll32.exe", "url.dll,FileProtocolHandler", url)
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	return command.Process.Release()
}

// systemCommand is a program of Windows itself, whatever PATH and the working directory hold.
func systemCommand(name string, args ...string) (*exec.Cmd, error) {
	system, err := windows.GetSystemDirectory()
	if err != nil {
		return nil, err
	}
	command := exec.Command(filepath.Join(system, name), args...)
	command.Dir = system
	return command, nil
}
