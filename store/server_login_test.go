package store

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// newCertificate gives a server a self-signed certificate for its next start, and returns it.
func newCertificate(t *testing.T, server *pglab.Server) string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	noError(t, err)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	noError(t, err)
	keyBytes, err := x509.MarshalPKCS8PrivateKey(key)
	noError(t, err)
	public := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}))
	private := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyBytes}))
	for name, text := range map[string]string{"server.crt": public, "server.key": private} {
		path := filepath.Join(server.Dir(), name)
		asClient(t, server.URL(), `COPY (SELECT string_to_table('`+text+`', chr(10))) TO '`+path+`'`) // so that the server's user owns it
		noError(t, os.Chmod(path, 0o600))
	}
	return public
}

func TestServerCredentialsAreReadAgain(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	server := pgtest.Server(t)
	passwords, authority := filepath.Join(t.TempDir(), "pgpass"), filepath.Join(t.TempDir(), "ca.pem")
	save := func(path, text string) { noError(t, os.WriteFile(path, []byte(text), 0o600)) }
	restart := func() {
		server.Stop()
		noError(t, server.Start(t.Context(), "ssl=on"))
	}
	url := strings.Replace(ownedDatabase(t, server), ":secret", "", 1) + "?sslmode=verify-full&passfile=" + passwords + "&sslrootcert=" + authority
	certificate := newCertificate(t, server)
	save(passwords, "*:*:*:shop:secret")
	save(authority, certificate)
	restart()
	db := open(t, url, db.Options{Readers: 1, BusyTimeout: time.Second, Heartbeat: time.Hour})
	wantLogin := func(when string, works bool) {
		t.Helper()
		restart()
		err := db.Update(t.Context(), func(tx *outbox.Tx) error { return tx.Log("ana", "wrote", "", "") })
		isReported := len(db.Writer().Problems(time.Hour).Only(health.DatabaseLogin)) > 0
		if (err == nil) != works || isReported == works {
			t.Fatalf("%s: a write gives %v, and the refusal is reported: %t", when, err, isReported)
		}
	}

	save(passwords, "*:*:*:shop:rot")
	wantLogin("half a password", true)
	asClient(t, server.URL(), `ALTER ROLE shop PASSWORD 'rotated'`)
	wantLogin("no valid password", false)
	save(passwords, "*:*:*:shop:rotated")
	wantLogin("the new password", true)

	save(authority, certificate[:100])
	wantLogin("half a certificate", true)
	certificate = newCertificate(t, server)
	wantLogin("an unknown certificate", false)
	save(authority, certificate)
	wantLogin("the new certificate", true)
}
