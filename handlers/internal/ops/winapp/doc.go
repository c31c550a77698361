// Package winapp runs a shop on Windows without a terminal: in the window of a double click, or as a service, which it also
// installs. The rules are in files without a build constraint, so that they are tested on every system.
//
// Invariants, and the tests that hold them:
//
//   - beside an installed service a double click never serves a shop: TestClickBesideAService
//   - a shop has one window at most: TestSecondClick
//   - the service gets no folder that has other uses: TestSharedFoldersAreRefused
//   - an installation that fails is rolled back: TestStepsAreRolledBack
package winapp
