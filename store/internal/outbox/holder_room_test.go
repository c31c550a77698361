package outbox_test

import (
	"os"
	"syscall"
	"testing"

	"comanda/store/internal/outbox"
	"comanda/store/pgtest"
)

// A relay's lock file reserves the room for its notes when it is made.
func TestNotesHaveRoomFromTheStart(t *testing.T) {
	pgtest.FileOnly(t, "the ballast")
	h, err := openNew(t).NewHolder(t.Context(), 300)
	if err != nil {
		t.Fatal(err)
	}
	if st, err := os.Stat(h.Path()); err != nil || st.Sys().(*syscall.Stat_t).Blocks*512 < 300*outbox.SlotWidth {
		t.Errorf("a new lock file: %v, %v", st, err)
	}
	if err := h.Close(); err != nil {
		t.Error(err)
	}
}
