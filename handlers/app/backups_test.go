package app_test

import (
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

const noBackup = "No backup of the last week"

// showKey asks for a recovery key, and returns it with the form that confirms it.
func (s *tillShop) showKey(form string) (key, kept string) {
	s.Helper()
	page := s.send("POST", "/backups/key", form).has("200 OK", "data:application/octet-stream;base64,").text
	return regexp.MustCompile(`AGE-SECRET-KEY-\w+`).FindString(page), "public=" + regexp.MustCompile(`age1\w+`).FindString(page)
}

// postAs posts from a phone in the shop.
func (s *tillShop) postAs(token, path string) *http.Response {
	s.Helper()
	req, _ := http.NewRequest("POST", here+path, nil)
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("X-Forwarded-For", "192.0.2.77")
	res, err := (&http.Transport{DialContext: s.dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { res.Body.Close() })
	return res
}

func TestADownloadBringsTheShopBack(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "makes and restores a backup")
	inTillShop(t, func(s *tillShop) {
		s.withPlainGateway("")
		s.sellCoffee("1")
		s.page("/").has(noBackup)
		s.page("/metrics").has("comanda_backup_age_seconds +Inf", "comanda_backup_current 0")
		s.send("POST", "/backups/download", "").has("303")
		_, stale := s.showKey("")
		key, kept := s.showKey("")
		s.send("POST", "/backups/key/kept", stale)
		s.page("/backups").lacks("Download a backup")
		s.send("POST", "/backups/key/kept", kept)
		s.page("/backups").has("Download a backup", noBackup).lacks(key)

		s.send("POST", "/backups/download", "").has("200 OK") // by the box's own browser
		time.Sleep(time.Second)
		s.page("/").has(noBackup)
		token := strings.TrimSpace(s.command("token", "add", "phone", "--role", "operate"))
		for _, unread := range []int64{100_000, 1} {
			cut := s.postAs(token, "/backups/download")
			if _, err := io.CopyN(io.Discard, cut.Body, cut.ContentLength-unread); err != nil || cut.StatusCode != http.StatusOK {
				s.Fatalf("%s: %v", cut.Status, err)
			}
			cut.Body.Close()
			time.Sleep(5 * time.Second)
			s.page("/").has(noBackup)
		}
		slow := s.postAs(token, "/backups/download")
		first, _ := io.ReadAll(io.LimitReader(slow.Body, 100))
		time.Sleep(3 * time.Minute) // beyond the server's limits for a request
		rest, err := io.ReadAll(slow.Body)
		if err != nil || slow.ContentLength != int64(len(first)+len(rest)) {
			s.Fatalf("the download of %d bytes: %v", slow.ContentLength, err)
		}
		time.Sleep(time.Second)
		s.page("/").has("The newest copy is a download").lacks(noBackup, "on another disk")
		s.stop()
		if file, _ := os.ReadFile(s.db); strings.Contains(string(file)+s.log.String(), key) {
			s.Error("the box has kept the secret key")
		}
		then := s.env.Now
		s.env.Now = func() time.Time { return then().Add(8 * 24 * time.Hour) }
		s.serve()
		s.page("/").has(noBackup)
		s.page("/metrics").has("comanda_backup_age_seconds 6912") // eight days and some seconds
		s.stop()

		s.dir = s.TempDir()
		s.db = filepath.Join(s.dir, "shop.db")
		restore := "restore " + s.write("download", string(first)+string(rest))
		s.refuses(restore).has("--key-file")
		s.run(restore+" --key-file "+s.write("key.txt", key)).has(`1 order of the shop "centro"`, "settings are now in", "until you confirm that the old box is off")
		s.run("backup --whole " + s.dir + "/again.tar.age").has("verified")
		s.refuses("backup --whole " + s.dir + "/again.tar.age").has("is taken")
		s.serve("--adopt")
		s.page("/settings").has("first.example")
	})
}

func TestScheduledBackupHasItsAgeInTheMetrics(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "makes a backup")
	inTillShop(t, func(s *tillShop) {
		s.stop()
		s.serve("--backup-dir", s.TempDir())
		time.Sleep(time.Hour)
		s.page("/metrics").has("comanda_backup_age_seconds 3", "comanda_backup_current 0")
	})
}

func TestWhoMayHandleBackups(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "hashes passwords")
	inTillShop(t, func(s *tillShop) {
		phrase := url.QueryEscape(theirPhrase)
		s.send("POST", "/settings/accounts", "do=add&name=ana&role=operate&password="+phrase+"&again="+phrase).has("303")
		s.send("POST", "/backups/key", "yours=wrong").has("303").lacks("AGE-SECRET")
		_, kept := s.showKey("yours=" + phrase)
		s.send("POST", "/backups/key/kept", kept)
		stick := s.TempDir()
		s.send("POST", "/backups/stick", "folder="+url.QueryEscape(` "`+stick+`" `))
		s.page("/backups").has(stick, "same disk", noBackup)
		for _, c := range [][2]string{{"operate", "/backups/key"}, {"view", "/backups/download"}, {"view", "/backups/stick"}, {"cashier", "/backups/download"}} {
			token := strings.TrimSpace(s.command("token", "add", c[0]+filepath.Base(c[1]), "--role", c[0]))
			if res := s.postAs(token, c[1]); res.StatusCode != http.StatusForbidden {
				s.Errorf("a token of the role %s gets %s at %s", c[0], res.Status, c[1])
			}
		}
	})
}

func TestTheButtonKeepsScheduledBackups(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "makes several backups")
	dir := t.TempDir()
	inTillShop(t, func(s *tillShop) {
		for range 2 {
			s.send("POST", "/backup", "")
			time.Sleep(time.Second)
		}
		if left, _ := filepath.Glob(dir + "/*.db"); len(left) != 2 || !strings.Contains(left[0], "_0000001_") {
			s.Errorf("left: %q", left)
		}
	}, "--backup-dir", dir, "--backup-keep", "1")
}
