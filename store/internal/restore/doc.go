// Package restore makes the two lists of a restore: the refunds that the replaced file had closed (replaced.go), and
// those that wait until a person releases them (list.go). It also keeps the replaced file's users, tokens and recovery key
// (access.go), and notes the steps that a person has done afterwards (steps.go). Of a shop that was begun anew it records
// the lineage (lineage.go), and lists the trade once the older backup has replaced it (interim.go).
//
// It changes tickets only through package shop, whose gate holds those refunds, and users only through package login.
// Package backup swaps the files.
//
// # An interim shop
//
// An interim shop is a file that was begun anew after a loss. It records the lost file's name, creation time and public
// recovery keys as its lineage. A backup with those marks may then replace it, but a whole backup only if one of those keys
// has decrypted it.
//
// The interim shop's idempotency keys had another prefix, so no lookup finds its requests. Its sent refunds are therefore
// carried over like those paid by hand. If it has made any other request, or may have forgotten one, each ticket of the gap
// waits for an operator. If its file may have lost a refund, the restore logs each order that it still names, and the gate holds
// their refunds. If it is gone or can't be read to its end, the gate also holds the refunds of orders without a time.
//
// # Rare limits
//
//   - If a person has sent an application's scheduled ticket early, and a restore loses that, the ticket goes out again at its
//     scheduled time. Its service may have forgotten the key by then. The later steps of a run go out again too, also if that
//     person has discarded an optional step or shortened a delay. With key-ttl = "0s", the ticket is looked up or left to you.
//   - Two computers that were cloned from one disk image can have the same id, and then neither recognises a copy of the
//     other's folder. Give each its own name in COMANDA_MACHINE.
//   - If you restore on a box whose clock is slow, the last old orders look new. comanda recognises them by their source's
//     list, or without one by a date that is over a minute in the future. Otherwise it can't know, and sends their refunds as
//     new ones. Set the clock before you restore.
//   - After a restore, new orders count as old ones until their source's list has been read or you confirm that the old orders
//     are in. With a clock that is an hour fast, so do those of the first hour. Their refunds may wait for you.
//   - The tickets that an application adds before --caught-up go out by themselves only if the backup knows their effect and
//     its age can be proven. After a reboot or on another machine, that proof takes a clock that was synchronised then and is
//     now. On PostgreSQL, the server's clock must not have jumped. A dump, a whole backup or a copy by Litestream counts as
//     being as old as its last send, and a disk snapshot has no provable age. Without a lookup-url, comanda can't know that a
//     person's retry gave such a ticket a new key after the backup, so it can then happen twice.
//   - An order without a time that is repeated more than 90 days after --caught-up looks new. It can be refunded twice if an
//     older backup was restored after beginning anew, and the new shop's file is unreadable.
//   - A ticket is repeated after a restore only for half of key-ttl. It needs proof of the backup's age, and an HTTP effect
//     that had the same url, the same form of keys and at least this key-ttl in the backup.
//   - A run that slept through the restore in a delay sends that step and the later ones as usual, unless key-ttl is "0s". Before
//     --caught-up that needs a reliable clock. Other steps that start afterwards are repeated under their keys.
//   - A rollback repeats no step that the lost database may have sent. If it can't create a step's ticket, check that the step
//     has not happened, and run "comanda runs cancel 12 --not-sent charge".
package restore
