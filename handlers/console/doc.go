// Package console serves the operator's web pages. They load nothing from other servers, and all but the till's work
// without JavaScript.
//
// Each topic is a package under internal, with its routes, templates, texts and scripts; handlers/DESIGN.md has the map.
// The server renders a page inside the layout of package page. With JavaScript, one stream per
// browser (GET /events) reports changes, and the page reloads its <main> (live.js). The console decides nothing:
// an operator's acts on tickets and money go through package acts, and a choice on a waiting order through package
// triage, as they do from the API and the command line. The till's pages are scripts that use the public API; start at
// internal/till/static/booking/booking.mjs.
//
// Invariants, and the tests that hold them:
//
//   - each route keeps its access level: TestAccessLevels
//   - without a login only this machine sees a page: TestOnlyThisMachine
//   - the menu and the first page follow what the box is used for (package uses): TestMenuFollowsTheUses
//   - "All is well" stands beside no trouble: TestAllIsWellStandsAlone, TestLaterWarningsLead
//   - an outbox without a shop meets no word of shops: app's TestOutboxMeetsNoWordOfShops
//   - every view links to its section of the manual: TestEveryViewLinksToTheManual
//   - no script or style but our own files runs, whatever an order holds: TestNoForeignScript, e2e/browser's TestConsoleLooks
//   - one thing has one name: TestOneNameForOneThing; every page of the menu passes axe-core: e2e/browser's TestEveryPageOfTheMenu
//   - both languages say everything, with the same placeholders: TestEveryMessageExists, and TestCataloguesAgree of schema/translate
//   - an order that waits for a person is decided as it was shown, and no payment is given back twice: TestChoose
//   - a body is shown up to a bound, however it is nested: TestPrettyIsBounded
//   - a run's page stays small, whatever its steps hold: TestRunPageStaysSmall; a run and its stuck ticket count once: TestRunsThatNeedAPersonCountOnce
//   - the rail's counters follow its filter: TestRailCounts
//   - a stream ends with the server and misses no change: TestEvents; it outlives the server's time-outs: TestStreamOutlivesTimeouts
//
// # Limits of pages
//
//   - "Home" names who owes most among up to 2,000 debts, and what has run out among up to 500 low articles. With more, it
//     links to the whole list. It tells of a till's last closing for 14 days at most.
package console
