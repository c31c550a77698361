package outbox_test

import (
	"testing"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// A relay's lock file reserves the room for its notes when it is made.
func TestNotesHaveRoomFromTheStart(t *testing.T) {
	pgtest.FileOnly(t, "the ballast")
	testrun.OnlyOn(t, "linux", "its way to reserve and count blocks")
	h, err := openNew(t).NewHolder(t.Context(), 300)
	if err != nil {
		t.Fatal(err)
	}
	if st, err := platform.Stat(h.Path()); err != nil || st.Allocated < 300*outbox.SlotWidth {
		t.Errorf("a new lock file: %v, %v", st, err)
	}
	if err := h.Close(); err != nil {
		t.Error(err)
	}
}
