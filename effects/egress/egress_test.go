package egress

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// Every form of an address that is never right, and those beside it that are.
func TestJudge(t *testing.T) {
	for _, bad := range []string{
		"169.254.169.254", "169.254.0.1", "169.254.255.255", "169.254.170.2", "100.100.100.200", "192.0.0.192", "168.63.129.16",
		"0.0.0.0", "0.1.2.3", "224.0.0.1", "239.255.255.255", "240.0.0.1", "255.255.255.255", "127.0.0.1", "127.255.255.254",
		"::", "::1", "::7f00:1", "::a9fe:a9fe", "fe80::1", "fe80::1%eth0", "febf::1", "fd00:ec2::254", "fd20:ce::254", "ff02::1", "ff0e::1",
		"::ffff:169.254.169.254", "::ffff:127.0.0.1", "::ffff:0.0.0.0", "::ffff:224.0.0.1", "::ffff:255.255.255.255",
		"64:ff9b::a9fe:a9fe", "64:ff9b::7f00:1", "64:ff9b::e000:1", "64:ff9b::ffff:ffff", "64:ff9b::0:0", "64:ff9b:1::a9fe:a9fe", "64:ff9b:1:a9fe:a9:fe00::",
		"2002:a9fe:a9fe::1", "2002:7f00:1::", "2002:6464:64c8::1", "2002:e000:1::", "2001:0:1:2:3:4:5601:5601",
		"2001:db8::5efe:169.254.169.254", "2001:db8::200:5efe:127.0.0.1",
	} {
		var refused *RefusedError
		if err := judge(netip.MustParseAddr(bad), false); !errors.As(err, &refused) || refused.Reason == "" {
			t.Errorf("%s: %v", bad, err)
		}
	}
	for _, good := range []string{
		"192.168.1.5", "10.0.0.1", "172.16.0.1", "100.64.0.1", "100.100.100.201", "198.51.100.7", "8.8.8.8", "169.253.255.255", "169.255.0.0", "128.0.0.1", "126.255.255.255", "223.255.255.255",
		"::ffff:192.168.1.5", "2606:4700::1", "fd12:3456::1", "fc00::1", "fec0::1", "64:ff9b::c0a8:105", "64:ff9b:1::808:808", "64:ff9b:1:808:8:800::", "2002:c0a8:105::1", "2001:db8::5efe:192.168.1.5", "2001:4860:4860::8888",
	} {
		if err := judge(netip.MustParseAddr(good), false); err != nil {
			t.Errorf("%s: %v", good, err)
		}
	}
	for text, ok := range map[string]bool{"127.0.0.1": true, "127.9.9.9": true, "::1": true, "::ffff:127.0.0.1": true,
		"192.168.1.5": false, "8.8.8.8": false, "64:ff9b::7f00:1": false, "169.254.169.254": false, "::": false} {
		if err := judge(netip.MustParseAddr(text), true); (err == nil) != ok {
			t.Errorf("%s under a name of this machine: %v", text, err)
		}
	}
}

// The addresses that a setting may hold, in every spelling of a host.
func TestSpellings(t *testing.T) {
	for address, want := range map[string]string{ // with http, which is not allowed: part of the error, "" is none
		"https://g.example/refunds": "", "https://192.168.1.5:8443/": "", "https://[fd12::1]/": "", "https://g.example./": "", "https://7.example/": "",
		"http://localhost:8090/": "", "http://LOCALHOST/": "", "http://localhost./": "", "http://world.localhost/": "", "http://127.0.0.1/": "", "http://127.8.8.8/": "", "http://[::1]:9/": "", "http://[::ffff:127.0.0.1]/": "",
		"http://g.example/": "plain http", "http://192.168.1.5/": "plain http", "http://[fd12::1]/": "plain http", "http://localhost.example/": "plain http", "http://notlocalhost/": "plain http",
		"http://127.0.0.1.nip.example/": "plain http", "http://g.example@localhost.example/": "plain http", "http://localhost@g.example/": "plain http", "HTTP://g.example/": "plain http",
		"https://169.254.169.254/latest/meta-data": "metadata", "https://169.254.1.1/": "link-local", "https://[fe80::1%25eth0]/": "link-local", "https://[::ffff:169.254.169.254]/": "metadata",
		"https://[64:ff9b::a9fe:a9fe]/": "metadata", "https://0.0.0.0/": "no address", "https://[::]/": "no address", "https://255.255.255.255/": "no address", "https://224.0.0.1/": "multicast", "https://169.254.169.254./": "metadata",
		"https://2852039166/": "usually written", "https://0xa9fea9fe/": "usually written", "https://0251.0376.0251.0376/": "usually written", "https://169.254.43518/": "usually written", "https://0xA9.0xFE.0xA9.0xFE/": "usually written",
		"https://2130706433/": "usually written", "https://127.1/": "usually written", "https://0177.0.0.1/": "usually written", "https://127.0.0.1.1/": "usually written", "https://0x/": "usually written", "http://127.1./": "usually written", "https:///": "usually written",
	} {
		err := Check(address, false)
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", address, err, want)
		}
		if plain := Check(address, true); (plain == nil) != (want == "" || want == "plain http") {
			t.Errorf("%s where plain http will do: %v", address, plain)
		}
	}
	if err := Check("https://%zz/?token=s3cret", false); err == nil || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("%v", err)
	}
}

// names is a name server of the tests, on a real socket.
type names struct {
	*net.Resolver
	passed chan netip.Addr // that the guard let through
	answer func() []string // the addresses of any name
}

func newNames(t *testing.T, answer func() []string) *names {
	t.Helper()
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	s := &names{answer: answer, passed: make(chan netip.Addr, 8)}
	s.Resolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "udp", c.LocalAddr().String())
	}}
	go func() {
		b := make([]byte, 1500)
		for {
			n, from, err := c.ReadFrom(b)
			if err != nil {
				return
			}
			if reply, err := s.reply(b[:n]); err == nil {
				_, _ = c.WriteTo(reply, from)
			}
		}
	}()
	return s
}

var errRecorded = errors.New("recorded instead of connected")

// transport records each address that the guard lets through and connects to none, so nothing leaves even without the guard.
func (s *names) transport() *http.Transport {
	return transport(dialer{resolver: s.Resolver, passed: func(a netip.Addr) error { s.passed <- a; return errRecorded }})
}

// reply answers a question for A with the IPv4 addresses and one for AAAA with the others.
func (s *names) reply(question []byte) ([]byte, error) {
	var m dnsmessage.Message
	if err := m.Unpack(question); err != nil {
		return nil, err
	}
	q := m.Questions[0]
	m.Response, m.Additionals = true, nil
	for _, text := range s.answer() {
		a := netip.MustParseAddr(text)
		r := dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: dnsmessage.ClassINET}}
		switch {
		case a.Is4() && q.Type == dnsmessage.TypeA:
			r.Body = &dnsmessage.AResource{A: a.As4()}
		case a.Is6() && q.Type == dnsmessage.TypeAAAA:
			r.Body = &dnsmessage.AAAAResource{AAAA: a.As16()}
		default:
			continue
		}
		m.Answers = append(m.Answers, r)
	}
	return m.Pack()
}

// always gives the same answer to every question. Several addresses must all be loopback: Go sorts them by asking the system
// for a route to each.
func always(addresses ...string) func() []string {
	return func() []string { return addresses }
}

// service counts the requests that reach it on this machine.
func service(t *testing.T) (port string, reached *atomic.Int64) {
	t.Helper()
	reached = new(atomic.Int64)
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { reached.Add(1) }))
	t.Cleanup(s.Close)
	_, port, _ = net.SplitHostPort(s.Listener.Addr().String())
	return port, reached
}

func get(t *testing.T, rt http.RoundTripper, address string) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		t.Fatal(err)
	}
	res, err := rt.RoundTrip(r)
	if err == nil {
		_, _ = io.Copy(io.Discard, res.Body)
		_ = res.Body.Close()
	}
	return err
}

// A name of another host that leads to this machine, to a metadata service or to another address that is never right
// reaches nothing, whatever it led to a moment before.
func TestNamesThatLeadAstray(t *testing.T) {
	const port = "80"
	for name, answer := range map[string]func() []string{
		"this machine": always("127.0.0.1"), "this machine, IPv6": always("::1"), "all of this machine": always("0.0.0.0"),
		"metadata": always("169.254.169.254"), "metadata, IPv6": always("fd00:ec2::254"), "mapped": always("::ffff:127.0.0.1"),
		"NAT64": always("64:ff9b::a9fe:a9fe"), "several": always("127.0.0.2", "127.0.0.1", "::1"), "link-local": always("fe80::1"),
	} {
		err := get(t, newNames(t, answer).transport(), "http://gateway.example:"+port+"/")
		var refused *RefusedError
		if !errors.As(err, &refused) {
			t.Errorf("%s: %v", name, err)
		}
	}
	// A name that leads to a documentation address first: that one passes.
	var rebound atomic.Bool
	turns := newNames(t, func() []string {
		if !rebound.Load() {
			return []string{"192.0.2.1"}
		}
		return []string{"127.0.0.1"}
	})
	rt := turns.transport()
	var refused *RefusedError
	if err := get(t, rt, "http://rebound.example:"+port+"/"); !errors.Is(err, errRecorded) || (<-turns.passed).String() != "192.0.2.1" {
		t.Errorf("the first time: %v", err)
	}
	rebound.Store(true)
	if err := get(t, rt, "http://rebound.example:"+port+"/"); !errors.As(err, &refused) {
		t.Errorf("the second time: %v", err)
	}
}

// This machine is reached by its names, and those names reach no other.
func TestThisMachine(t *testing.T) {
	port, reached := service(t)
	for _, host := range []string{"127.0.0.1", "localhost", "LocalHost"} {
		if err := get(t, TransportOver(nil), "http://"+host+":"+port+"/"); err != nil {
			t.Errorf("%s: %v", host, err)
		}
	}
	if n := reached.Load(); n != 3 {
		t.Errorf("%d requests arrived", n)
	}
	if err := get(t, newNames(t, always("127.0.0.1")).transport(), "http://world.localhost:"+port+"/"); !errors.Is(err, errRecorded) {
		t.Error(err)
	}
	err := get(t, newNames(t, always("192.0.2.1")).transport(), "http://world.localhost:"+port+"/")
	var refused *RefusedError
	if !errors.As(err, &refused) {
		t.Errorf("a name of this machine that leads elsewhere: %v", err)
	}
}

// proxied is set in a process of this test whose environment names a proxy. net/http looks once in a process.
const proxied = "COMANDA_TEST_PROXIED"

// No proxy is asked, whatever the environment says.
func TestNoProxy(t *testing.T) {
	if os.Getenv(proxied) != "" {
		for _, scheme := range []string{"http", "https"} {
			if u, err := http.ProxyFromEnvironment(&http.Request{URL: mustURL(scheme + "://gateway.example/")}); err != nil || u == nil {
				t.Fatalf("the environment names no proxy for %s, and the test would see nothing: %v", scheme, err)
			}
			if err := get(t, newNames(t, always("169.254.169.254")).transport(), scheme+"://gateway.example/"); !errors.As(err, new(*RefusedError)) {
				t.Errorf("the gateway's own address was not judged: %v", err)
			}
		}
		return
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestNoProxy$")
	child.Env = append(child.Environ(), proxied+"=1", "NO_PROXY=", "no_proxy=")
	for _, name := range []string{"HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "http_proxy", "https_proxy", "all_proxy"} {
		child.Env = append(child.Env, name+"=http://127.0.0.1:1")
	}
	if out, err := child.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func mustURL(address string) *url.URL {
	u, err := url.Parse(address)
	if err != nil {
		panic(err)
	}
	return u
}
