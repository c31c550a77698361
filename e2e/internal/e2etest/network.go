package e2etest

import (
	"bytes"
	"net"
	"os"
	"os/exec"
	"testing"
)

// NetworkName leads the browser to this machine as a shop's network would. Plain http under it is no secure context.
const NetworkName = "caja.test"

// ownNetworkVar is set for a test that runs in a network namespace of its own.
const ownNetworkVar = "E2E_OWN_NETWORK"

// OwnNetwork gives a test an address that comanda does not take for loopback. It runs the test again in a new network
// namespace, which has that address on lo and no way out. The first call returns when that run has ended, with inside false.
func OwnNetwork(t *testing.T) (addr string, inside bool) {
	t.Helper()
	const ip = "192.0.2.1"
	if os.Getenv(ownNetworkVar) != "" {
		return ip + ":0", true
	}
	within := func(args ...string) *exec.Cmd {
		const setUp = `PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && ip addr add ` + ip + `/32 dev lo && exec "$@"`
		return exec.CommandContext(t.Context(), "unshare", append([]string{"--net", "--map-root-user", "sh", "-c", setUp, "sh"}, args...)...)
	}
	if out, err := within("true").CombinedOutput(); err != nil {
		t.Skipf("needs Linux with unshare, ip and the right to make namespaces: %v %s", err, out)
	}
	BuiltProgram(t)
	again := within(os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	again.Env = append(os.Environ(), ownNetworkVar+"=1", BuildsVar+"="+Builds)
	switch out, err := again.CombinedOutput(); {
	case bytes.Contains(out, []byte("--- SKIP")):
		t.Skipf("%s", out)
	case err != nil || !bytes.Contains(out, []byte("--- PASS")):
		t.Errorf("in its own network: %v\n%s", err, out)
	}
	return "", false
}

// FreeAddr is a loopback address that was free a moment ago.
func FreeAddr(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}
