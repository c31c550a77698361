package offsite

import (
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"io"
	"time"

	"github.com/minio/minio-go/v7"

	"comanda/store/wake"
)

const (
	usualPartBytes = 8 << 20
	mostParts      = 10_000 // as S3 has it

	responseTimeout = time.Minute
	slowestLink     = 8_000 // bytes a second; a request that is slower counts as hanging

	mostTries      = 5 // of one request of a multipart upload
	firstPartPause = 15 * time.Second
)

func timeFor(bytes int64) time.Duration {
	return responseTimeout + time.Duration(bytes/slowestLink)*time.Second
}

// stallTimer ends a transfer that stands still.
type stallTimer struct {
	timer *time.Timer
	after time.Duration
}

// withStallTimer returns a context that ends when the timer's reader has not been read for some time.
func withStallTimer(ctx context.Context, after time.Duration) (context.Context, stallTimer, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	s := stallTimer{timer: time.AfterFunc(after, cancel), after: after}
	return ctx, s, func() {
		s.timer.Stop()
		cancel()
	}
}

func (s stallTimer) watch(r io.Reader) io.Reader { return io.TeeReader(r, s) }

// Write puts the timer off.
func (s stallTimer) Write(p []byte) (int, error) {
	s.timer.Reset(s.after)
	return len(p), nil
}

// checksums let the bucket refuse a body that has not arrived whole. Every service checks one of the two.
func checksums(body *io.SectionReader) (md5Base64, sha256Hex string, err error) {
	weak := md5.New()
	strong := sha256.New()
	if _, err := io.Copy(io.MultiWriter(weak, strong), fromStart(body)); err != nil {
		return "", "", failure(NotMade, err)
	}
	return base64.StdEncoding.EncodeToString(weak.Sum(nil)), hex.EncodeToString(strong.Sum(nil)), nil
}

// fromStart is a reader of its own, since the transport may still be reading that of a failed request.
func fromStart(body *io.SectionReader) *io.SectionReader {
	return io.NewSectionReader(body, 0, body.Size())
}

// put uploads an object in one request.
func (b *Bucket) put(ctx context.Context, key string, body *io.SectionReader) (versionID string, err error) {
	md5Sum, sha256Sum, err := checksums(body)
	if err != nil {
		return "", err
	}
	ctx, stall, stop := withStallTimer(ctx, timeFor(usualPartBytes)) // the system's buffers may hold that much
	defer stop()
	err = b.call(ctx, timeFor(body.Size()), func(ctx context.Context, core *minio.Core) error {
		// The option only turns off the signing of chunks, which not every service takes.
		options := minio.PutObjectOptions{DisableContentSha256: true}
		info, err := core.PutObject(ctx, b.name, key, stall.watch(fromStart(body)), body.Size(), md5Sum, sha256Sum, options)
		versionID = info.VersionID
		return err
	})
	return versionID, err
}

// spendFunc is called before some bytes are sent. left counts those, and all that must follow. An error ends the upload.
type spendFunc func(bytes, left int64) error

// upload adds an object, which the bucket has only if it returns nil. One that is larger than a part goes in parts, so a
// broken connection costs one of them.
func (b *Bucket) upload(ctx context.Context, key string, body *io.SectionReader, partBytes int64, spend spendFunc) (versionID string, err error) {
	inOnePiece := func() (string, error) {
		if err := spend(body.Size(), body.Size()); err != nil {
			return "", err
		}
		return b.put(ctx, key, body)
	}
	if body.Size() <= partBytes {
		return inOnePiece()
	}
	m := multipart{Bucket: b, key: key}
	err = m.begin(ctx)
	if codeOf(err) == Refused { // at some services, such as SeaweedFS, the right to add objects does not cover parts
		if _, err := b.probe(ctx); err != nil {
			return "", err
		}
		return inOnePiece()
	}
	if err != nil {
		return "", err
	}
	versionID, err = m.send(ctx, body, max(partBytes, body.Size()/mostParts+1), spend)
	if err == nil {
		return versionID, nil
	}
	if ctx.Err() == nil { // an ended context allows no further request
		m.abort(ctx)
	}
	return versionID, err
}

// multipart is one multipart upload.
type multipart struct {
	*Bucket
	key, id string
	parts   []minio.CompletePart
}

func (m *multipart) begin(ctx context.Context) error {
	return m.call(ctx, responseTimeout, func(ctx context.Context, core *minio.Core) (err error) {
		m.id, err = core.NewMultipartUpload(ctx, m.name, m.key, minio.PutObjectOptions{})
		return err
	})
}

func (m *multipart) send(ctx context.Context, body *io.SectionReader, partBytes int64, spend spendFunc) (versionID string, err error) {
	for offset := int64(0); offset < body.Size(); offset += partBytes {
		left := body.Size() - offset
		part := io.NewSectionReader(body, offset, min(partBytes, left))
		err := retry(ctx, func() error {
			if err := spend(part.Size(), left); err != nil {
				return err
			}
			return m.sendPart(ctx, part)
		})
		if err != nil {
			return "", err
		}
	}
	err = retry(ctx, func() error {
		// A service may take minutes to join the parts.
		return m.call(ctx, 15*time.Minute, func(ctx context.Context, core *minio.Core) error {
			info, err := core.CompleteMultipartUpload(ctx, m.name, m.key, m.id, m.parts, minio.PutObjectOptions{})
			versionID = info.VersionID
			return err
		})
	})
	return versionID, err
}

func (m *multipart) sendPart(ctx context.Context, part *io.SectionReader) error {
	md5Sum, sha256Sum, err := checksums(part)
	if err != nil {
		return err
	}
	return m.call(ctx, timeFor(part.Size()), func(ctx context.Context, core *minio.Core) error {
		number := len(m.parts) + 1
		options := minio.PutObjectPartOptions{Md5Base64: md5Sum, Sha256Hex: sha256Sum, DisableContentSha256: true}
		sent, err := core.PutObjectPart(ctx, m.name, m.key, m.id, number, fromStart(part), part.Size(), options)
		if err != nil {
			return err
		}
		m.parts = append(m.parts, minio.CompletePart{PartNumber: number, ETag: sent.ETag})
		return nil
	})
}

// abort may be refused to a credential that only adds. The bucket's lifecycle rule then removes the parts.
func (m *multipart) abort(ctx context.Context) {
	_ = m.call(ctx, responseTimeout, func(ctx context.Context, core *minio.Core) error {
		return core.AbortMultipartUpload(ctx, m.name, m.key, m.id)
	})
}

// retry repeats a request after a transient failure, with a backoff.
func retry(ctx context.Context, request func() error) error {
	for try := 1; ; try++ {
		err := request()
		if !isTransient(err) || try == mostTries {
			return err
		}
		if wake.Sleep(ctx, firstPartPause<<(try-1)) != nil {
			return err
		}
	}
}
