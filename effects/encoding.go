package effects

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
)

// maxCodings bounds the work that one Content-Encoding can ask for.
const maxCodings = 4

// decompressed undoes a body's Content-Encoding. It stops as soon as it has more than most bytes. A body that can't be
// decoded is returned as it came.
func decompressed(body []byte, h http.Header, most int) (_ []byte, ok bool) {
	codings := strings.Fields(strings.ReplaceAll(strings.Join(h.Values("Content-Encoding"), ","), ",", " "))
	if len(codings) > maxCodings {
		return body, false
	}
	content := body
	for _, coding := range slices.Backward(codings) {
		if len(content) == 0 || len(content) > most {
			break
		}
		r, err := decompressor(strings.ToLower(coding), content)
		if err != nil {
			return body, false
		}
		content, err = io.ReadAll(io.LimitReader(r, int64(most)+1))
		if err != nil {
			return body, false
		}
	}
	return content, true
}

func decompressor(coding string, content []byte) (io.Reader, error) {
	switch coding {
	case "identity", "none", "utf-8", "utf8": // only the first is standard, but none of them names a compression
		return bytes.NewReader(content), nil
	case "gzip", "x-gzip":
		return gzip.NewReader(bytes.NewReader(content))
	case "deflate":
		r, err := zlib.NewReader(bytes.NewReader(content))
		if errors.Is(err, zlib.ErrHeader) { // some servers leave out the zlib wrapper
			return flate.NewReader(bytes.NewReader(content)), nil
		}
		return r, err
	}
	return nil, errors.New("unknown content coding")
}
