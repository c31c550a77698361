// Package cli is the command line: it reads arguments, environment and comanda.toml, and either passes the settings to a
// function of its Program (serve, relay, demo, prove, drill, world) or answers from the file. Package settings has the flags
// of serve and relay, and the rules that keep a start safe. Package acts has those for an operator's actions.
//
// run.go parses a line by grammar.go, which lists the commands. Each command stands in the file of its topic with its
// flags, and works through a session: file.go opens the database, and print.go prints.
//
// A command is a request too: it reads through store and writes to one stream. Exit codes are 0 fine, 1 failed, 2 wrong
// usage or setting; an error goes to the error stream in one sentence. This package ends no process and reads no
// environment but the one that it is handed.
//
// Invariants, and the tests that hold them:
//
//   - the help lists the commands that exist and nothing else: TestHelpListsWhatExists
//   - the short help fits a screen, and hides only the rare flags of a server: TestHelpFitsAScreen, TestHelpHidesNoFlag
//   - every flag has an environment twin, and prove, demo and world have none: TestEveryFlagHasATwin,
//     TestProveAndDemoReadOnlyTheLanguage, TestOutsideDoesNotReachTheLab
//   - settings that can't work are refused before anything is opened: TestSettingsAreChecked, TestTargetSettings,
//     TestBoundsHoldWithoutAnAddress
//   - a setting is one thing, whether it comes by flag, variable or comanda.toml: TestSettingsThatContradict
//   - `config check` and `source test` open no database and make no connection: TestConfigCheck, TestSourceTest
//   - no value can write to the terminal anything but visible characters: TestValuesAreMadeVisible
//   - `sql` changes nothing, in this file or another: TestSQLOnlyReads
//
// # Exit codes of migrate
//
// The command is idempotent, and safe to run from two machines at once. Its exit code is 0 when the schema is up to date, 2 for a
// database that comanda must not use, and 1 for any other failure, such as an unreachable server.
package cli
