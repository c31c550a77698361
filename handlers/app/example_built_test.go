package app_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"comanda/handlers/manual"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// manualsCode are the blocks of one language on the manual's page for Go.
func manualsCode(language string) (all []string) {
	page, _ := manual.Find("go", "en")
	for _, m := range regexp.MustCompile("(?s)```"+language+"(?: needs=vendor)?\n(.*?)```").FindAllStringSubmatch(page.Text, -1) {
		all = append(all, m[1])
	}
	return all
}

// programOf makes a program of an example's file.
func programOf(t *testing.T, path string) string {
	_, code, _ := strings.Cut(read(t, path), "\n")
	return "package main\n" + strings.Replace(code, "func Example()", "func main()", 1)
}

func TestManualHasTheExample(t *testing.T) {
	want := programOf(t, "../../relay/queue/example_server_test.go")
	if code := manualsCode("go"); len(code) == 0 || code[0] != want {
		t.Errorf("go.md and go.es.md must begin with this code:\n%s", want)
	}
}

// ownProgram is the manual's program in a module of its own, with the mail service that it calls.
type ownProgram struct {
	*rig
	addr    string
	environ []string
	cmd     *exec.Cmd
	calls   []string      // to the mail service: "KEY BODY"
	hanging chan struct{} // gets the first call for slow@
}

func freeAddr(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// buildOwnProgram uses no network: the modules that comanda requires are in the cache, and their sums in its go.sum.
func buildOwnProgram(t *testing.T, code string) *ownProgram {
	p := &ownProgram{rig: newRig(t), addr: freeAddr(t), hanging: make(chan struct{}, 1)}
	p.db = filepath.Join(p.dir, "comanda.db")
	root, _ := filepath.Abs("../..")
	p.write("main.go", strings.Replace(code, "127.0.0.1:3000", p.addr, 1))
	p.write("go.sum", read(t, root+"/go.sum"))
	p.write("go.mod", strings.Replace(read(t, root+"/go.mod"), "module comanda", "module example.com/users", 1))
	edit, _, _ := strings.Cut(manualsCode("sh")[0], "\n")
	// With -trimpath, as in CI, a required module's version is compiled into its packages, so all of ours would be compiled
	// again. So go list checks that the other module can make each import, and the file is then built with our go.mod.
	script := strings.Replace(edit, "../comanda", `"$ROOT"`, 1) + `
		go list -deps . >/dev/null
		go build -C "$ROOT" -ldflags=-w -o "$PWD/users" "$PWD/main.go"`
	build := exec.Command("sh", "-ec", script)
	build.Dir, build.Env = p.dir, append(os.Environ(), "GOPROXY=off", "GOWORK=off", "ROOT="+root)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	mail := httptest.NewServer(http.HandlerFunc(p.takeMail))
	t.Cleanup(mail.Close)
	p.environ = []string{"MAIL_URL=" + mail.URL, "COMANDA_ADDR=" + freeAddr(t)}
	return p
}

func (p *ownProgram) takeMail(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	key := regexp.MustCompile(`^.*_welcome_`).ReplaceAllString(r.Header.Get("Idempotency-Key"), "welcome:") // an HTTP effect adds a prefix
	call := key + " " + string(body)
	p.mu.Lock()
	first := !slices.Contains(p.calls, call)
	p.calls = append(p.calls, call)
	p.mu.Unlock()
	switch {
	case strings.Contains(call, "nobody@"):
		w.WriteHeader(http.StatusUnprocessableEntity)
	case strings.Contains(call, "busy@") && first:
		w.WriteHeader(http.StatusServiceUnavailable)
	case strings.Contains(call, "slow@") && first:
		p.hanging <- struct{}{}
		<-r.Context().Done()
	}
}

func (p *ownProgram) launch() {
	cmd := exec.Command("./users")
	cmd.Dir, cmd.Env, cmd.Stderr = p.dir, p.environ, &p.log
	if err := cmd.Start(); err != nil {
		p.Fatal(err)
	}
	p.cmd = cmd
	p.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	testrun.Await(p, "the program's own server", func() bool {
		res, err := http.Get("http://" + p.addr)
		return err == nil && res.Body.Close() == nil
	})
}

// signUp wants an answer that contains refusal, or none.
func (p *ownProgram) signUp(id, email, refusal string) {
	req, _ := http.NewRequest("PUT", "http://"+p.addr+"/users/"+id+"?email="+email, nil)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		p.Error(err)
		return
	}
	defer res.Body.Close()
	if text, _ := io.ReadAll(res.Body); (len(text) == 0) != (refusal == "") || !strings.Contains(strings.ToLower(string(text)), refusal) {
		p.Errorf("user %s: %q, want %q", id, text, refusal)
	}
}

// awaitRest counts the tickets, since those in the program's own file reach comanda after their commit.
func (p *ownProgram) awaitRest(tickets int) {
	testrun.Await(p, "every ticket", func() bool {
		return p.rows(`SELECT count(*) FROM outbox WHERE status NOT IN ('pending', 'processing')`) == fmt.Sprint(tickets)
	})
}

// The manual's program, whose imports resolve in another module, keeps its promise through a rollback, a repeat, a crowd and a kill.
func TestExampleFromAnotherModule(t *testing.T) {
	testrun.Long(t, "builds of its own")
	code := manualsCode("go")
	for name, program := range map[string]string{"queue": code[0], "app": programOf(t, "example_test.go")} {
		t.Run(name+" on SQLite", func(t *testing.T) { buildOwnProgram(t, program).liveThroughIt() })
		t.Run(name+" on PostgreSQL", func(t *testing.T) {
			pgtest.Long(t)
			onPostgres := slices.IndexFunc(code, func(block string) bool { return strings.Contains(block, `sql.Open("pgx"`) })
			driver, open, _ := strings.Cut(code[onPostgres], "\n\n")
			text := regexp.MustCompile(`(db, err := sql.Open|db := q.SQLite).*\n`).ReplaceAllLiteralString(program, open)
			text = regexp.MustCompile("CREATE TABLE IF NOT EXISTS comanda_outbox[^`]*").ReplaceAllString(text, "")
			p := buildOwnProgram(t, strings.Replace(text, "import (", driver+"\nimport (", 1))
			p.db = pgtest.URL(t)
			p.environ = append(p.environ, "COMANDA_DB="+p.db, "DATABASE_URL="+pgtest.URL(t))
			p.liveThroughIt()
		})
	}
}

func (p *ownProgram) liveThroughIt() {
	p.env.Now, p.env.Boot, p.env.Machine = nil, nil, ""
	p.env.Disk.Synchronous = ""
	p.Cleanup(func() {
		if p.Failed() {
			p.Log(p.log.String())
		}
	})
	p.launch()
	p.signUp("1", "ana@x", "")
	p.signUp("1", "ana@x", "")
	p.signUp("1", "eva@x", "other content")
	p.signUp("2", "ana@x", "unique") // after its ticket was added
	p.signUp("3", "nobody@x", "")
	p.signUp("4", "busy@x", "")
	var crowd sync.WaitGroup
	for range 8 {
		crowd.Go(func() {
			for i := range 25 {
				p.signUp(fmt.Sprint("crowd", i), fmt.Sprint("crowd@", i), "")
			}
		})
	}
	crowd.Wait()
	p.awaitRest(28)

	p.signUp("5", "slow@x", "")
	<-p.hanging
	_, _ = p.cmd.Process.Kill(), p.cmd.Wait()
	p.launch()
	p.signUp("5", "slow@x", "")
	p.awaitRest(29)

	p.wantRows(`SELECT idempotency_key, status FROM outbox WHERE aggregate_id NOT LIKE 'crowd%' ORDER BY id`, "welcome:1 done; welcome:3 dead; welcome:4 done; welcome:5 done")
	p.mu.Lock()
	calls := slices.Sorted(slices.Values(p.calls))
	p.mu.Unlock()
	want := []string{`welcome:1 {"to":"ana@x"}`, `welcome:3 {"to":"nobody@x"}`, `welcome:4 {"to":"busy@x"}`, `welcome:4 {"to":"busy@x"}`, `welcome:5 {"to":"slow@x"}`, `welcome:5 {"to":"slow@x"}`}
	if len(calls) != len(want)+25 || !slices.Equal(calls[:len(want)], want) {
		p.Errorf("the mail service got %q, want %q and the crowd's 25", calls, want)
	}
	p.command("tickets", "discard", p.rows(`SELECT id FROM outbox WHERE status = 'dead'`), "--reason", "no mailbox")
	if wrong := p.doctorsFaults(); wrong != nil {
		p.Errorf("the doctor finds %q", wrong)
	}
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil || p.cmd.Wait() != nil {
		p.Errorf("the stop ends with %v, %v", err, p.cmd.ProcessState)
	}
}
