package spreadsheet

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"path"
	"strings"

	"golang.org/x/net/html/charset"
)

// The limits of a workbook's parts. With them its memory follows from the limits of rows and cells, whatever it holds.
const (
	maxParts  = 10_000 // of the archive; as many sheets and relations
	maxShared = 1_000_000
	maxToken  = 1 << 20 // bytes of one tag, and of one cell's text
	maxDepth  = 64      // of elements within each other
	maxAttrs  = 256
)

// overLimit is the error of a workbook beyond a limit. Any other error means a damaged one.
type overLimit struct{ Remark }

func (e overLimit) Error() string { return e.In("en") }

func over(p Phrase, limits ...any) error { return overLimit{p.With(limits...)} }

// archive is the parts of a workbook, by their names in lower case. Only those with cells, texts and the list of sheets are
// ever unpacked, and each as a stream.
type archive struct {
	parts map[string]*zip.File
	left  budget // two sheets may name one part
}

func openArchive(data []byte) (*archive, error) {
	if bytes.Count(data, []byte("PK\x01\x02")) > maxParts { // archive/zip would list them all
		return nil, over(tooManyParts, maxParts)
	}
	files, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	a, whole := &archive{map[string]*zip.File{}, maxUnzipped}, budget(maxUnzipped)
	for _, part := range files.File {
		if err := whole.take(part.UncompressedSize64); err != nil { // archive/zip refuses a part that is longer than it declares
			return nil, err
		}
		a.parts[partName(part.Name)] = part
	}
	return a, nil
}

func partName(name string) string {
	return path.Join("/", strings.ToLower(strings.ReplaceAll(name, `\`, "/")))
}

// budget is how many bytes may yet be unpacked.
type budget uint64

func (b *budget) take(size uint64) error {
	if budget(size) > *b {
		return over(tooLargeUnzipped, maxUnzipped>>20)
	}
	*b -= budget(size)
	return nil
}

// element is an element of a part at its end.
type element struct {
	xml.StartElement
	text string // of the elements t and v within it, if it is a cell or a shared text
}

func (e element) attr(name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// walk gives visit each element of a part when it ends, so the cells of a row before the row.
func (a *archive) walk(name string, visit func(element) error) error {
	part := a.parts[name]
	if part == nil {
		return zip.ErrFormat
	}
	if err := a.left.take(part.UncompressedSize64); err != nil {
		return err
	}
	in, err := part.Open()
	if err != nil {
		return err
	}
	defer in.Close()
	w, token := walker{visit: visit}, &io.LimitedReader{R: in}
	d := xml.NewDecoder(token)
	for d.CharsetReader = charset.NewReaderLabel; err == nil; {
		var t xml.Token
		token.N = maxToken
		t, err = d.Token()
		if token.N == 0 {
			return over(cellTooLong, maxToken>>20)
		} else if errors.Is(err, io.EOF) {
			return nil
		} else if err == nil {
			err = w.step(t)
		}
	}
	return err
}

type walker struct {
	visit func(element) error
	open  []xml.StartElement
	text  []byte
}

func (w *walker) step(token xml.Token) error {
	switch t := token.(type) {
	case xml.StartElement:
		if w.open = append(w.open, t); len(w.open) > maxDepth || len(t.Attr) > maxAttrs {
			return zip.ErrFormat
		}
		if hasText(t.Name) {
			w.text = w.text[:0]
		}
	case xml.CharData:
		if n := len(w.open); n > 1 && (w.open[n-1].Name.Local == "t" || w.open[n-1].Name.Local == "v") && w.open[n-2].Name.Local != "rPh" { // rPh is a pronunciation
			if w.text = append(w.text, t...); len(w.text) > maxToken {
				return over(cellTooLong, maxToken>>20)
			}
		}
	case xml.EndElement:
		e := element{StartElement: w.open[len(w.open)-1]}
		w.open = w.open[:len(w.open)-1]
		if hasText(t.Name) {
			e.text = string(w.text)
		}
		return w.visit(e)
	}
	return nil
}

func hasText(name xml.Name) bool { return name.Local == "c" || name.Local == "si" }

// related returns the parts that a part names: by the relation's id, and by the last word of its type.
func (a *archive) related(name string) (byID, byType map[string]string, err error) {
	dir, file := path.Split(name)
	byID, byType = map[string]string{}, map[string]string{}
	count := 0
	return byID, byType, a.walk(path.Join(dir, "_rels", file+".rels"), func(e element) error {
		if e.Name.Local != "Relationship" {
			return nil
		}
		to := e.attr("Target")
		if !strings.HasPrefix(to, "/") {
			to = dir + to
		}
		byID[e.attr("Id")], byType[path.Base(e.attr("Type"))] = partName(to), partName(to)
		count++
		if count > maxParts {
			return over(tooManyParts, maxParts)
		}
		return nil
	})
}
