//go:build comanda_release && linux

// Package box tries a release on an empty machine. .ci/package/test prepares and runs it.
package box

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

const patience = 5 * time.Minute

// onLAN is the box's address on its network. comanda takes a visitor who asks for it for another machine.
const (
	onLAN = "192.0.2.1"
	lan   = "http://" + onLAN + ":8080"
)

// box is a throw-away Debian under its own systemd, on a network of its own. Its user "shop" may sudo.
type box struct {
	t     *testing.T
	pid   string // of its systemd
	root  string
	ended <-chan struct{} // closed when it is off
}

// given returns a path that .ci/package/test has prepared.
func given(t *testing.T, variable string) string {
	t.Helper()
	path := os.Getenv(variable)
	if path == "" {
		t.Fatalf("%s is not set: run .ci/package/test", variable)
	}
	return path
}

// boot starts a box that sees the release in /given/new, the one before in /given/old, and in /given/closed the last one
// that did not listen on the network.
func boot(t *testing.T) box {
	t.Helper()
	root := filepath.Join(t.TempDir(), "box")
	output(t, "cp", "-a", given(t, "DEBIAN_ROOT"), root)
	b := powerOn(t, root)
	b.as("root", `echo "127.0.0.1 localhost $(hostname)" >/etc/hosts
		useradd -m shop; echo 'shop ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/shop`)
	return b
}

// reboot shuts the box down in order, and returns it as it has started again.
func (b box) reboot() box {
	b.t.Helper()
	const powerOffSignal = "-RTMIN+4"
	output(b.t, "bash", "-c", "kill "+powerOffSignal+" "+b.pid)
	<-b.ended
	return powerOn(b.t, b.root)
}

func powerOn(t *testing.T, root string) box {
	t.Helper()
	cmd := exec.Command("systemd-nspawn", "--boot", "--directory", root, "--private-network",
		"--quiet", "--register=no", "--keep-unit", "--link-journal=no", "--resolv-conf=off", "--console=read-only",
		"--system-call-filter=adjtimex clock_adjtime", // as on a real machine; the box can't set the clock
		"--bind-ro", given(t, "RELEASE")+":/given/new", "--bind-ro", given(t, "RELEASE_BEFORE")+":/given/old",
		"--bind-ro", given(t, "RELEASE_CLOSED")+":/given/closed", "--bind-ro", given(t, "LITESTREAM")+":/usr/local/bin/litestream")
	cmd.Stderr, cmd.SysProcAttr = t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() { _ = cmd.Wait(); close(ended) }()
	t.Cleanup(func() { _ = cmd.Process.Signal(syscall.SIGTERM); <-ended })
	b := box{t: t, pid: awaitSystemd(t, cmd.Process.Pid, ended), root: root, ended: ended}
	output(t, "nsenter", "--target", b.pid, "--net", "sh", "-ec",
		"ip link add lan type veth peer name switch; ip address add "+onLAN+"/24 dev lan; ip link set lan up; ip link set switch up")
	b.as("root", "systemctl is-system-running --wait || true")
	t.Cleanup(func() {
		select {
		case <-ended:
		default:
			if t.Failed() {
				t.Log(b.as("root", "journalctl -n 40 -u comanda -u comanda-mounter -u litestream"))
			}
		}
	})
	return b
}

// awaitSystemd returns the pid of nspawn's child once that takes commands.
func awaitSystemd(t *testing.T, nspawn int, ended <-chan struct{}) string {
	t.Helper()
	for late := time.After(patience); ; {
		child, _ := exec.Command("pgrep", "-P", fmt.Sprint(nspawn), "-x", "systemd").Output()
		pid := strings.TrimSpace(string(child))
		if _, err := os.Stat("/proc/" + pid + "/root/run/systemd/private"); err == nil {
			return pid
		}
		select {
		case <-ended:
			t.Fatal("systemd-nspawn ended")
		case <-late:
			t.Fatal("the box did not boot")
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// prelude makes a script stop at its first failure. `soon COMMAND` repeats a command until it succeeds.
const prelude = `set -eo pipefail; shopt -s expand_aliases; cd
soon() { for _ in {1..120}; do eval "$1" >/dev/null 2>&1 && break; sleep .5; done; eval "$1"; }
trap 'echo "failed: $BASH_COMMAND"' ERR
`

func (b box) as(user, script string) string {
	b.t.Helper()
	return output(b.t, "nsenter", "--target", b.pid, "--all", "env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin",
		"runuser", "-u", user, "--", "bash", "-c", prelude+script)
}

// run types a script as the user shop, and wants each text in its output.
func (b box) run(script string, want ...string) {
	b.t.Helper()
	says(b.t, b.as("shop", script), want...)
}

func (b box) write(path, text string) {
	b.t.Helper()
	b.as("root", fmt.Sprintf("install -D -m 644 <(cat <<'END'\n%s\nEND\n) %s", text, path))
}

func output(t *testing.T, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return outputUntil(ctx, t, name, args...)
}

func outputUntil(ctx context.Context, t *testing.T, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s\n%v:\n%s", cmd, err, out)
	}
	return string(out)
}

func says(t *testing.T, out string, want ...string) {
	t.Helper()
	for _, text := range want {
		if !strings.Contains(out, text) {
			t.Errorf("%q is missing in:\n%s", text, out)
		}
	}
}

// found returns the first group of every match in a file, and wants at least one.
func found(t *testing.T, path, pattern string) (all []string) {
	t.Helper()
	text, err := os.ReadFile(path)
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
		all = append(all, m[1])
	}
	if len(all) == 0 {
		t.Fatalf("%s has no %s (%v)", path, pattern, err)
	}
	return all
}

// blocks returns the code blocks of one kind from a page of the manual.
func blocks(t *testing.T, topic, kind string) []string {
	t.Helper()
	return found(t, "../../handlers/manual/"+topic+".md", "(?s)```"+kind+"\n(.*?)\n```")
}

// alias is the manual's line that points comanda at the service's file.
func alias(t *testing.T) string {
	t.Helper()
	return found(t, "../../handlers/manual/setup.md", `(?m)^(alias .*\n)`)[0]
}

// phone is curl for a browser on the shop's network. It prints the page that it ends at.
const phone = "curl -sSL -b jar -c jar -H 'Accept: text/html' "

// setUp gives the code that a text holds, makes the first user, and saves a setting, all from the network.
func (b box) setUp(printed, base string) {
	b.t.Helper()
	code := codeIn(b.t, printed)
	b.run(phone+base+"\ncurl -sS "+base+"/metrics; curl -sS "+base+"/webhooks/orders --json {}", `name="code"`, `"setup"`)
	b.run(phone+base+"/code -d code="+code, `href="/restore"`)
	b.run(phone+base+"/settings/accounts -d 'do=add&name=ana&role=operate&password="+password+"&again="+password+"'\n"+
		phone+base+"/login -d 'name=ana&password="+password+"&next=/network'", "<svg", "<code>"+base+"</code>")
	b.run(`form='`+base+`/settings/edit?kind=alert&name=alert'
		version=$(`+phone+`"$form" | grep -oP 'name="version" value="\K\w+' | tail -1)
		`+phone+`"$form" -d "version=$version&url=https://127.0.0.1:9/hook&untested=1"`, "127.0.0.1:9", "in effect")
	b.run(phone+base+"/code -d code="+code+"\ncurl -sS "+base+"/webhooks/orders --json {}", "set up already", "/problems/unsigned")
}

func codeIn(t *testing.T, printed string) string {
	t.Helper()
	code := regexp.MustCompile(`\d{4}-\d{4}-\d{4}`).FindString(printed)
	if code == "" {
		t.Fatalf("there is no code in:\n%s", printed)
	}
	return code
}

// order is a command that sends an order without credit. The words of rest end its line.
func order(id string, rest ...string) string {
	return fmt.Sprintf(`curl -fsS http://127.0.0.1:8080/webhooks/orders --json '{"event_id":%q,"order_id":%[1]q,`+
		`"customer_id":"CUS-7","amount":5,"currency":"MXN","line_items":[{"sku":"A","quantity":1}]}' %s`+"\n", id, strings.Join(rest, " "))
}
