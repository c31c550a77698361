// Package overlay writes the files for `go build -overlay`, with which tests and tools build a changed program and leave
// the tree as it is.
package overlay

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// list is the document that the go command reads.
type list struct {
	Replace map[string]string // by a file of the build, the file that is read in its place
}

// Add writes texts into dir, and returns the value for -overlay, which is dir/overlay.json. The keys of texts are the
// files below root that they replace or add. What an earlier call has laid into dir stays.
func Add(dir, root string, texts map[string]string) (string, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	all, err := read(path)
	if err != nil {
		return "", err
	}
	for name, text := range texts {
		replaced := filepath.Join(root, name)
		if all.Replace[replaced] != "" {
			return "", fmt.Errorf("%s is replaced twice", replaced)
		}
		written := filepath.Join(dir, fmt.Sprint(len(all.Replace), "-", filepath.Base(name)))
		if err := os.WriteFile(written, []byte(text), 0o600); err != nil {
			return "", err
		}
		all.Replace[replaced] = written
	}
	document, err := json.Marshal(all)
	if err != nil {
		return "", err
	}
	return path, os.WriteFile(path, document, 0o600)
}

func read(path string) (list, error) {
	all := list{Replace: map[string]string{}}
	document, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	if err != nil {
		return all, err
	}
	err = json.Unmarshal(document, &all)
	return all, err
}
