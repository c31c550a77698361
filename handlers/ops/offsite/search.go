package offsite

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"comanda/handlers/ops/whole"
)

// folderOf is where the backups for the public half of a recovery key lie.
func folderOf(public string) string {
	sum := sha256.Sum256([]byte(public))
	return fmt.Sprintf("%s%x/", rootFolder, sum[:10])
}

func newObjectKey(public string) string {
	return folderOf(public) + strings.ToLower(rand.Text()) + whole.Suffix
}

var objectName = regexp.MustCompile(`^[a-z2-7]{26,}` + regexp.QuoteMeta(whole.Suffix) + `$`)

// Version is one version of a backup in a bucket.
type Version struct {
	Key, ID string
	At      time.Time // by the bucket's clock
	Bytes   int64
}

// The bounds of one call of Find.
const (
	mostOffered = 30
	mostListed  = 50_000 // over five years of hourly backups
	listWithin  = 40 * time.Second
)

// Search is the state of a search for the backups of a recovery key. A bucket lists by name and not by date, so the newest
// ones are only known when it is complete.
type Search struct {
	Before     time.Time // only versions that the bucket has dated earlier count; zero means all
	Versions   []Version // the newest of them, newest first
	HasEarlier bool      // than those

	folders []string // that are yet to be listed
	after   string   // the key in the first of them at which the listing goes on
}

// NewSearch takes a recovery key as it was saved or typed. Its error is whole.ErrNoKey.
func NewSearch(recoveryKey string, before time.Time) (Search, error) {
	publics, err := whole.PublicKeys(recoveryKey)
	if err != nil {
		return Search{}, err
	}
	s := Search{Before: before}
	for _, public := range publics {
		if folder := folderOf(public); !slices.Contains(s.folders, folder) {
			s.folders = append(s.folders, folder)
		}
	}
	return s, nil
}

// IsComplete reports whether the bucket has been listed to its end.
func (s Search) IsComplete() bool { return len(s.folders) == 0 }

// Find carries a search on, as far as its bounds allow.
func (b *Bucket) Find(ctx context.Context, s Search) (Search, error) {
	return b.find(ctx, s, mostListed)
}

func (b *Bucket) find(ctx context.Context, s Search, most int) (Search, error) {
	ctx, cancel := context.WithTimeout(ctx, listWithin)
	defer cancel()
	s.Versions = slices.Clone(s.Versions)
	listed := 0
	for !s.IsComplete() {
		// The listing can only go on after a whole key. If one key has filled the bound, its further versions are passed over.
		var lastKey, keyBefore string
		isComplete, err := b.list(ctx, s.folders[0], s.after, func(object minio.ObjectInfo) bool {
			if object.Key != lastKey {
				keyBefore = lastKey
				lastKey = object.Key
			}
			s.consider(object)
			listed++
			return listed < most
		})
		if err != nil {
			isOutOfTime := ctx.Err() != nil && listed > 0 // the next call goes on from here
			if !isOutOfTime {
				return Search{}, err
			}
		}
		if !isComplete {
			s.after = cmp.Or(keyBefore, lastKey, s.after)
			return s, nil
		}
		s.folders = s.folders[1:]
		s.after = ""
	}
	return s, nil
}

// list visits the versions in a folder, or its objects if the service has no versions, until visit returns false.
func (b *Bucket) list(ctx context.Context, folder, after string, visit func(minio.ObjectInfo) bool) (isComplete bool, err error) {
	core, g, err := b.client(mostResponse)
	if err != nil {
		return false, err
	}
	walk := func(withVersions bool) (bool, error) {
		options := minio.ListObjectsOptions{Prefix: folder, StartAfter: after, Recursive: true, WithVersions: withVersions}
		for object := range core.ListObjectsIter(ctx, b.name, options) {
			if object.Err != nil {
				return false, object.Err
			}
			if !visit(object) {
				return false, nil
			}
		}
		return true, nil
	}
	isComplete, err = walk(true)
	if isUnimplemented(err) {
		isComplete, err = walk(false)
	}
	if isComplete && ctx.Err() != nil { // the library then ends a listing as if it were whole
		return false, failure(CutOff, ctx.Err())
	}
	return isComplete, g.explain(err)
}

// consider keeps an object if it may be a backup, and is among the newest.
func (s *Search) consider(object minio.ObjectInfo) {
	name, isInFolder := strings.CutPrefix(object.Key, s.folders[0])
	mayBeBackup := isInFolder && objectName.MatchString(name) && !object.IsDeleteMarker && whole.MayBeWhole(object.Size)
	isTooLate := !s.Before.IsZero() && !object.LastModified.Before(s.Before)
	isKnown := slices.ContainsFunc(s.Versions, func(v Version) bool { return v.Key == object.Key && v.ID == object.VersionID })
	if !mayBeBackup || isTooLate || isKnown {
		return
	}
	s.Versions = append(s.Versions, Version{Key: object.Key, ID: object.VersionID, At: object.LastModified, Bytes: object.Size})
	slices.SortStableFunc(s.Versions, func(a, b Version) int { return b.At.Compare(a.At) })
	if len(s.Versions) > mostOffered {
		s.Versions = s.Versions[:mostOffered]
		s.HasEarlier = true
	}
}

// Download passes a version to save. It may take any time, as long as bytes keep coming. Its error is a Failure,
// whole.ErrNoBackup, or that of save.
func (b *Bucket) Download(ctx context.Context, v Version, save func(io.Reader) error) error {
	core, g, err := b.client(max(v.Bytes, mostResponse))
	if err != nil {
		return err
	}
	ctx, stall, stop := withStallTimer(ctx, responseTimeout)
	defer stop()
	body, _, _, err := core.GetObject(ctx, b.name, v.Key, minio.GetObjectOptions{VersionID: v.ID})
	if err != nil {
		return g.explain(err)
	}
	defer body.Close()
	in := bufio.NewReader(stall.watch(body))
	// A restore also takes a bare database, which needs no key. None may come from a bucket.
	err = whole.ErrNoBackup
	if head, _ := in.Peek(len(whole.Magic)); string(head) == whole.Magic { // the guard has noted an error
		err = save(in)
	}
	if g.failure.Code != "" {
		return g.failure
	}
	return err
}
