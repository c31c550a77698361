package whole_test

import (
	"context"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"comanda/handlers/ops/offsite"
	"comanda/handlers/ops/offsite/buckettest"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/config"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

// uploading is a shop of some size, and a function that uploads it once. The bucket is in this process, on loopback and
// behind TLS, and keeps no body.
func uploading(b *testing.B, megabytes int) (database *store.DB, upload func()) {
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	database, err := store.Open(b.Context(), whole.GrownFile(b, megabytes), db.Options{})
	check(err)
	b.Cleanup(func() { database.Close() })
	keeper := whole.NewKeeper(database, nil, 1, db.Options{})
	_, public, err := whole.NewKey()
	check(err)
	check(keeper.SetKey(b.Context(), public, "test"))
	bucket := &buckettest.Bucket{DropsBodies: true}
	server := httptest.NewTLSServer(bucket)
	b.Cleanup(server.Close)
	to := config.Offsite{URL: server.URL, Bucket: buckettest.Name, KeyID: buckettest.Adder, SecretFile: filepath.Join(b.TempDir(), "secret")}
	check(os.WriteFile(to.SecretFile, []byte("secret"), 0o600))
	network := offsite.Network{Check: func(string, bool) error { return nil }, Transport: server.Client().Transport}
	options := offsite.Options{DB: database, Keeper: keeper, Settings: to, Network: network, Log: slog.New(slog.DiscardHandler)}

	return database, func() {
		_ = os.Remove(database.Path() + ".offsite.json") // so that an upload is due, and the budget is whole
		before := len(bucket.Backups())
		uploader := offsite.NewUploader(options)
		ctx, stop := context.WithCancel(b.Context())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			uploader.Run(ctx)
		}()
		testrun.Wait{Within: 30 * time.Minute, Every: 20 * time.Millisecond}.Await(b, "an upload", func() bool { return len(bucket.Backups()) > before })
		stop()
		<-ended
	}
}

func BenchmarkSaleDuringUploads(b *testing.B) {
	db, upload := uploading(b, testrun.FullSize(5, 200))
	whole.SellBeside(b, db, upload)
}

func BenchmarkMemoryOfUpload(b *testing.B) {
	_, upload := uploading(b, testrun.FullSize(40, 1000))
	for b.Loop() {
		b.ReportMetric(whole.PeakOf(upload), "upload-MB")
	}
}
