package repair

import (
	"errors"
	"io/fs"
	"strings"
	"testing"

	"comanda/store/db"
)

func TestAFolderThatTakesNoWriteIsExplained(t *testing.T) {
	err := explain("shop/comanda.db", &fs.PathError{Op: "mkdir", Path: "shop/.comanda-partial-1", Err: fs.ErrPermission})
	if !errors.Is(err, db.ErrRefused) || strings.Contains(err.Error(), "mkdir") {
		t.Error(err)
	}
}
