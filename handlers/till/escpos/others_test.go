package escpos

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// parsed is what testdata/read.cjs prints.
type parsed struct {
	Commands []string
	Text     string
	Pictures []struct {
		Width, Height int
		Gray          []byte
	}
}

func output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// Programs of others read our bytes: the parser npos finds the text and the pictures, and ZBar scans the barcode.
func TestOthersReadOurBytes(t *testing.T) {
	testrun.Slow(t, "starts Node and zbarimg")
	testrun.OnlyOn(t, "linux", ".ci/tools")
	for _, program := range []string{"node", "npm", "zbarimg"} {
		_, err := exec.LookPath(program)
		if err != nil {
			t.Skipf("%s is missing: run .ci/tools", program)
		}
	}
	modules := filepath.Join(output(t, exec.CommandContext(t.Context(), "../../../.ci/js/install")), "node_modules")

	for columns, dots := range map[int]int{32: 384, 42: 512, 48: 576} {
		data, _ := new(Encoder).Encode(receipt(t, noise(t)), Format{Columns: columns, Cuts: true})
		node := exec.CommandContext(t.Context(), "node", "testdata/read.cjs")
		node.Env = append(node.Environ(), "NODE_PATH="+modules)
		node.Stdin = bytes.NewReader(append(Kick(2), data...))
		var got parsed
		err := json.Unmarshal([]byte(output(t, node)), &got)
		if err != nil {
			t.Fatal(err)
		}

		commands := strings.Join(got.Commands, ", ")
		if commands != "ESC p, ESC @, FS ., ESC t, GS v0, ESC E, GS !, GS V" {
			t.Errorf("%d columns have the commands %s", columns, commands)
		}
		want, isKnown := printedReceipt[columns]
		if isKnown && got.Text != want {
			t.Errorf("%d columns read\n%s", columns, got.Text)
		}
		if len(got.Pictures) != 2 || got.Pictures[0].Width != dots || got.Pictures[1].Width != dots {
			t.Fatalf("%d columns have %d pictures, want a logo and a barcode of %d dots", columns, len(got.Pictures), dots)
		}

		barcode := got.Pictures[1]
		file := filepath.Join(t.TempDir(), "barcode.pgm")
		err = os.WriteFile(file, fmt.Appendf(nil, "P5 %d %d 255\n%s", barcode.Width, barcode.Height, barcode.Gray), 0o600)
		if err != nil {
			t.Fatal(err)
		}
		scanned := output(t, exec.CommandContext(t.Context(), "zbarimg", "--quiet", "--nodbus", file))
		if scanned != "CODE-128:KDRTV12" {
			t.Errorf("the barcode of %d columns scans as %q", columns, scanned)
		}
	}
}
