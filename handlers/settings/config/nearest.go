package config

import "comanda/schema/ident"

// Nearest is [ident.Nearest].
func Nearest(word string, known []string) string { return ident.Nearest(word, known) }
