// Package config reads comanda.toml: the sources of orders, the targets and effects, the classification, the centre, and
// settings that could be flags.
//
// Invariants, and the tests that hold them:
//
//   - every problem of a file is told at once, with its line and what to do: TestProblems
//   - a relative path counts from the file's folder: TestPathsCountFromTheFile
//   - no message repeats a value that may be a secret: TestSecretsAreNotRepeated
//
// # Files and variables
//
//   - Settings, secrets, certificates and saved messages may be in UTF-8 or in UTF-16 with a byte order mark, with either kind
//     of line end. The console saves settings as UTF-8. In an ANSI file, settings with accents are refused, and a
//     secret is taken byte for byte.
//   - A misspelt variable of a target, such as COMANDA_REFUND_ULR, is refused. Otherwise its effects would only be simulated.
//     Flags that confirm an action, such as --yes, have no variable. prove, demo, drill and world read no variable but
//     COMANDA_LANG.
package config
