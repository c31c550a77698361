package terminal

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
)

// OwnCommand is what a person types to start this program again from the same directory. On Windows it is for PowerShell.
func OwnCommand() string {
	program := os.Args[0]
	if filepath.IsAbs(program) { // PowerShell passes the whole path, whatever was typed
		program = shortestPath(program)
	}
	return command(program, runtime.GOOS)
}

func shortestPath(program string) string {
	name := filepath.Base(program)
	onPath, _ := exec.LookPath(name) // not the absolute path after an error
	if onPath == program {
		return name
	}
	dir, _ := os.Getwd() // "" after an error
	if dir == filepath.Dir(program) {
		return "." + string(filepath.Separator) + name
	}
	return program
}

var (
	// go run starts a program from its temporary directory or from the build cache.
	builtByGoRun = regexp.MustCompile(`[/\\](go-build\d+[/\\]b\d+[/\\]exe|[0-9a-f]{64}-d)[/\\][^/\\]+$`)

	plainInSh         = regexp.MustCompile(`^[\w./-]+$`)
	plainInPowerShell = regexp.MustCompile(`^[\w./\\:-]+$`)
)

func command(program, goos string) string {
	switch {
	case builtByGoRun.MatchString(program):
		return "go run ."
	case goos == "windows" && !plainInPowerShell.MatchString(program):
		return "& " + QuoteForPowerShell(program)
	case goos != "windows" && !plainInSh.MatchString(program):
		return "'" + strings.ReplaceAll(program, "'", `'\''`) + "'"
	}
	return program
}
