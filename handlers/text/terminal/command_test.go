package terminal

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestCommand(t *testing.T) {
	for _, c := range []struct{ goos, program, want string }{
		{"linux", "comanda", "comanda"},
		{"linux", "/tmp/go-build123/b001/exe/comanda", "go run ."},
		{"darwin", "/cache/ab/" + strings.Repeat("ab", 32) + "-d/comanda", "go run ."},
		{"darwin", "/Ana's shop/comanda", `'/Ana'\''s shop/comanda'`},
		{"windows", `C:\Users\Ana María\Temp\go-build9\b001\exe\comanda.exe`, "go run ."},
		{"windows", `.\comanda.exe`, `.\comanda.exe`},
		{"windows", `C:\Ana's shop\comanda.exe`, `& 'C:\Ana''s shop\comanda.exe'`},
	} {
		if got := command(c.program, c.goos); got != c.want {
			t.Errorf("%s on %s: %s, want %s", c.program, c.goos, got, c.want)
		}
	}
}

func TestProgramInTheWorkingDirectory(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if got := shortestPath(filepath.Join(dir, "comanda")); filepath.ToSlash(got) != "./comanda" {
		t.Errorf("got %s", got)
	}
}
