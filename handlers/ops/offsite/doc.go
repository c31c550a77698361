// Package offsite uploads whole backups to an S3-compatible bucket, and finds and downloads them for a restore.
//
//	comanda/FOLDER/NAME.tar.age   a backup; FOLDER is a hash of the public recovery key, and NAME is random
//	comanda/test-NAME             a few random bytes, by which a bucket is tested
//
// The box's credential may only add objects. The box keeps no NAME, so a thief has none to overwrite. A restore lists only
// the folder of its recovery key, which leaves the backups of other shops out.
//
// Invariants, and the tests that hold them:
//
//   - an upload needs only the right to add objects: TestSeaweedFS, TestNothingIsOverwritten
//   - names, headers and bodies tell nothing of the shop: TestNothingUnencryptedLeaves
//   - requests go to the typed host alone, with the typed credential alone: TestOnlyTheTypedHostAndCredential,
//     TestHostAndRegionFollowTheAddress
//   - each cause of a failure has its code: TestFailuresAreToldApart
//   - a partial upload never counts: TestACutUploadNeverCounts
//   - an outage queues nothing, and becomes a trouble when it lasts: TestDaysWithoutInternet
//   - the uploads of any 24 hours stay under 1 GB, across restarts and clock changes: TestBudget, TestBudgetOutlastsARestart
//   - a file that is held or not adopted uploads nothing: TestAGroundedFileUploadsNothing in package app
//   - a search is bounded, and goes by the bucket's dates alone: TestSearch, TestSearchIsBounded
//
// # Limits
//
// age does not say who has encrypted a file. A thief has the public key and the credential, and so can add a backup that
// opens. Only the bucket's date tells it from the shop's own.
//
// # The schedule in figures
//
//   - Closings and retries count towards the daily 1 GB. For a backup of about 36 MB or more the interval is longer,
//     and the page "Backups" names it. A backup of over 1 GB goes out once a day. One of over 16 MB needs room on the box's
//     disk while it is uploaded. The provider sees the size and the time of each backup, and not even your shop's name.
//   - Without internet, comanda tries again every half hour at least, and then uploads only the newest data. It alerts you
//     after three hours of failures. The box's clock must be right within 15 minutes.
//   - The table [offsite] describes the bucket. It also takes region, for an address that does not name one, and insecure-http
//     = true, for plain HTTP in your own network. A new box restores over plain HTTP only if it has such a table too.
//   - A restore also lists backups that were overwritten or hidden by a delete marker, and does not save its access key.
package offsite
