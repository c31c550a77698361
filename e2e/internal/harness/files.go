package harness

import (
	"context"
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

// ForgetOriginal lets a copy of a stopped database of today's schema start as if it were the original.
func ForgetOriginal(ctx context.Context, file string) error {
	o, err := OpenOutside(file)
	if err != nil {
		return err
	}
	_, err = o.Exec(ctx, `UPDATE home SET inode = 0, born_at = 0`)
	return errors.Join(err, o.Close())
}
