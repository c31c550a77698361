package console

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"comanda/handlers/spreadsheet"
)

const (
	maxUpload      = spreadsheet.MaxBytes*4/3 + 1<<20 // a file in base64, and the other fields
	mostUploadRows = 500                              // rows of one list on a page
	mostUploads    = 3                                // that arrive or wait at the same time
)

// uploads bound the memory of all spreadsheets together: few are held, and one at a time is read and shown.
type uploads struct {
	held    atomic.Int32
	reading chan struct{} // has room for one
}

// withUpload gives a handler the spreadsheet of its form, when it is its turn.
func (c *Console) withUpload(handle func(*visit, *upload) error) func(*visit) error {
	return func(v *visit) error {
		if c.uploads.held.Add(1) > mostUploads {
			c.uploads.held.Add(-1)
			_, _ = io.CopyN(io.Discard, v.Request().Body, maxUpload) // a browser shows no answer before it has sent all
			return refusal{status: http.StatusTooManyRequests, word: "upload.busy"}
		}
		defer c.uploads.held.Add(-1)
		file, err := v.upload()
		if err != nil {
			return err
		}
		select {
		case c.uploads.reading <- struct{}{}:
			defer func() { <-c.uploads.reading }()
			return handle(v, file)
		case <-v.Request().Context().Done():
			return v.Request().Context().Err()
		}
	}
}

// upload is a spreadsheet that was sent with a form. The answer's form carries it to the next step, so the server keeps
// no copy, and any process can take that step.
type upload struct {
	Name   string
	Fields url.Values
	data   []byte
}

// multipartForm reads a form with files into the request. One of more than most bytes is an *http.MaxBytesError. Its rest
// is read too, within the server's time for a request: a browser shows no answer before it has sent all.
func (v *visit) multipartForm(most int64) error {
	r := v.Request()
	body := r.Body
	r.Body = http.MaxBytesReader(nil, body, most)
	err := r.ParseMultipartForm(most)
	_, _ = io.Copy(io.Discard, body)
	return err
}

// upload reads a multipart form with a new file, or with one that Carried wrote. A file beyond the limit is cut one
// byte after it, and spreadsheet.Read refuses it.
func (v *visit) upload() (*upload, error) {
	r, bad := v.Request(), refusal{status: http.StatusBadRequest, word: "upload.none"}
	if err := v.multipartForm(maxUpload); errors.As(err, new(*http.MaxBytesError)) {
		return nil, refusal{status: http.StatusBadRequest, word: "upload.too_large"}
	} else if err != nil {
		return nil, bad
	}
	u := &upload{Name: r.PostForm.Get("name"), Fields: r.PostForm}
	var in io.ReadCloser
	in, header, err := r.FormFile("file")
	if err == nil {
		u.Name = header.Filename
	} else if in, err = gzip.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(u.Fields.Get("carried")))); err != nil {
		return nil, bad
	}
	defer in.Close()
	if u.data, err = io.ReadAll(io.LimitReader(in, spreadsheet.MaxBytes+1)); err != nil {
		return nil, bad
	}
	return u, nil
}

// Carried is the file as the value of a hidden field.
func (u *upload) Carried() string {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(u.data) // a buffer takes everything
	_ = w.Close()
	return base64.RawURLEncoding.EncodeToString(packed.Bytes())
}

// columnChoice is the part of a form in which a person says what each column means.
type columnChoice struct {
	Words          string // the prefix of the fields' names in the catalogue
	Fields, Header []string
	Chosen, Found  map[string]string
}

func (u *upload) chosenColumns(fields []string) spreadsheet.Choice {
	chosen := spreadsheet.Choice{}
	for _, field := range fields {
		chosen[field] = u.Fields.Get("column_" + field)
	}
	return chosen
}

// clipped is the beginning of a list, and the number of its other rows.
type clipped[T any] struct {
	Rows []T
	More int
}

func clip[T any](all []T) clipped[T] {
	return clipped[T]{all[:min(len(all), mostUploadRows)], max(0, len(all)-mostUploadRows)}
}

// Count is the length of the whole list.
func (e clipped[T]) Count() int { return len(e.Rows) + e.More }

func (l *language) remarks(all spreadsheet.Remarks) clipped[string] {
	some := clip(all)
	texts := clipped[string]{More: some.More}
	for _, r := range some.Rows {
		texts.Rows = append(texts.Rows, r.In(l.code))
	}
	return texts
}
