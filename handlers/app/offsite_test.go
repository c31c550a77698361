package app_test

import (
	"bytes"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/handlers/ops/offsite/buckettest"
	"comanda/store/lab/testrun"
)

const (
	bucketAddress = "127.0.0.1:9100" // exists only in the rig's memory
	uploadSecret  = "secret/of+the/key/that/adds"
	readSecret    = "secret/of+the/key/that/reads"
)

// reach lets a machine reach a bucket.
func (r *rig) reach(bucket *buckettest.Bucket) {
	l, err := r.listen(bucketAddress)
	if err != nil {
		r.Fatal(err)
	}
	server := &http.Server{Handler: bucket}
	go func() { _ = server.Serve(l) }()
	r.Cleanup(func() { _ = server.Close() })
}

func bucketFields(keyID, secret string, pairs ...string) url.Values {
	f := url.Values{"url": {"http://" + bucketAddress}, "bucket": {buckettest.Name}, "key-id": {keyID}, "secret": {secret}}
	for i := 0; i < len(pairs); i += 2 {
		f.Set(pairs[i], pairs[i+1])
	}
	return f
}

// withBucket makes a recovery key and sets a bucket up, by the pages.
func (s *tillShop) withBucket(bucket *buckettest.Bucket) (recoveryKey string) {
	s.Helper()
	s.reach(bucket)
	recoveryKey, kept := s.showKey("")
	s.send("POST", "/backups/key/kept", kept)
	s.send("POST", "/backups/offsite", bucketFields(buckettest.Adder, uploadSecret).Encode()).has("303 See Other /backups\n")
	time.Sleep(5 * time.Second)
	s.hasUploaded(bucket, 1, "after the set-up")
	return recoveryKey
}

func (s *tillShop) hasUploaded(bucket *buckettest.Bucket, n int, when string) {
	s.Helper()
	if got := len(bucket.Backups()); got != n {
		s.Fatalf("%s the bucket has %d backups, want %d\n%s", when, got, n, s.log.String())
	}
}

// filesWith names the files beside the settings that hold a text. It leaves the open database alone.
func (r *rig) filesWith(text string) (names []string) {
	_ = filepath.WalkDir(r.dir, func(name string, entry os.DirEntry, _ error) error {
		isDatabase := name == r.db || strings.HasPrefix(name, r.db+"-") || strings.HasPrefix(name, r.db+".watermark-")
		if entry != nil && entry.Type().IsRegular() && !isDatabase && strings.Contains(readFile(r.T, name), text) {
			names = append(names, name)
		}
		return nil
	})
	return names
}

func TestABucketIsTestedBeforeItIsSaved(t *testing.T) {
	testrun.Slow(t, "starts a server")
	inTillShop(t, func(s *tillShop) {
		save := func(pairs ...string) shown {
			s.Helper()
			return s.send("POST", "/backups/offsite", bucketFields(buckettest.Adder, uploadSecret, pairs...).Encode()).has("422").lacks(uploadSecret)
		}
		save().has("without a recovery key")
		_, kept := s.showKey("")
		s.send("POST", "/backups/key/kept", kept)
		save().has("The provider can't be reached")
		s.reach(&buckettest.Bucket{IsUnversioned: true})
		save("url", "http://bucket.test").has("does not connect to that address", "plain http")
		save("url", "https://user:hush@bucket.test").has("address alone").lacks("hush")
		save("bucket", `"><b>`).has("3 to 63 letters").lacks(`"><b>`)
		save("secret", "a\nb").has("secret again")
		save("bucket", "bocks").has("no bucket of that name", `value="bocks"`)
		save("region", "eu-west-1").has("another region", "region us-east-1")
		save("key-id", buckettest.Reader).has("refuses this access key")
		save("key-id", buckettest.Asker, "url", " HTTP://"+bucketAddress+"/books/ ", "bucket", "s3://books/").has("versioning is off")
		if files := append(s.filesWith(uploadSecret), s.filesWith("[offsite]")...); files != nil {
			s.Errorf("refused forms have left %q", files)
		}
	})
}

func TestADayWithABucket(t *testing.T) {
	testrun.Slow(t, "makes several backups")
	inTillShop(t, func(s *tillShop) {
		bucket := new(buckettest.Bucket)
		s.withBucket(bucket)
		s.page("/backups").has("Every 1 h while the shop trades", bucketAddress+"/books", "could not check the bucket's versioning")
		s.sellCoffee("1")
		time.Sleep(10 * time.Minute)
		s.page("/").has("The off-site copy is 10 min old.").lacks(noBackup, "The newest copy on another disk")
		s.book("drawer", `{"id":"z","kind":"closing","amount":"20"}`)
		time.Sleep(5 * time.Second)
		s.hasUploaded(bucket, 2, "after a closing")
		s.sellCoffee("2")
		s.stop()
		s.hasUploaded(bucket, 3, "after a stop")
		s.serve()

		bucket.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
			_, _ = io.Copy(io.Discard, r.Body)
			<-r.Context().Done()
			return true
		})
		s.book("drawer", `{"id":"y","kind":"closing","amount":"20"}`)
		time.Sleep(5 * time.Second)
		s.page("/backups").has("is being uploaded now")
		began := time.Now()
		s.sellCoffee("3")
		s.send("POST", "/backups/download", "").has("200 OK", "age-encryption.org")
		s.stop()
		if took := time.Since(began); took > 10*time.Second {
			s.Errorf("beside a bucket that hangs, a sale, a download and a stop take %v", took)
		}
		s.serve()
		time.Sleep(3*time.Hour + 10*time.Minute)
		s.page("/readyz").has("200 OK", "the off-site backup has been failing for hours (cut_off)")
		s.page("/backups").has("broke off or stood still")

		bucket.Intercept(nil)
		s.send("POST", "/backups/offsite", "do=now")
		time.Sleep(5 * time.Second)
		s.hasUploaded(bucket, 4, "on request")
		s.page("/readyz").lacks("off-site")

		for _, text := range []string{s.log.String(), s.page("/backups/offsite").text, s.command("sql", "SELECT * FROM operator_log")} {
			if strings.Contains(text, uploadSecret) {
				s.Errorf("the secret stands in %s", text)
			}
		}
		if files := s.filesWith(uploadSecret); len(files) != 1 || !strings.HasSuffix(files[0], ".secret") {
			s.Errorf("the secret lies in %q", files)
		}
		s.send("POST", "/backups/offsite", "do=stop").has("303")
		s.page("/backups").has("Set up a bucket")
		s.sellCoffee("4")
		s.stop()
		s.hasUploaded(bucket, 4, "after it was given up")
	})
}

func TestAGroundedFileUploadsNothing(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	inTillShop(t, func(s *tillShop) {
		bucket := new(buckettest.Bucket)
		s.withBucket(bucket)
		s.stop()
		s.exec(`CREATE TABLE own (name TEXT)`)
		s.env.Machine = "another"
		s.env.Boot = func() (string, int64) { return "another boot", 0 }
		time.Sleep(2 * time.Hour)
		requests := len(bucket.Requests())
		s.serve()
		s.send("POST", "/backups/offsite", "do=now")
		s.send("POST", "/backups/offsite", bucketFields(buckettest.Adder, uploadSecret).Encode())
		time.Sleep(time.Minute)
		s.stop()
		if all := bucket.Requests(); len(all) != requests {
			s.Errorf("another machine's file sends %q", all[requests:])
		}
	})
}

func (o *owner) findInBucket(f url.Values) shown {
	o.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for name := range f {
		_ = form.WriteField(name, f.Get(name))
	}
	_ = form.Close()
	return o.do("POST", "/restore/bucket", form.FormDataContentType(), &body)
}

func (o *owner) openVersion(list shown) shown {
	o.Helper()
	return o.post("/restore/bucket/act", "do=open&version="+url.QueryEscape(list.value("version")))
}

// The boxes' clocks are 91 years ahead of the bucket's.
func TestAStolenBox(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		bucket, stolen := new(buckettest.Bucket), newBox()
		stolen.write("shop.toml", "managed = true\n")
		stolen.serve("--shop", "centro")
		recoveryKey := stolen.withBucket(bucket)
		stolen.order(here, "ORD-1")
		time.Sleep(time.Minute)
		stolen.stop()
		stolen.hasUploaded(bucket, 2, "after the stop")
		time.Sleep(time.Hour)
		theft := time.Now()
		time.Sleep(time.Hour)
		last := bucket.Backups()[1]
		spoilt := bytes.Clone(last.Body)
		spoilt[len(spoilt)/2]++
		bucket.Add(buckettest.Object{Key: last.Key, Body: spoilt})
		bucket.Add(buckettest.Object{Key: path.Dir(last.Key) + "/ransom-note.txt", Body: []byte("pay")})

		b := newBox()
		b.reach(bucket)
		b.serve()
		o := b.atTheBox()
		o.get("/restore").has(`href="/restore/bucket"`)
		o.get("/restore/bucket").has("If the box was stolen", "Change the keys of your payment gateway")
		o.findInBucket(bucketFields(buckettest.Reader, readSecret, "key", "none")).has("422", "typing error")
		o.findInBucket(bucketFields(buckettest.Reader, readSecret, "key", recoveryKey, "before", "yesterday")).has("422", "both the date and the time")
		o.findInBucket(bucketFields(buckettest.Adder, uploadSecret, "key", recoveryKey)).has("422", "refuses this access key", "The recovery key that you gave")
		list := o.findInBucket(bucketFields(buckettest.Reader, readSecret)).has("200 OK").lacks(readSecret, recoveryKey, "ransom", "2091")
		if n := len(regexp.MustCompile(`name="version"`).FindAllString(list.text, -1)); n != 3 {
			t.Errorf("%d versions are offered: %s", n, list.read())
		}
		o.openVersion(list).has("at /restore/bucket", "is no backup of yours")
		o.post("/restore/bucket/act", "do=open&version=comanda/other:v0").has("Nothing was done")
		zone, _ := time.LoadLocation("America/Mexico_City")
		list = o.post("/restore/bucket/act", "do=before&before="+theft.In(zone).Format("2006-01-02T15:04"))

		bucket.Intercept(func(http.ResponseWriter, *http.Request) bool { time.Sleep(10 * time.Second); return false })
		o.openVersion(list).has("Nothing is replaced yet", "<progress")
		time.Sleep(10 * time.Second)
		bucket.Intercept(nil)
		opened := o.get("/restore/bucket").has("at /restore ", "centro")

		requests := len(bucket.Requests())
		o.act(opened, "look")
		time.Sleep(time.Minute)
		if all := bucket.Requests(); len(all) != requests {
			t.Errorf("a backup that is looked at sends %q", all[requests:])
		}
		o.post("/restore/act", "do=leave")
		o.act(o.get("/restore"), "restore").has("at /attention", "If the box was stolen")
		o.get("/orders/ORD-1").has("200 OK")
		o.get("/restore/bucket").has(`name="secret"`).lacks(`name="version"`, "The recovery key that you gave")
		time.Sleep(5 * time.Second)
		b.hasUploaded(bucket, 4, "with the backup's own settings")
		b.stop()
		b.isTidy()
		if text := fmt.Sprint(b.filesWith(readSecret), b.filesWith(recoveryKey)); text != "[] []" || strings.Contains(b.log.String(), readSecret) {
			t.Errorf("the key that reads or the recovery key is kept: %s", text)
		}
	})
}

func TestALostFileComesBackFromTheBucket(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		bucket, b := new(buckettest.Bucket), newBox()
		b.env.NoBallast = false // the trace by which the loss is noticed
		b.write("shop.toml", "managed = true\n")
		b.serve("--shop", "centro")
		b.ask("PUT", here+"/api/articles/A", `{"name":"Café","price":"20.00","currency":"MXN"}`)
		recoveryKey := b.withBucket(bucket)
		b.order(here, "ORD-1")
		time.Sleep(time.Minute)
		b.stop()
		if err := os.Remove(b.db); err != nil {
			t.Fatal(err)
		}
		b.serve()
		o := b.atTheBox()
		o.get("/").has("file is gone", `href="/restore/bucket"`)
		o.get("/restore/bucket").has(`value="http://`+bucketAddress+`"`, `value="books"`).lacks(`value="adder"`)
		opened := o.openVersion(o.findInBucket(bucketFields(buckettest.Reader, readSecret, "key", recoveryKey)))
		b.hasUploaded(bucket, 2, "while the file is lost")
		o.act(opened, "restore").has("at /attention")
		o.get("/orders/ORD-1").has("200 OK")
	})
}
