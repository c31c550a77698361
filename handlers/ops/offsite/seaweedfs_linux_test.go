package offsite

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"comanda/handlers/settings/config"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// weed is where .ci/tools installs SeaweedFS.
const weed = "/opt/comanda-seaweedfs/bin/weed"

const manualsBucket = "my-backups"

// newRegionHost is Amazon's in a region that the library does not know. SeaweedFS answers to it.
const newRegionHost = "s3.xx-new-1.amazonaws.com"

// seaweed is a real S3 server on loopback. Its keys adder and reader have the policies of the manual.
type seaweed struct {
	url string
	log testrun.Log
}

func (s *seaweed) settings(keyID string) config.Offsite {
	return config.Offsite{URL: s.url, Bucket: manualsBucket, KeyID: keyID}
}

func loopback() Network {
	return Network{Check: anyAddress, Transport: &http.Transport{DisableKeepAlives: true}}
}

func (s *seaweed) open(keyID string) *Bucket {
	return must(loopback().Bucket(s.settings(keyID), testSecret))
}

// inNewRegion is the same bucket under that name. Whatever the name, it connects to SeaweedFS.
func (s *seaweed) inNewRegion(keyID string) *Bucket {
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(s.url, "http://"))
	}
	network := Network{Check: anyAddress, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
	return must(network.Bucket(config.Offsite{URL: "http://" + newRegionHost, Bucket: manualsBucket, KeyID: keyID}, testSecret))
}

// as is a client for the requests that the box never makes.
func (s *seaweed) as(keyID string) *minio.Client {
	options := &minio.Options{Creds: credentials.NewStaticV4(keyID, testSecret, ""), Region: "us-east-1", Transport: loopback().Transport, MaxRetries: 1}
	return must(minio.New(strings.TrimPrefix(s.url, "http://"), options))
}

// SeaweedFS has names of its own for the requests of a multipart upload, which s3:PutObject covers at Amazon.
const partsPolicy = `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Resource": "arn:aws:s3:::my-backups/comanda/*",
	"Action": ["s3:CreateMultipartUpload", "s3:UploadPart", "s3:CompleteMultipartUpload"]}]}`

// writeAccess writes the keys and their policies.
func writeAccess(dir string) {
	type object = map[string]any
	manual := string(must(os.ReadFile("../../manual/offsite.md")))
	ofManual := regexp.MustCompile("(?s)```json\n([^`]*\"Statement\"[^`]*)```").FindAllStringSubmatch(manual, -1)
	identity := func(name, key string, values ...string) object {
		return object{"name": name, key: values, "credentials": []object{{"accessKey": name, "secretKey": testSecret}}}
	}
	policy := func(name, text string) object { return object{"name": name, "document": json.RawMessage(text)} }
	for name, content := range map[string]object{
		"s3.json": {"identities": []object{
			identity("owner", "actions", "Admin"),
			identity("adder", "policyNames", "add"),
			identity("adder-of-parts", "policyNames", "add", "parts"),
			identity("reader", "policyNames", "read"),
		}},
		"iam.json": {
			"sts":      object{"tokenDuration": "1h", "maxSessionLength": "1h", "issuer": "test", "signingKey": make([]byte, 32)},
			"policy":   object{"defaultEffect": "Deny", "storeType": "memory"},
			"policies": []object{policy("add", ofManual[0][1]), policy("read", ofManual[1][1]), policy("parts", partsPolicy)},
		},
	} {
		check(os.WriteFile(filepath.Join(dir, name), must(json.Marshal(content)), 0o600))
	}
}

func freePorts(n int) (ports []int) {
	for range n {
		l := must(net.Listen("tcp", "127.0.0.1:0"))
		defer l.Close()
		ports = append(ports, l.Addr().(*net.TCPAddr).Port)
	}
	return ports
}

func startSeaweed(t *testing.T) *seaweed {
	if _, err := os.Stat(weed); err != nil {
		t.Skip("SeaweedFS is not installed: run .ci/tools")
	}
	dir := t.TempDir()
	s := new(seaweed)
	writeAccess(dir)
	args := []string{"-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=64", "-volume.max=32", "-filer.localSocket=filer.sock",
		"-s3", "-s3.config=s3.json", "-s3.iam.config=iam.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock",
		"-s3.domainName=" + newRegionHost}
	parts := []string{"s3", "master", "volume", "filer"}
	ports := freePorts(2 * len(parts))
	for i, part := range parts {
		args = append(args, fmt.Sprintf("-%s.port=%d", part, ports[2*i]), fmt.Sprintf("-%s.port.grpc=%d", part, ports[2*i+1]))
	}
	s.url = fmt.Sprint("http://127.0.0.1:", ports[0])
	cmd := exec.Command(weed, args...)
	cmd.Dir = dir
	cmd.Env = []string{"HOME=" + dir, "TMPDIR=" + dir}
	cmd.Stderr = &s.log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		for i, part := range parts { // no flag moves these
			_ = os.Remove(fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", part, ports[2*i+1]))
		}
	})
	var err error
	seen := func() string { return fmt.Sprint(s.log.String(), err) }
	testrun.Wait{Within: time.Minute, Every: 250 * time.Millisecond, Seen: seen}.Await(t, "a bucket", func() bool {
		err = s.as("owner").MakeBucket(t.Context(), manualsBucket, minio.MakeBucketOptions{})
		return err == nil
	})
	return s
}

func TestSeaweedFS(t *testing.T) {
	testrun.Long(t, "starts SeaweedFS")
	server := startSeaweed(t)
	ctx := t.Context()
	wantVersioning := func(want Versioning) {
		t.Helper()
		var got Versioning
		var err error
		seen := func() string { return fmt.Sprint(server.log.String(), got, " ", err) }
		testrun.Wait{Every: time.Second, Seen: seen}.Await(t, "versioning "+string(want), func() bool { // its volumes come after its buckets
			got, err = server.open("adder").test(ctx)
			return got == want
		})
	}
	wantVersioning(VersioningOff)
	check(server.as("owner").EnableVersioning(ctx, manualsBucket))
	wantVersioning(VersioningOn)

	if got, err := server.inNewRegion("adder").test(ctx); got != VersioningOn {
		t.Errorf("requests that are signed anew: %q, %v", got, err)
	}
	if _, err := must(loopback().Bucket(server.settings("adder"), "wrong")).test(ctx); codeOf(err) != Refused {
		t.Errorf("a wrong secret: %v", err)
	}
	if _, err := server.open("reader").test(ctx); codeOf(err) != Refused {
		t.Errorf("an upload with the key that reads: %v", err)
	}
	synctest.Test(t, func(t *testing.T) { // whose clock is in the year 2000
		if _, err := server.open("adder").test(t.Context()); codeOf(err) != WrongClock {
			t.Errorf("a wrong clock: %v", err)
		}
	})

	// A small backup, a large one in one piece, and a large one in parts.
	s := openShop(t, storetest.File(t, "shop.db"), server.settings("adder"), loopback(), testSecret)
	uploadAs := func(keyID string, wantRequests int) {
		t.Helper()
		time.Sleep(time.Second) // the bucket's dates have whole seconds
		s.opt.Settings.KeyID = keyID
		before := len(s.state.get().Sent)
		s.trade(time.Hour)
		if status := s.status(); !status.Newest.Current || len(s.state.get().Sent) != before+wantRequests {
			t.Fatalf("%s\nas %s: %+v", server.log.String(), keyID, s.state.get())
		}
	}
	uploadAs("adder", 1)
	client := storetest.Client(t, s.opt.DB.Path())
	must(client.Exec(`CREATE TABLE bulk AS SELECT randomblob(9000000) AS body`))
	check(client.Close())
	uploadAs("adder", 1)
	uploadAs("adder-of-parts", 2)
	search := must(NewSearch(s.recoveryKey, time.Time{}))
	reader := server.open("reader")
	own := must(reader.Find(ctx, search)).Versions
	if len(own) != 3 || own[0].Bytes <= usualPartBytes || own[2].Bytes > usualPartBytes {
		t.Fatalf("the bucket has %+v", own)
	}

	// The box's key neither lists, reads nor deletes.
	if _, err := server.open("adder").Find(ctx, search); codeOf(err) != Refused {
		t.Errorf("the box's key lists: %v", err)
	}
	var body bytes.Buffer
	save := func(r io.Reader) error { body.Reset(); _, err := body.ReadFrom(r); return err }
	if err := server.open("adder").Download(ctx, own[0], save); codeOf(err) != Refused {
		t.Errorf("the box's key reads: %v", err)
	}
	removeAs := func(keyID string) error {
		return server.as(keyID).RemoveObject(ctx, manualsBucket, own[1].Key, minio.RemoveObjectOptions{})
	}
	if err := removeAs("adder"); minio.ToErrorResponse(err).Code != "AccessDenied" {
		t.Errorf("the box's key deletes: %v", err)
	}

	// They come back from behind an overwrite and a delete marker.
	must(server.open("adder").put(ctx, own[0].Key, io.NewSectionReader(strings.NewReader("junk"), 0, 4)))
	check(removeAs("owner"))
	found := must(reader.Find(ctx, search)).Versions
	if len(found) != 3 {
		t.Fatalf("the bucket now has %+v", found)
	}
	for _, version := range found {
		check(reader.Download(ctx, version, save))
		s.opened(body.Bytes())
	}
}
