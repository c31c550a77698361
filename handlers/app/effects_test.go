package app_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/handlers/app"
)

// The tests and the simulation run StandardEffects, and the program runs the map in main.go. An effect that a shop adds
// there has a ticket type of its own, and does not count.
func TestMainHasTheStandardEffects(t *testing.T) {
	entry := regexp.MustCompile(`(?m)^\s*(outbox\.Ticket\w+):(.*)$`)
	entries := func(path string) map[string]string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		all := map[string]string{}
		for _, m := range entry.FindAllStringSubmatch(string(text), -1) {
			all[m[1]] = strings.TrimSpace(m[2])
		}
		return all
	}
	standard := entries("env.go")
	if len(standard) != len(app.StandardEffects()) {
		t.Fatalf("StandardEffects has other entries than %v", standard)
	}
	if diff := cmp.Diff(standard, entries("../../main.go")); diff != "" {
		t.Errorf("-StandardEffects +main.go:\n%s", diff)
	}
}
