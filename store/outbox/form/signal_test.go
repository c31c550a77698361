package form

import (
	"strings"
	"testing"
)

func TestReadSignal(t *testing.T) {
	for payload, want := range map[string]string{
		`{"run":"r","signal":"s"}`:                                  "null",
		`{"run":"r","signal":"s","data":{ "sum": 1.10, "a": "<" }}`: `{"sum":1.10,"a":"<"}`,

		`{"run":"r"}`:                        "",
		`{"run":7,"signal":"s"}`:             "",
		`{"run":"r\u0000","signal":"s"}`:     "",
		`{"run":"r","run":"q","signal":"s"}`: "",
		`{"run":"r","signal":"s","Data":1}`:  "",
		`{"run":"r","signal":"s"} 1`:         "",
		`{"run":"r","signal":"s"`:            "",
		`[]`:                                 "",

		`{"run":"r","signal":"s","data":"` + strings.Repeat("x", largestData) + `"}`: "",
	} {
		s, err := ReadSignal(TicketSignal, payload)
		if string(s.Data) != want || (err != nil) != (want == "") {
			t.Errorf("%.60s gives %.60s and %v, want %s", payload, s.Data, err, want)
		}
	}
}
