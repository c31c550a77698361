// Package setup changes comanda.toml for the console: its sources, targets and alerts, one table at a time, and single
// settings such as the time zone and the address to listen on.
//
// Invariants, and the tests that hold them, here and in package console:
//
//   - only a file whose first line is managed = true is written, or a missing one made so: TestOnlyAManagedFileIsWritten
//   - a kill leaves no empty file, which would pass for a person's: TestFirstFileComesWholeOrNotAtAll
//   - a text that a start would refuse is not written: TestSettingsAreCheckedAsAtAStart
//   - a new address or key that fails its test is not written: TestSettingsAreTestedBeforeTheyAreSaved, in package app
//   - every byte outside the changed keys stays: TestEditKeepsTheRest
//   - another writer's change is not overwritten: TestConcurrentEditStands
//   - no form names a file, and no secret is shown: TestSecretsOnlyGoIn
//   - a stored secret never goes to a new address: TestStoredSecretStaysAtItsAddress
//
// # Trial orders
//
// Trial orders do not end the offer to set a shop up. They count in the figures of their day, and comanda never sends their
// refunds by itself. The offer ends with the first user, article, customer, source, sale, ticket of your own effect or real
// target.
package setup
