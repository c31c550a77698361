package e2e

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// Clients that are generated from the server's /openapi.json, without any setting, compile and add a ticket.
func TestGeneratedClients(t *testing.T) {
	testrun.Long(t, "two generators and two compilers")
	t.Parallel()
	const tools = `"$HOME/.cache/comanda-clients"`
	needTool(t, "test -f "+tools+"/stamp")
	for language, steps := range map[string]string{
		"go": `mkdir api && ` + tools + `/oapi-codegen -generate types,client -package api -o api/api.go openapi.json && go run . $URL`,
		"ts": `ln -s ` + tools + `/node_modules . && node_modules/.bin/openapi-typescript openapi.json -o api.d.ts &&
			node_modules/.bin/tsc --strict --target es2022 --module preserve main.mts && node main.mjs $URL`,
	} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			s, dir := newMailShop(t, ""), t.TempDir()
			if err := os.CopyFS(dir, os.DirFS("testdata/clients")); err != nil {
				t.Fatal(err)
			}
			run := exec.CommandContext(t.Context(), "sh", "-c", "curl -sSfO $URL/openapi.json && "+steps)
			run.Dir, run.Env = dir, append(os.Environ(), "URL="+s.server.URL)
			if out, err := run.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), "receipt:"+language+" true 400\n") {
				t.Fatalf("%v\n%s", err, out)
			}
			s.wantMails("5.00 MXN of order ORD-" + language)
		})
	}
}
