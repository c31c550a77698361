package secret

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"comanda/handlers/text/textfile"
	"comanda/schema/health"
	"comanda/schema/translate"
)

// MostBytes is how large a file may be.
const MostBytes = 16 << 10

// File is a watched file of secrets.
type File struct{ Watcher }

// Open reads a file and has take bring its text into force, now and whenever it changes. flag names the setting in
// messages. The error says what to do; so must those of take, without a word of the text.
func Open(flag, path string, take func(text []byte) error) (*File, error) {
	text, err := Read(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	if err := take(text); err != nil {
		return nil, translate.Errorf("%s names %s: %w", flag, path, err)
	}
	return &File{Watcher{
		Read:    func() ([][]byte, error) { text, err := Read(path); return [][]byte{text}, err },
		Take:    func(texts [][]byte) error { return take(texts[0]) },
		InForce: [][]byte{text}, Paths: []string{path}, Setting: flag, Private: path,
		Says: Messages{
			Changed:  "the secrets have changed and are in force",
			Refused:  "the secrets were not read again; those of before stay in force",
			AsBefore: "the file of secrets can be read again and is as before",
			Exposed:  "other users of this machine may read the secrets: chmod 600 the file",
		},
	}}, nil
}

// Read takes plain files only: a pipe could be read but once, and might block for ever. A file that is too large is not
// even opened: it might be a database.
func Read(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, Unread(err)
	}
	if !info.Mode().IsRegular() {
		return nil, translate.Errorf("%s is not a plain file: put the secrets into one, so that it can be read again when it changes", path)
	}
	if info.Size() > MostBytes {
		return nil, translate.Errorf("%s is larger than %d bytes, and no file of secrets is", path, MostBytes)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, Unread(err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, MostBytes))
	if err != nil {
		return nil, Unread(err)
	}
	isBinary := !utf8.Valid(text) && bytes.IndexByte(text, 0) < 0 // it may begin like UTF-16, in which a secret has zero bytes
	if !isBinary {
		text = textfile.Decode(text)
	}
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, translate.Errorf("%s is no plain text: save it as UTF-8 (in Notepad, Save as, Encoding)", path)
	}
	return text, nil
}

// Unread does not repeat the file's name: it may be the secret itself, given in place of its file.
func Unread(err error) error {
	return translate.Errorf("the file of secrets can't be read (%w): it must name a file that holds the secret and that this user may read", textfile.Cause(err))
}

// Problems says why the file's content is not in force. It is empty if it is.
func (f *File) Problems() health.List {
	err := f.Err()
	if err == nil {
		return nil
	}
	subject := f.Setting + " " + f.Private // one setting may name a file for each sender
	return health.List{health.New(health.SecretsStale, subject, "Setting", f.Setting, "Error", err)}
}
