//go:build comanda_release && linux

package box

import (
	"fmt"
	"testing"
)

const (
	install  = "sudo apt-get install -y /given/new/comanda_*_amd64.deb\n"
	password = "a long enough password"
	once     = "refunded exactly once"
)

// The page's commands lead from an empty machine to a shop that is set up from the network, and has a backup.
func TestBoxPage(t *testing.T) {
	page := blocks(t, "setup", "sh needs=root")
	for file, commands := range map[string]string{"amd64.deb": page[0], "linux_amd64.tar.gz": page[2] + "\n" + page[1]} {
		t.Run(file, func(t *testing.T) {
			b := boot(t)
			printed := b.as("shop", "cp /given/new/{SHA256SUMS,*_"+file+"} .\n"+commands)
			says(t, printed, lan)
			b.run("sudo systemctl restart comanda\n"+page[1], codeIn(t, printed))
			b.setUp(printed, lan)
			b.run(order("TRY-1", "|| true"), "401") // the first user has closed localhost
			b.run(alias(t)+order("TRY-1", `--oauth2-bearer "$(comanda token add shop --role send)"`)+`
				systemctl is-enabled comanda; comanda health --wait 1m; comanda code || true
				soon 'comanda receipt TRY-1 | grep "`+once+`"'
				soon 'sudo ls /var/backups/comanda | grep "\.db$"'
				`+restorePage+` >/dev/null; systemctl is-active comanda-mounter
				`+phone+lan+"/network", "its code has ended", "<code>"+lan+"</code>")
		})
	}
}

// After the installation the owner needs only a browser, up to the first sale.
func TestBoxFirstSale(t *testing.T) {
	b := boot(t)
	code := codeIn(t, b.as("shop", install))
	out := output(t, "nsenter", "--target", b.pid, "--net", "env", "COMANDA_TEST=all", "BOX_ADDRESS="+lan, "BOX_CODE="+code,
		"go", "test", "-v", "-vet=off", "-count=1", "-timeout=2m", "-tags=integration,comanda_release", "-run=^TestFirstSaleOnAnInstalledBox$", "../browser")
	t.Log(out)
	says(t, out, "--- PASS")
}

// An upgrade leaves the settings as they were installed, so a box that was closed to the network stays so.
func TestBoxUpgradeOpensNothing(t *testing.T) {
	b := boot(t)
	b.run("sudo apt-get install -y /given/closed/comanda_*_amd64.deb; sudo cat /etc/comanda/comanda.toml >before")
	b.run(install+alias(t)+`comanda health --wait 1m; sudo cat /etc/comanda/comanda.toml | diff before -
		curl -s `+lan+` || echo curl $?; comanda code || true`, "1 upgraded", "curl 7", "there is no code")
	b.run("sudo apt-get purge -y comanda; sudo test ! -e /etc/comanda/comanda.toml")
}

// Orders and settings outlive an upgrade and a removal, and orders a purge too.
func TestBoxUpgradeAndRemoval(t *testing.T) {
	b := boot(t)
	b.run("sudo apt-get install -y /given/old/comanda_*_amd64.deb\n"+order("OLD")+
		"echo 'batch = 7' | sudo tee -a /etc/comanda/comanda.toml", `"accepted"`)
	b.run(install+order("OLD")+order("NEW"), "1 upgraded", `"duplicate"`, `"accepted"`)
	b.run(alias(t) + `sudo cmp /usr/bin/comanda /proc/$(systemctl show -P MainPID comanda)/exe
		comanda version | grep -F "$(dpkg-query -Wf '${Version}' comanda | tr '~' -)"
		comanda doctor; soon 'comanda receipt OLD | grep "` + once + `"'
		zgrep '^\.TH' /usr/share/man/man1/comanda.1.gz
		. /usr/share/bash-completion/completions/comanda; complete -p comanda
		grep -c comanda /usr/share/zsh/vendor-completions/_comanda /usr/share/fish/vendor_completions.d/comanda.fish`)

	b.run(`sudo apt-get remove -y comanda; test ! -e /usr/bin/comanda
		systemctl show -p ActiveState comanda; sudo cat /etc/comanda/comanda.toml`, "=inactive", "batch = 7")
	b.run(install+order("NEW"), `"duplicate"`)
	b.run("sudo apt-get purge -y comanda; sudo test ! -e /etc/comanda/comanda.toml\n"+install+order("NEW"), `"duplicate"`)

	// A box that was switched off for a move stays off.
	b.run(`sudo systemctl disable --now comanda; sudo dpkg -i /given/new/comanda_*_amd64.deb
		systemctl show -p ActiveState -p UnitFileState comanda`, "=inactive", "=disabled")
}

// The hardening is in force, and doctor learns as much of the clock within it as outside. A wrong setting keeps the unit down.
func TestBoxUnit(t *testing.T) {
	b := boot(t)
	b.run(install + "sudo install -d -o comanda /srv/other /mnt/stick")
	b.write("/etc/systemd/system/comanda.service.d/test.conf", `[Service]
ExecStartPost=sh -ec 'comanda doctor >doctor.txt; cat /proc/sys/kernel/random/boot_id /etc/machine-id; test ! -w /srv/other'
ExecStartPost=comanda backup /mnt/stick/one.db
ExecStartPost=comanda backup /var/backups/comanda/one.db`)
	b.run(alias(t)+`sudo systemctl daemon-reload; sudo systemctl restart comanda
		comanda doctor | grep -i synchronised >outside
		sudo grep -i synchronised /var/lib/comanda/doctor.txt | diff -b - outside
		test "$(sudo grep -c 'not permitted' /var/lib/comanda/doctor.txt)" = 0
		sudo stat -c '%U %a' /var/lib/comanda{,/comanda.db}
		cat /proc/$(systemctl show -P MainPID comanda)/status`, "comanda 700", "comanda 600", "NoNewPrivs:\t1", "CapBnd:\t0000000000000000")
	b.as("root", `mkdir /media/late; mount -t tmpfs -o uid=comanda stick /media/late
		nsenter --mount --target $(systemctl show -P MainPID comanda) runuser -u comanda -- touch /media/late/seen; test -e /media/late/seen`)
	// A node with the numbers of /dev/null stands for a printer that is plugged in after the start.
	b.as("root", `service=$(systemctl show -P MainPID comanda); grep -P "^Groups:.*\b$(getent group lp | cut -d: -f3)\b" /proc/$service/status
		mknod -m 660 /dev/usb/lp0 c 1 3; chgrp lp /dev/usb/lp0
		nsenter --mount --target $service setpriv --reuid comanda --regid comanda --groups lp sh -ec 'test -c /dev/usb/lp0; echo >/dev/usb/lp0; ls /sys/dev/char'`)
	t.Log(b.as("root", "systemd-analyze security --threshold 20 comanda | tail -1"))
	b.run(`echo 'batch = 0' | sudo tee -a /etc/comanda/comanda.toml; sudo systemctl restart comanda || true
		systemctl show -p ExecMainStatus -p SubState comanda`, "=78", "=failed")
}

// The package's unit replicates. The page's commands keep the replica if the restore is refused. They restore a damaged or a
// lost file, which is then replicated again.
func TestBoxLitestreamPage(t *testing.T) {
	b, commands := boot(t), blocks(t, "backup", "sh needs=root")
	replicated := func(id string) string {
		return order(id) + `soon 'sudo rm -f /var/tmp/copy.db &&
			sudo -u comanda litestream restore -o /var/tmp/copy.db /var/lib/comanda/comanda.db && sudo grep refund:` + id + ` /var/tmp/copy.db'`
	}
	b.write("/etc/litestream.yml", blocks(t, "backup", "yaml")[0])
	b.run(install + alias(t) + `echo "oauth2-bearer = $(comanda token add shop --role send)" >.curlrc`)
	b.run(commands[0] + "\n" + replicated("FIRST"))
	b.run("sudo systemctl restart comanda\n" + replicated("SECOND"))
	restore, cleanUp := alias(t)+commands[1]+"\n", "sudo rm -rf /var/backups/comanda/replica.db /mnt/replica/comanda.before\n"
	// A reader's shell goes on after an error.
	b.run("set +e\n"+restore+"sudo test ! -e /mnt/replica/comanda.before", "comanda.db is whole")
	b.run(cleanUp+"sudo systemctl start comanda\n"+replicated("THIRD"), `"accepted"`)

	const damage = "sudo dd if=/dev/zero of=/var/lib/comanda/comanda.db bs=4096 seek=1 count=200 conv=notrunc"
	last := "THIRD"
	for i, accident := range []string{damage, "sudo rm -r /var/lib/comanda"} {
		b.run("sudo systemctl stop comanda litestream\n"+accident+"\n"+restore+"comanda doctor\n"+order(last), `"duplicate"`)
		last = fmt.Sprint("AFTER-", i)
		b.run(cleanUp+replicated(last), `"accepted"`)
	}
}
