package app_test

import (
	"strings"
	"testing"
)

func TestReportCommandHasCashAsItWasRounded(t *testing.T) {
	inTillShop(t, func(s *tillShop) {
		s.book("sales", `{"id":"a","line_items":[{"name":"Pan","price":"9.60"}],"payments":[{"way":"cash"}]}`)
		report := s.command("report", "day", "--zone", "America/Mexico_City")
		if want := "takings 9.50 MXN: net, with -0.10 from rounding cash\n"; !strings.Contains(report, want) {
			s.Errorf("the report lacks %q:\n%s", want, report)
		}
	})
}
