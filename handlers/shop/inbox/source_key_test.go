package inbox

import (
	"context"
	"log/slog"
	"testing"
)

// ownAPI is another program's API with a key, as the released interface had it.
type ownAPI struct {
	API
	watched bool
}

func (*ownAPI) Trouble() string { return "the key's file is empty" }

func (a *ownAPI) Watch(context.Context, *slog.Logger) { a.watched = true }

func TestKeyOfAnotherProgramsAPIIsWatched(t *testing.T) {
	api := new(ownAPI)
	s := &Source{API: api}
	s.Watch(t.Context(), slog.New(slog.DiscardHandler))
	if !api.watched {
		t.Error("its key is not read again")
	}
	if got := s.Problems().String(); got != api.Trouble() {
		t.Errorf("its trouble is %q", got)
	}
}
