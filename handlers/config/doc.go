// Package config reads comanda.toml: the sources of orders, the targets and effects, the classification, the centre, and
// settings that could be flags.
//
// This package serves comanda itself; applications use [comanda/relay/queue].
//
// Invariants, and the tests that hold them:
//
//   - every problem of a file is told at once, with its line and what to do: TestProblems
//   - a relative path counts from the file's folder: TestPathsCountFromTheFile
//   - no message repeats a value that may be a secret: TestSecretsAreNotRepeated
package config
