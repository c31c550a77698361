package console

import (
	"testing"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func TestWhoSpeaksSpanish(t *testing.T) {
	t.Parallel()
	es := library.ReadLanguages(time.UTC)["es"]
	for _, c := range []struct{ stored, onPages, inLog string }{
		{"console as lupe from 127.0.0.1", "lupe", "lupe (127.0.0.1)"},
		{"console ::1", "la consola", "la consola (::1)"},
		{"console with the code from 192.0.2.7", "quien tenía el código del equipo", "quien tenía el código del equipo (192.0.2.7)"},
		{"api token office from 192.0.2.7", "el token office", "el token office (192.0.2.7)"},
		{"api 127.0.0.1", "la API", "la API (127.0.0.1)"},
		{"beto at till del fondo", "beto en la caja del fondo", "beto en la caja del fondo"},
		{"at till 1", "la caja 1", "la caja 1"},
		{"cli root", "root en una terminal", "root en una terminal"},
		{"start", "start", "comanda, al arrancar"}, // beside an article it is a user's name
		{"eva", "eva", "eva"},
	} {
		onPages, inLog := es.Who(c.stored), es.LoggedWho(outbox.OperatorAction{Who: c.stored})
		if onPages != c.onPages || inLog != c.inLog {
			t.Errorf("%q reads %q and %q, want %q and %q", c.stored, onPages, inLog, c.onPages, c.inLog)
		}
	}
}

func TestDoubtOfTheClockSpeaksSpanish(t *testing.T) {
	t.Parallel()
	es := library.ReadLanguages(time.UTC)["es"]
	got := es.Moment(views.Moment{Kind: "clock", Phrase: "clock", Names: []any{"Event", "E-1"}, Detail: shop.ClockUnsynchronised})
	if got != "La hora del equipo no era confiable cuando llegó el evento E-1: no estaba sincronizada" {
		t.Errorf("the moment reads %q", got)
	}
}
