//go:build comanda_release && linux

package box

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// image is a Dockerfile as shell: steps fill /scratch, with the box itself as the first stage.
type image struct {
	steps    []string
	settings map[string]string // by instruction
}

func readImage(t *testing.T) image {
	im := image{settings: map[string]string{}}
	fromStage := regexp.MustCompile(`^--from=files (?:--chown=(\S+) )?(\S+) /$`)
	for _, line := range found(t, given(t, "RELEASE")+"/Dockerfile", `(?m)^([A-Z].*)$`) {
		instruction, rest, _ := strings.Cut(line, " ")
		switch m := fromStage.FindStringSubmatch(rest); {
		case instruction == "RUN":
			im.steps = append(im.steps, "TARGETARCH=amd64 sh -e <<'END'\n"+rest+"\nEND")
		case instruction == "COPY" && m != nil:
			im.steps = append(im.steps, fmt.Sprintf("mkdir -p /scratch; chown -R '%s' %s*; cp -a %[2]s* /scratch/", m[1], m[2]))
		case instruction == "COPY":
			im.steps = append(im.steps, "cd /given/new; mkdir -p "+strings.Fields(rest)[1]+"; cp "+rest)
		case strings.HasSuffix(rest, "]"):
			im.settings[instruction] = strings.ReplaceAll(rest[strings.Index(rest, "[")+1:len(rest)-1], ",", "")
		default:
			im.settings[instruction] = rest
		}
	}
	return im
}

// The image's files alone serve as the compose file starts them, and as that of an earlier release does. No image is built.
func TestBoxImage(t *testing.T) {
	b, im, compose := boot(t), readImage(t), given(t, "RELEASE")+"/compose.yaml"
	set := im.settings
	says(t, set["FROM"], "scratch")
	b.as("root", strings.Join(im.steps, "\n")+`
		mkdir /scratch/proc; mount -t proc proc /scratch/proc; test -s /scratch/etc/ssl/certs/ca-certificates.crt`)
	within := func(env, command string) string {
		return fmt.Sprintf("env -i %s %s /usr/sbin/chroot --userspec %s /scratch %s", set["ENV"], env, set["USER"], command)
	}
	serve := set["ENTRYPOINT"] + " " + set["CMD"]
	up := func(env string) {
		b.run("sudo systemd-run --unit comanda " + within(env, serve) + "\nsoon 'sudo " + within(env, set["HEALTHCHECK"]) + "'")
	}
	b.run("sudo "+within("COMANDA_ADDR=0.0.0.0:8080", serve)+" || echo exit $?", "exit 2", "passwd")

	env := strings.ReplaceAll(strings.Join(found(t, compose, `(?m)^ +(COMANDA_\w+: .*)`), " "), ": ", "=")
	env = strings.Replace(env, found(t, compose, `(\$\{COMANDA_MACHINE:\?.*\})`)[0], "box-1", 1)
	up(env)
	b.run("echo 'connect-to = 192.0.2.99:80:" + onLAN + ":8080' >.curlrc") // as through a forwarded port
	b.setUp(b.as("root", within(env, found(t, compose, `exec comanda (.*)`)[0])), "http://192.0.2.99")
	b.as("root", `soon 'ls /scratch/backups/*.db'; grep -x 'managed = true' /scratch/data/comanda.toml
		systemctl stop comanda; rm /scratch/data/*; echo `+password+` >/scratch/admin`)

	up("COMANDA_MACHINE=box-1 COMANDA_ADMIN_PASSWORD_FILE=/admin")
	token := `--oauth2-bearer "$(sudo ` + within("COMANDA_MACHINE=box-1", "comanda token add shop --role send") + `)"`
	b.run(strings.Replace(order("ONE", token), "127.0.0.1", onLAN, 1)+phone+lan, `"accepted"`, `name="password"`)
}

// The ARM programs pass the proofs A and C. Their child processes need binfmt_misc, which a user namespace keeps private.
func TestBoxARM(t *testing.T) {
	const script = `cd "$1"; tar -xf "$2"/comanda_*_linux_$3.tar.gz comanda
		mkdir formats; mount -t binfmt_misc none formats
		echo ":arm:M:18:$5::$(command -v $4):" >formats/register
		./comanda version; ./comanda prove A C`
	for _, c := range []struct{ platform, qemu, elfMachine string }{{"arm64", "qemu-aarch64", `\xb7\x00`}, {"armv7", "qemu-arm", `\x28\x00`}} {
		t.Run(c.platform, func(t *testing.T) {
			t.Log(output(t, "unshare", "--map-root-user", "--mount", "bash", "-ec", script, "-", t.TempDir(), given(t, "RELEASE"), c.platform, c.qemu, c.elfMachine))
		})
	}
}

// The README's line for a git address installs a program that knows its commit.
func TestBoxFromGit(t *testing.T) {
	source, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	line := strings.Replace(found(t, "../../README.md", "`(git clone URL.*?)`")[0], "URL", "comanda.git", 1)
	// With an empty cache this compiles everything, which takes as long as the machine needs.
	out := outputUntil(t.Context(), t, "bash", "-ec", `cd "$1"; git clone -q --bare "$2" comanda.git; export GOBIN=$1/bin GOFLAGS=-buildvcs=auto
		`+line+"\nbin/comanda version", "-", t.TempDir(), source)
	says(t, out, output(t, "git", "rev-parse", "HEAD")[:12])
}
