package endpoint

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

func TestAClientThatDoesNotReadIsNoticed(t *testing.T) {
	testrun.OnlyOn(t, "linux", "TCP_NOTSENT_LOWAT")
	l, err := Listen(nil).open("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	const smallBackup = 900_000
	_ = server.SetWriteDeadline(time.Now().Add(200 * time.Millisecond)) // an open connection takes one
	if n, err := server.Write(make([]byte, smallBackup)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("%d bytes were written: %v", n, err)
	}
}
