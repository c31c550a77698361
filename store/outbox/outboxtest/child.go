package outboxtest

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// ChildEnv tells a test binary that was started again the part that it plays and its arguments, one a line. An argument
// may hold a password.
const ChildEnv = "COMANDA_STORE_TEST_CHILD"

// Parts are the roles of other processes, by name. Each reads what the test says from in.
type Parts map[string]func(args []string, in *bufio.Scanner, out io.Writer) error

// Run runs the tests, or plays the part that Spawn has asked for, and returns the exit code.
func (p Parts) Run(m *testing.M) int {
	lines := strings.Split(os.Getenv(ChildEnv), "\n")
	if lines[0] == "" {
		return m.Run()
	}
	if err := p[lines[0]](lines[1:], bufio.NewScanner(os.Stdin), os.Stdout); err != nil {
		fmt.Printf("error %v\n", err)
		return 1
	}
	return 0
}

// Child is another process that plays a part.
type Child struct {
	Cmd *exec.Cmd
	In  io.WriteCloser
	Out *bufio.Scanner
	t   *testing.T
}

// Spawn starts the test binary again, until the test ends.
func Spawn(t *testing.T, part string, args ...string) *Child {
	t.Helper()
	c := &Child{t: t, Cmd: exec.Command(os.Args[0])}
	c.Cmd.Env = append(os.Environ(), ChildEnv+"="+strings.Join(append([]string{part}, args...), "\n"))
	c.Cmd.Stderr = os.Stderr
	var err error
	c.In, err = c.Cmd.StdinPipe()
	NoError(t, err)
	out, err := c.Cmd.StdoutPipe()
	NoError(t, err)
	c.Out = bufio.NewScanner(out)
	NoError(t, c.Cmd.Start())
	t.Cleanup(c.Kill)
	return c
}

// Say gives the child a line.
func (c *Child) Say(line string) {
	c.t.Helper()
	if _, err := io.WriteString(c.In, line+"\n"); err != nil {
		c.t.Fatalf("talk to the child: %v", err)
	}
}

// Hear returns the words of the next line. A child that says "error …" or nothing fails the test.
func (c *Child) Hear() []string {
	c.t.Helper()
	if !c.Out.Scan() {
		c.t.Fatalf("the child said nothing more: %v", c.Out.Err())
	}
	words := strings.Fields(c.Out.Text())
	if len(words) == 0 || words[0] == "error" {
		c.t.Fatalf("the child said %q", c.Out.Text())
	}
	return words
}

// Kill sends SIGKILL, which takes a stopped process too, and returns when the process is gone, and its locks with it.
func (c *Child) Kill() {
	_ = c.Cmd.Process.Kill()
	_ = c.Cmd.Wait()
}

// Leave ends the child's input, and asks it to say "closed".
func (c *Child) Leave() {
	c.t.Helper()
	NoError(c.t, c.In.Close())
	if got := c.Hear(); got[0] != "closed" {
		c.t.Errorf("the other process: %q", got)
	}
}

// InZones runs tests again in other time zones: a quarter of an hour off, the other side of the date line, and one that is
// called by a number.
func InZones(t *testing.T, tests ...string) {
	testrun.OnlyOn(t, "unix", "the variable TZ")
	for _, zone := range []string{"Asia/Kathmandu", "America/St_Johns", "Pacific/Apia", "Etc/GMT+12"} {
		t.Run(zone, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^("+strings.Join(tests, "|")+")$")
			cmd.Env = append(os.Environ(), "TZ="+zone, "STORE_TEST_ZONE="+zone)
			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Fatalf("%v:\n%s", err, out)
			}
			if passed := strings.Count(string(out), "\n--- PASS"); passed != len(tests) {
				t.Errorf("%d tests passed:\n%s", passed, out)
			}
		})
	}
}
