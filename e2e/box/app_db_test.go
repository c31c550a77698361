//go:build comanda_release && linux

package box

import (
	"database/sql"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	_ "modernc.org/sqlite"
)

const applicationFile = "/home/app/data/app.db"

// commit is a request of the application, which closes its file afterwards. SQLite gives the files that root makes beside a database
// to its owner.
func (b box) commit(statements string) {
	b.t.Helper()
	db, err := sql.Open("sqlite", filepath.Join(b.root, applicationFile)+"?_pragma=busy_timeout(60000)")
	if err != nil {
		b.t.Fatal(err)
	}
	defer db.Close()
	_, err = db.Exec(statements)
	if err != nil {
		b.t.Fatal(err)
	}
}

// The page's drop-in and commands have the package read the file of another user's application, also after an upgrade.
func TestBoxAppDBPage(t *testing.T) {
	const page = "reference-app-db"
	dropIn, commands := blocks(t, page, "ini")[0], blocks(t, page, "sh needs=root")
	dropInPath := found(t, "../../handlers/manual/"+page+".md", "`(/etc/systemd/system/[^`]+)`")[0]
	asApp := commands[1] + "\n"
	b := boot(t)
	wantRead := func(key string) {
		t.Helper()
		b.commit(fmt.Sprintf(`INSERT INTO comanda_outbox VALUES (NULL, '%[1]s', 'mail.send', '{}', '%[1]s')`, key))
		b.run(asApp+"soon 'comanda tickets list | grep "+key+"'; comanda app-db status", applicationFile+"; unread rows: 0")
	}
	b.run(install + "curl -sS " + lan + `/healthz
		sudo useradd -m app; sudo chmod 700 /home/app
		sudo -u app sh -ec 'umask 077; mkdir ~/data; touch ` + applicationFile + ` ~/secret'`)
	b.commit(`PRAGMA journal_mode = WAL; CREATE TABLE comanda_outbox (id INTEGER PRIMARY KEY AUTOINCREMENT, aggregate_id TEXT NOT NULL,
		effect_type TEXT NOT NULL, payload TEXT NOT NULL, idempotency_key TEXT NOT NULL UNIQUE)`)

	b.write(dropInPath, dropIn)
	b.run(commands[0])
	wantRead("FIRST")
	b.run("sudo comanda app-db status --config /etc/comanda/comanda.toml", "is read by the running server")
	b.as("root", "nsenter --mount --target $(systemctl show -P MainPID comanda) test ! -e /home/app/secret")

	// The server itself writes a backup, and the port is closed.
	b.run("sudo systemctl stop comanda; sudo find /var/backups/comanda -mindepth 1 -delete\n" + commands[2])
	b.run(asApp+`soon 'sudo ls /var/backups/comanda | grep "\.db$"'; curl -s `+lan+" || echo curl $?; comanda health --wait 1m", "curl 7")

	b.run("sudo dpkg -i /given/new/comanda_*_amd64.deb")
	wantRead("SECOND")
	b.run(asApp+"comanda doctor", "0 wrong", applicationFile+"; unread rows: 0")

	// The commands can open a file that the sandbox hides from the server.
	b.write(dropInPath, strings.Replace(dropIn, "BindPaths=", "#", 1))
	b.run(asApp+`sudo systemctl daemon-reload; sudo systemctl restart comanda
		comanda app-db status || echo exit $?`, "can't be read by the running server", "exit 1")
	b.run(asApp+"comanda doctor", "can't be read by the running server")
	b.run(asApp+"sudo systemctl kill -s KILL comanda; sudo systemctl stop comanda; comanda app-db status", "unread rows: 0")
}
