package page

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"comanda/handlers/text/spreadsheet"
)

const (
	maxUpload      = spreadsheet.MaxBytes*4/3 + 1<<20 // a file in base64, and the other fields
	mostUploadRows = 500                              // rows of one list on a page
	MostUploads    = 3                                // that arrive or wait at the same time
)

// uploadResponseTime replaces the server's write timeout. A long list takes minutes on a slow box, and without a response the
// owner would not know whether it was saved.
const uploadResponseTime = 15 * time.Minute

// WithUpload gives a handler the spreadsheet of its form, when it is its turn and its encoding is known.
func (c *Site) WithUpload(handle func(*Visit, *Upload) error) func(*Visit) error {
	return func(v *Visit) error {
		if c.uploads.Add(1) > MostUploads {
			c.uploads.Add(-1)
			_, _ = io.CopyN(io.Discard, v.Request().Body, maxUpload) // a browser shows no answer before it has sent all
			return Refusal{Status: http.StatusTooManyRequests, Word: "upload.busy"}
		}
		defer c.uploads.Add(-1)
		file, err := v.upload()
		if err != nil {
			return err
		}
		// It fails only for a writer that has no deadline.
		_ = http.NewResponseController(v.Response()).SetWriteDeadline(time.Now().Add(uploadResponseTime))
		select {
		case c.UploadTurn <- struct{}{}:
			defer func() { <-c.UploadTurn }()
			if !file.convertToUTF8() {
				return v.askEncoding(file)
			}
			return handle(v, file)
		case <-v.Request().Context().Done():
			return v.Request().Context().Err()
		}
	}
}

// Upload is a spreadsheet that was sent with a form. The answer's form carries it to the next step, so the server keeps
// no copy, and any process can take that step.
type Upload struct {
	Name   string
	Fields url.Values
	Data   []byte
}

// ReadMultipart reads a form with files into the request. One of more than most bytes is an *http.MaxBytesError. Its rest
// is read too, within the server's time for a request: a browser shows no answer before it has sent all.
func (v *Visit) ReadMultipart(most int64) error {
	r := v.Request()
	body := r.Body
	r.Body = http.MaxBytesReader(nil, body, most)
	err := r.ParseMultipartForm(most)
	_, _ = io.Copy(io.Discard, body)
	return err
}

// upload reads a multipart form with a new file, or with one that Carried wrote. A file beyond the limit is cut one
// byte after it, and spreadsheet.Read refuses it.
func (v *Visit) upload() (*Upload, error) {
	r, bad := v.Request(), Refusal{Status: http.StatusBadRequest, Word: "upload.none"}
	if err := v.ReadMultipart(maxUpload); errors.As(err, new(*http.MaxBytesError)) {
		return nil, Refusal{Status: http.StatusBadRequest, Word: "upload.too_large"}
	} else if err != nil {
		return nil, bad
	}
	u := &Upload{Name: r.PostForm.Get("name"), Fields: r.PostForm}
	var in io.ReadCloser
	in, header, err := r.FormFile("file")
	if err == nil {
		u.Name = header.Filename
	} else if in, err = gzip.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(u.Fields.Get("carried")))); err != nil {
		return nil, bad
	}
	defer in.Close()
	r.MultipartForm.File = nil // or its copy of the file would stay in memory while a list is planned
	if u.Data, err = io.ReadAll(io.LimitReader(in, spreadsheet.MaxBytes+1)); err != nil {
		return nil, bad
	}
	return u, nil
}

// Carried is the file as the value of a hidden field.
func (u *Upload) Carried() string {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(u.Data) // a buffer takes everything
	_ = w.Close()
	return base64.RawURLEncoding.EncodeToString(packed.Bytes())
}

// ColumnChoice is the part of a form in which a person says what each column means.
type ColumnChoice struct {
	Words          string // the prefix of the fields' names in the catalogue
	Fields, Header []string
	Chosen, Found  map[string]string
}

func (u *Upload) ChosenColumns(fields []string) spreadsheet.Choice {
	chosen := spreadsheet.Choice{}
	for _, field := range fields {
		chosen[field] = u.Fields.Get("column_" + field)
	}
	return chosen
}

// Clipped is the beginning of a list, and the number of its other rows.
type Clipped[T any] struct {
	Rows []T
	More int
}

func Clip[T any](all []T) Clipped[T] {
	return Clipped[T]{all[:min(len(all), mostUploadRows)], max(0, len(all)-mostUploadRows)}
}

// Count is the length of the whole list.
func (e Clipped[T]) Count() int { return len(e.Rows) + e.More }

func (l *Language) Remarks(all spreadsheet.Remarks) Clipped[string] {
	some := Clip(all)
	texts := Clipped[string]{More: some.More}
	for _, r := range some.Rows {
		texts.Rows = append(texts.Rows, r.In(l.Code))
	}
	return texts
}

const (
	MostFound   = 20
	MostKeyText = 64 << 10
	// UploadSilence is how long an upload may send nothing. It has no other limit of time.
	UploadSilence = 2 * time.Minute
)
