package queue

import (
	"errors"
	"strings"
	"testing"
	"time"
)

type line struct{ Cents int }

type order struct {
	line
	ID    string `json:"id"`
	Note  string `json:"note,omitempty"`
	Gift  *line
	Lines []line
	At    time.Time
}

type panicking struct{ N int }

func (*panicking) UnmarshalJSON([]byte) error { panic("a bug") }

func TestDecodeGivesNoZeroValueByMistake(t *testing.T) {
	for _, c := range []struct {
		task          Task
		text, refusal string
	}{
		{new(Effect[order]), `{"id":"1","other":null}`, ""},
		{new(Effect[order]), `{"cents":0,"other":1}`, ""},
		{new(Effect[order]), `{}`, "empty object"},
		{new(Effect[struct {
			N int `json:",omitempty"`
		}]), `{}`, ""},
		{new(Effect[order]), `{"note":null,"Gift":null,"Lines":null,"id":"null"}`, ""},
		{new(Effect[*order]), `null`, ""},
		{new(Effect[struct{}]), `[1]`, ""},
		{new(Effect[Undo[order, struct{}]]), `{"input":{"id":"1"},"result":null}`, ""},
		{new(Effect[End[order]]), `{"run":"1","output":null,"failed_step":null,"error":{"cause":"cancelled","status":null,"message":null}}`, ""},
		{new(Effect[order]), `{"id":1}`, "cannot unmarshal number"},
		{new(Effect[order]), `{"Cents":1.5}`, "cannot unmarshal number"},
		{new(Effect[order]), `null`, "null at .:"},
		{new(Effect[int]), `null`, "null at .:"},
		{new(Effect[order]), `{"id":"1","cents":null}`, "null at .cents"},
		{new(Effect[order]), `{"At":null}`, "null at .At"},
		{new(Effect[order]), `{"Lines":[{"Cents":1},{"Cents":null}]}`, "null at .Lines[1].Cents"},
		{new(Effect[order]), `{"input":{"id":"1"},"result":{}}`, "no field for any of the members input, result"},
		{new(Effect[*order]), `{"input":1}`, "no field"},
		{new(Effect[panicking]), `{}`, "a bug"},
	} {
		err := c.task.checkPayload(c.text)
		if c.refusal == "" && err == nil {
			continue
		}
		if c.refusal == "" || !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%T, %s: %v, want %q", c.task, c.text, err, c.refusal)
		}
	}
}

func TestEncodeRefusesAValueThatWouldBeLost(t *testing.T) {
	if _, _, err := encode(struct{ cents int }{5}); !errors.Is(err, ErrInvalid) {
		t.Errorf("unexported fields: %v", err)
	}
	if _, _, err := encode(struct{ Err error }{errors.New("text")}); !errors.Is(err, ErrInvalid) {
		t.Errorf("an interface that can't be decoded: %v", err)
	}
}
