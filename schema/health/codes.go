package health

// Each code has the id of its texts, its level, and its cause. One that is never logged or alerted needs no cause.

// The writer and the disk, as the watchdog sees them.
var (
	DatabaseAway     = Code{"database_away", Fault, "database away"}
	DatabaseLogin    = Code{"database_login", Fault, "database away"}
	DatabaseHeld     = Code{"database_held", Fault, "database held"}
	CommitUnanswered = Code{"commit_unanswered", Fault, "commit unanswered"}
	FileLocked       = Code{"file_locked", Fault, "file held"}
	WriterWedged     = Code{"writer_wedged", Wedged, "writer wedged"}
	WriteUnanswered  = Code{"write_unanswered", Wedged, "disk silent"}
	DiskSilent       = Code{"disk_silent", Fault, "disk silent"}
	DiskTooFull      = Code{"disk_too_full", Warning, "disk too full"}
	DiskNearlyFull   = Code{"disk_nearly_full", Warning, "disk nearly full"}
	SyncedFolder     = Code{"synced_folder", Warning, "database in a synced folder"}
	TooManyFiles     = Code{"too_many_files", Warning, "disk nearly full"}
	NoBallast        = Code{"no_ballast", Warning, "no ballast"}
	FileDamaged      = Code{"file_damaged", Fault, "file damaged"}
)

// The check of the file that /readyz and the console make when they are asked. The log and the alerts have their own.
var (
	FileMoved         = Code{"file_moved", Fault, ""}
	FileUpgraded      = Code{"file_upgraded", Fault, ""}
	FileBusy          = Code{"file_busy", Fault, ""}
	CommitFailed      = Code{"commit_failed", Fault, ""}
	DiskFull          = Code{"disk_full", Fault, ""}
	DatabaseSilent    = Code{"database_silent", Fault, ""}
	WriterCutOff      = Code{"writer_cut_off", Fault, ""}
	DatabaseFull      = Code{"database_full", Fault, ""}
	CommitUnconfirmed = Code{"commit_unconfirmed", Fault, ""}
	DatabaseUnreached = Code{"database_unreached", Fault, ""}
	DatabaseBusy      = Code{"database_busy", Fault, ""}
	DatabaseRefuses   = Code{"database_refuses", Fault, ""}
)

// Why the alerts could not use the database.
var (
	NoRoomForOrders     = Code{"no_room_for_orders", Fault, "disk full"}
	DatabaseUnavailable = Code{"database_unavailable", Fault, "database unavailable"}
	FileUnavailable     = Code{"file_unavailable", Fault, "database unavailable"}
)

// How a start found the file.
var (
	NotAdopted       = Code{"not_adopted", Fault, "file not adopted"}
	OnHold           = Code{"on_hold", Fault, "file not adopted"}
	CopyUnconfirmed  = Code{"copy_unconfirmed", Fault, "file not adopted"}
	CopyUnrecorded   = Code{"copy_unrecorded", Fault, "file not adopted"}
	DumpUnrecorded   = Code{"dump_unrecorded", Fault, "file not adopted"}
	BackupOpen       = Code{"backup_open", Fault, "file not served"}
	FileGone         = Code{"file_gone", Fault, "file not served"}
	FileOnlyWAL      = Code{"file_only_wal", Fault, "file not served"}
	FileEmpty        = Code{"file_empty", Fault, "file not served"}
	FileCut          = Code{"file_cut", Fault, "file not served"}
	FileSpoilt       = Code{"file_spoilt", Fault, "file not served"}
	FileOnFullDisk   = Code{"file_on_full_disk", Fault, "file not served"}
	FileReadOnly     = Code{"file_read_only", Fault, "file not served"}
	FileRestored     = Code{"file_restored", Warning, "file restored"}
	DatabasePromoted = Code{"database_promoted", Warning, "database failed over"}
	CatchUpDue       = Code{"catch_up_due", Warning, "catch-up due"}
	CatchUpOverdue   = Code{"catch_up_overdue", Warning, "catch-up due"}
	ChangesLost      = Code{"changes_lost", Warning, "acknowledged orders lost"}
	RowsContradict   = Code{"rows_contradict", Warning, "rows contradict each other"}
)

// The relay, and the tickets that it can't reach.
var (
	RelayPaused       = Code{"relay_paused", Notice, ""}
	VersionsDiffer    = Code{"versions_differ", Notice, ""}
	LoopStalled       = Code{"loop_stalled", Wedged, "relay stalled"}
	LaneStalled       = Code{"lane_stalled", Wedged, "relay stalled"}
	CallOverdue       = Code{"call_overdue", Warning, "call of * overdue"}
	RelayPanicked     = Code{"relay_panicked", Warning, "relay panicked"}
	TargetUnaddressed = Code{"target_unaddressed", Warning, "target * without address"}
	TypeNotInQueue    = Code{"type_not_in_queue", Warning, "type * not in this queue"}
	TicketsHidden     = Code{"tickets_hidden", Fault, "tickets hidden"}
	IndexRebuilt      = Code{"index_rebuilt", Warning, "index rebuilt"}
	TicketsUnwritable = Code{"tickets_unwritable", Warning, "tickets unwritable"}
)

// The table that comanda reads in an application's own file.
var (
	AppDBUnreadable = Code{"app_db_unreadable", Warning, "app db unreadable"}
	AppDBUndecided  = Code{"app_db_undecided", Warning, "app db waits for a choice"}
	AppDBBehind     = Code{"app_db_behind", Notice, "app db has a backlog"}
	AppDBNoTable    = Code{"app_db_no_table", Notice, ""}

	AppDBMountedAlone = Code{"app_db_mounted_alone", Warning, "app db mounted alone"}
)

// Tickets and orders that need a person.
var (
	DeadLetters      = Code{"dead_letters", Warning, "dead letters"}
	InReview         = Code{"in_review", Warning, "review"}
	HappenedAfterAll = Code{"happened_after_all", Warning, "happened after all"}
	RunsWait         = Code{"runs_wait", Warning, "runs wait for a person"}
	DeliveriesAside  = Code{"deliveries_aside", Warning, "deliveries set aside"}
	OrdersRefused    = Code{"orders_refused", Warning, "orders refused"}
	TakenBack        = Code{"taken_back", Warning, "cancelled after a decision"}
	MoneyQuestions   = Code{"money_questions", Warning, "questions about money"}
	RestoreDiffers   = Code{"restore_differs", Warning, "differences after a restore"}
	EventsDiffer     = Code{"events_differ", Notice, ""}
	LinesUnmatched   = Code{"lines_unmatched", Notice, ""}
	OrdersHeld       = Code{"orders_held", Warning, "orders wait for a person"}
)

// Targets. Why one is paused is left out: that is the target's own words, or an operator's, and may hold anything.
var (
	TargetRefuses = Code{"target_refuses", Warning, "target * paused"}
	TargetPaused  = Code{"target_paused", Warning, "target * paused"}
	FamilyPaused  = Code{"family_paused", Notice, "target * paused"}
	TargetOffline = Code{"target_offline", Warning, "target * offline"}
	TargetHeld    = Code{"target_held", Warning, "target * held"}

	RejectionsSpike = Code{"rejections_spike", Warning, "rejections of * rise"}
	RollbacksSpike  = Code{"rollbacks_spike", Warning, "rollbacks of * rise"}
)

// Reads of the gateway's list or of the shop's records that fail before a refund.
var (
	ReadDenied = Code{"read_denied", Notice, "refunds at the target *"}
	ReadNoList = Code{"read_no_list", Notice, "refunds at the target *"}
	ReadFailed = Code{"read_failed", Notice, "records of the source *"}
	ReadLate   = Code{"read_late", Notice, "records of the source *"}
)

// Sources.
var (
	ListFails      = Code{"list_fails", Warning, "list of source * fails"}
	ListGap        = Code{"list_gap", Warning, "list of source * has a gap"}
	WebhookSilent  = Code{"webhook_silent", Warning, "webhook of source * silent"}
	RefundsUnread  = Code{"refunds_unread", Warning, "refunds of source * unread"}
	SourceClock    = Code{"source_clock", Warning, "clock of source * differs"}
	SourceMissing  = Code{"source_missing", Warning, "source * missing"}
	NoCreditLimits = Code{"no_credit_limits", Warning, "no credit limits"}
	DebtsLeaveList = Code{"debts_leave_list", Warning, "unpaid orders of source * age"}
	SecretOfStripe = Code{"secret_of_stripe", Warning, "secret of source *"}
	APIVersion     = Code{"api_version", Warning, "API version of *"}
)

// Secrets, the certificate and backups.
var (
	SecretsStale       = Code{"secrets_stale", Warning, "secrets not replaced"}
	SignerStale        = Code{"signer_stale", Warning, "secrets of * not replaced"}
	CertificateStale   = Code{"certificate_stale", Warning, "certificate not replaced"}
	CertificateExpired = Code{"certificate_expired", Warning, "certificate expired"}
	CertificateExpires = Code{"certificate_expires", Warning, "certificate expires"}
	CertificateEarly   = Code{"certificate_early", Warning, "certificate not valid yet"}
	Exposed            = Code{"exposed", Notice, ""}
	PINLocked          = Code{"pin_locked", Warning, "PIN of * locked"}
	BackupFailed       = Code{"backup_failed", Warning, "backup failed"}
	BackupStuck        = Code{"backup_stuck", Warning, "backup failed"}
	StickFailed        = Code{"stick_failed", Warning, "backup failed"}
	StickStuck         = Code{"stick_stuck", Warning, "backup failed"}
	OffsiteFailed      = Code{"offsite_failed", Warning, "off-site backup failed"}
	OffsiteUnversioned = Code{"offsite_unversioned", Warning, "bucket without versioning"}
)

// Clauses, which stand among the arguments of other troubles.
var (
	BodyTooLarge  = Code{"body_too_large", Notice, ""}
	APIReplaced   = Code{"api_replaced", Notice, ""}
	APISunset     = Code{"api_sunset", Notice, ""}
	APIDeprecated = Code{"api_deprecated", Notice, ""}
	APIEnded      = Code{"api_ended", Notice, ""}
	APIEnds       = Code{"api_ends", Notice, ""}
	APIAskVendor  = Code{"api_ask_vendor", Notice, ""}
	APIUpgrade    = Code{"api_upgrade", Notice, ""}
)

// Quoted is the code of Quote.
var Quoted = Code{"quoted", Warning, ""}
