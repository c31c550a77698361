package shoptest

import (
	"net/http"
	"net/url"
	"os/exec"
	"strings"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
)

// Says runs a command on the patient's file.
func (p Patient) Says(want string, args ...string) {
	p.T.Helper()
	cmd := exec.Command(p.Exe, append(args, "--db", p.File)...)
	cmd.Env = harness.Scrubbed()
	if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
		p.T.Fatalf("%v: %s (%v), want %q", args, out, err, want)
	}
}

// Shows waits until a page has the text.
func (p Patient) Shows(s *harness.Child, path, want string) {
	p.T.Helper()
	var got string
	e2etest.Patiently(func() string { return got }).Await(p.T, want+" at "+path, func() bool {
		got = p.BodyOf(http.Get(s.URL + path))
		return strings.Contains(got, want)
	})
}

// Down closes the test's connection and stops the server gracefully.
func (p Patient) Down(s *harness.Child) {
	p.T.Helper()
	p.OK(p.CloseFile())
	p.OK(s.EndGently(p.T.Context()))
}

// MoveTo runs `comanda move`, which must say the given words. If it succeeds, the patient goes on at the target.
func (p Patient) MoveTo(target, words string) {
	p.T.Helper()
	p.OK(p.CloseFile())
	args, env := []string{"move", "--from", p.File, "--to", target}, []string(nil)
	for i, arg := range args {
		if u, err := url.Parse(arg); err == nil && u.User != nil {
			password, _ := u.User.Password()
			u.User = url.User(u.User.Username())
			args[i], env = u.String(), []string{"PGPASSWORD=" + password}
		}
	}
	out, errs, code := e2etest.Run(p.T, env, p.Exe, args...)
	if !strings.Contains(out+errs, words) {
		p.T.Fatalf("move exits with %d, without %q: %s%s", code, words, out, errs)
	}
	if code != 0 {
		return
	}
	if _, err := p.Serve(""); err == nil || !strings.Contains(err.Error(), "the database has moved to") {
		p.T.Fatalf("a start on the source: %v", err)
	}
	if out, errs, _ := e2etest.Run(p.T, []string{"COMANDA_DB=" + p.File}, p.Exe, "doctor"); out != "" || !strings.Contains(errs, "has moved to") {
		p.T.Errorf("the doctor must advise no restore of the source: %s%s", out, errs)
	}
	p.File = target
}

// Printed returns the output of commands on the patient's shop.
func (p Patient) Printed(commands ...string) (all []string) {
	p.T.Helper()
	for _, command := range commands {
		out, errs, code := e2etest.Run(p.T, []string{"COMANDA_DB=" + p.File}, p.Exe, strings.Fields(command)...)
		all = append(all, out)
		if code != 0 {
			p.T.Fatalf("%s exits with %d: %s%s", command, code, out, errs)
		}
	}
	return all
}
