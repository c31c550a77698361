package platform

import "testing"

func TestFileThatWasMadeWithAModeIsProtected(t *testing.T) {
	file := newFile(t, "shop.db", "")
	wal := newFile(t, "shop.db-wal", "")
	noError(t, Protect(file))
	noError(t, CopyACL(wal, file))
	for _, path := range []string{file, wal} {
		mode, _, err := Exposure(path)
		noError(t, err)
		if mode&0o077 != 0 {
			t.Errorf("%s has the mode %v", path, mode)
		}
	}
}
