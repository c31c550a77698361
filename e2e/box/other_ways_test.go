//go:build comanda_release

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

// The image's files alone serve as the compose file starts them, and refuse to without the account. No image is built.
func TestBoxImage(t *testing.T) {
	b, im, compose := boot(t), readImage(t), given(t, "RELEASE")+"/compose.yaml"
	set := im.settings
	says(t, set["FROM"], "scratch")
	b.as("root", strings.Join(im.steps, "\n"))
	b.run("echo " + password + " >admin.secret\n" + found(t, compose, `(chmod .*)`)[0] + `
		sudo mkdir -p /scratch/{proc,run/secrets}; sudo mount -t proc proc /scratch/proc
		sudo cp -p admin.secret /scratch/run/secrets/admin; test -s /scratch/etc/ssl/certs/ca-certificates.crt`)
	within := func(env, command string) string {
		return fmt.Sprintf("env -i %s %s /usr/sbin/chroot --userspec %s /scratch %s", set["ENV"], env, set["USER"], command)
	}
	serve := set["ENTRYPOINT"] + " " + set["CMD"]
	b.run("sudo "+within("", serve)+" || echo exit $?", "exit 2", "passwd")

	env := strings.ReplaceAll(strings.Join(found(t, compose, `(?m)^ +(COMANDA_\w+: .*)`), " "), ": ", "=")
	env = strings.Replace(env, found(t, compose, `(\$\{COMANDA_MACHINE:\?.*\})`)[0], "box-1", 1)
	b.run("sudo systemd-run --unit comanda "+within(env, serve)+"\nsoon 'sudo "+within(env, set["HEALTHCHECK"])+"'\n"+
		order("ONE")+"sudo "+within(env, "comanda passwd --list"), `"accepted"`, "admin")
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
	out := output(t, "bash", "-ec", `cd "$1"; git clone -q --bare "$2" comanda.git; export GOBIN=$1/bin GOFLAGS=-buildvcs=auto
		`+line+"\nbin/comanda version", "-", t.TempDir(), source)
	says(t, out, "comanda  v", output(t, "git", "rev-parse", "HEAD")[:12])
}
