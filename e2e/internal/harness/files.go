package harness

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// LabSecrets are the files that the settings name.
var LabSecrets = map[string]string{"lab.token": "ck_laboratory:cs_laboratory", "lab.client": "laboratory-id\nlaboratory-secret\n", "lab.secret": strings.Repeat("1ab0", 16)}

// WriteFiles writes texts into dir, each under its name.
func WriteFiles(dir string, files map[string]string) (err error) {
	for name, text := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return err
}
