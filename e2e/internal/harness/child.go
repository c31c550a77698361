package harness

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"comanda/store/wake"
)

// Child is one process of the built program.
type Child struct {
	Name string // "serve", "relay 2"
	PID  int

	URL    string // of a serve, once it listens
	Holder string // of a relay, once it has started

	Gone    chan struct{} // closed when it has ended
	stopped chan struct{} // one signal for each time it was stopped

	Mu       sync.Mutex
	process  process
	ended    bool
	Killed   bool // ended by SIGKILL, or by TerminateProcess on Windows
	Code     int  // exit code otherwise
	expected bool // its end is no surprise
	Tail     []string
	watchers map[string]chan string
}

// Command says how to start a child.
type Command struct {
	Exe  string
	Dir  string
	Env  []string // beside the scrubbed environment
	Name string
	Args []string
}

// BugVar is bugs.Var, which only the build with the seeded bugs reads. Their list is no part of the program.
const BugVar = "COMANDA_BUG"

// StopAtEOFVar, set to 1, has the program stop cleanly at the end of its standard input.
const StopAtEOFVar = "COMANDA_STOP_AT_EOF"

// Scrubbed is the base environment of every child. It holds nothing that could point the child at a shop's file or targets.
func Scrubbed() []string {
	var env []string
	for _, name := range append([]string{BugVar}, systemVars...) {
		if v, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+v)
		}
	}
	return env
}

// Start starts a child and waits until it is ready. It may return a child together with an error; the caller must end that
// child too.
func (c Command) Start() (*Child, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", c.Name, err)
	}
	cmd := exec.Command(c.Exe, c.Args...)
	cmd.Dir, cmd.Env, cmd.Stderr, cmd.SysProcAttr = c.Dir, append(Scrubbed(), c.Env...), w, ProcAttr()
	ch := &Child{Name: c.Name, Gone: make(chan struct{}), stopped: make(chan struct{}, 16), watchers: map[string]chan string{}}
	err = ch.process.start(cmd)
	w.Close() // the child has its own; with ours open the log would never end
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start %s: %w", c.Name, err), r.Close())
	}
	ch.PID = cmd.Process.Pid
	_ = cmd.Process.Release() // reap waits for the pid itself, since it also wants to hear of stops
	log := make(chan struct{})
	ready := ch.Watch(readyLine[c.Args[0]])
	go func() { defer close(log); ch.read(r) }()
	go func() { ch.reap(); <-log; close(ch.Gone) }()
	return ch, ch.awaitReady(ready)
}

// readyLine identifies the log line of a command that is ready. It holds a server's URL or a relay's holder id.
var readyLine = map[string]string{"serve": `"msg":"listening"`, "relay": `"msg":"relaying"`, "world": `"msg":"listening"`}

func (c *Child) awaitReady(line <-chan string) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go c.cancelIfStopped(ctx, cancel)
	text, err := c.Await(ctx, line, "its ready line")
	if errors.Is(err, context.Canceled) {
		return nil
	}
	if err != nil {
		return err
	}
	var l struct{ URL, Holder string }
	if err := json.Unmarshal([]byte(text), &l); err != nil || l.URL+l.Holder == "" {
		return fmt.Errorf("%s logged a ready line without URL or holder: %s", c.Name, text)
	}
	c.URL, c.Holder = l.URL, l.Holder
	return nil
}

// cancelIfStopped ends the wait for a child's first line once the child is stopped. Its log is written in the background, so
// it may reach a planned stop first.
func (c *Child) cancelIfStopped(ctx context.Context, cancel func()) {
	for stopped := false; !stopped; {
		stopped = len(c.stopped) > 0 // one more round follows, for a line that is still in the pipe
		if wake.Sleep(ctx, time.Second) != nil {
			return
		}
	}
	cancel()
}

// noteStop tells WaitStopped of one stop.
func (c *Child) noteStop() {
	select {
	case c.stopped <- struct{}{}:
	default: // the channel is full of unread stops
	}
}

const tailLines = 12

// addToTail needs c.Mu held.
func (c *Child) addToTail(line string) {
	if len(c.Tail) == tailLines {
		c.Tail = c.Tail[1:]
	}
	c.Tail = append(c.Tail, line)
}

// read keeps the last lines of the child's log and passes matching lines to the watchers.
func (c *Child) read(r io.ReadCloser) {
	defer r.Close()
	in := bufio.NewScanner(r)
	in.Buffer(nil, 1<<20)
	for in.Scan() {
		c.Mu.Lock()
		line := in.Text()
		c.addToTail(line)
		for part, found := range c.watchers {
			if strings.Contains(line, part) {
				found <- line
				delete(c.watchers, part)
			}
		}
		c.Mu.Unlock()
	}
}

// Watch returns a channel that gets the first line logged from now on that contains part.
func (c *Child) Watch(part string) <-chan string {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	found := make(chan string, 1)
	c.watchers[part] = found
	return found
}

// Await waits for a line that is being watched for.
func (c *Child) Await(ctx context.Context, line <-chan string, what string) (string, error) {
	select {
	case text := <-line:
		return text, nil
	case <-c.Gone:
		select {
		case text := <-line: // the last thing it said
			return text, nil
		default:
			return "", c.Complain("ended before it came to " + what)
		}
	case <-ctx.Done():
		return "", ctx.Err()
	case <-time.After(Patience):
		return "", c.Complain("did not come to " + what)
	}
}

// Complain returns an error that names the child and quotes its last log lines.
func (c *Child) Complain(what string) error {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	return fmt.Errorf("%s (pid %d) %s; its last log lines:\n%s", c.Name, c.PID, what, strings.Join(c.Tail, "\n"))
}

// Unexpected returns an error if the child has ended without ExpectEnd.
func (c *Child) Unexpected() error {
	select {
	case <-c.Gone:
	default:
		return nil
	}
	c.Mu.Lock()
	expected := c.expected
	c.Mu.Unlock()
	if expected {
		return nil
	}
	return c.Complain("ended by itself")
}

// ExpectEnd keeps Unexpected from reporting the child's end.
func (c *Child) ExpectEnd() {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	c.expected = true
}

// WaitGone waits until the child has ended in any way.
func (c *Child) WaitGone(ctx context.Context) error {
	c.ExpectEnd()
	select {
	case <-c.Gone:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(Patience):
		return c.Complain("did not end")
	}
}

// Address is the URL of a server, or "" once it has ended: the system may have given its port to another program.
func (c *Child) Address() string {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	if c.ended {
		return ""
	}
	return c.URL
}

// HasDied reports whether the child has been killed.
func (c *Child) HasDied() bool {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	return c.Killed
}

// WaitKilled waits until the child has been killed.
func (c *Child) WaitKilled(ctx context.Context) error {
	if err := c.WaitGone(ctx); err != nil {
		return err
	}
	if !c.Killed {
		return c.Complain(fmt.Sprintf("was to be killed but exited with %d", c.Code))
	}
	return nil
}

// WaitStopped waits until the child has been stopped.
func (c *Child) WaitStopped(ctx context.Context) error {
	select {
	case <-c.stopped:
		return nil
	case <-c.Gone:
		return c.Complain("ended instead of being stopped")
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(Patience):
		return c.Complain("was not stopped")
	}
}

// EndGently asks the child to end, as a service manager would, and wants exit code 0.
func (c *Child) EndGently(ctx context.Context) error {
	c.ExpectEnd()
	c.Terminate()
	if err := c.WaitGone(ctx); err != nil {
		return err
	}
	if c.Killed || c.Code != 0 {
		return c.Complain(fmt.Sprintf("was asked to end and exited with %d", c.Code))
	}
	return nil
}

// RetryPolicy limits every wait of a proof. It is far more than any wait takes, on a busy machine too.
const Patience = 60 * time.Second

// Quick are the flags of every server and relay that a proof starts.
var Quick = []string{"--schedule", "@every 1s", "--log-format", "json"}
