// Package whole makes and restores whole backups: the database, the settings and their secret files in one tar archive,
// encrypted with age for the shop's recovery key.
//
//	comanda.db.manifest.json   Facts; always first
//	comanda.toml               the settings, with those of flags and variables
//	secrets/NAME               each file that they name, and the settings as they were written
//	comanda.db                 a checked copy; comanda.db.gz for the stick and the bucket
//
// Invariants, and the tests that hold them:
//
//   - the age and tar programs open a backup: TestStandardToolsOpenIt
//   - a faulty archive has a typed error and leaves nothing behind: TestBadArchives
//   - restored settings name only the backup's files, and leave the box's own alone: TestSettingsStayInside
//   - the same shop's settings of today stay, with their secrets: TestLaterSettingsStay, TestHandwrittenSettingsStayAsTheyAre
//   - after a kill, database and settings are both old or both new: TestKillAtEachStep
//   - a backup writes nothing to the shop's disk that it needs, and no plain text anywhere: TestAFailingDisk, TestStick
//   - a dead disk costs 15 minutes of trade, and an idle shop's stick is not written: TestADayOfTrade
//   - an orderly stop backs up unsaved changes, also in an application's own tables: TestAStopSavesWhatIsUnsaved, TestApplicationTablesAreTrade
//   - thinning removes only its own series, whatever the clock does: TestThinning, TestForeignAndFormerFiles
//   - a full stick keeps its newest good backup: TestAFullStick
package whole
