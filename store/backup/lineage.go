package backup

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
)

// A shop that is begun anew after a loss has another name in its keys, so its box's older backups look like another shop's.
// Each file therefore records the files that its box has served. Only the box writes that record: a backup's record of its
// own lineage gives it no right.

// Lineage is a file, and the other files that its box has served. It holds no secret.
type Lineage struct {
	Own    ShopFile   `json:"own"`
	Former []ShopFile `json:"former,omitempty"`
}

// ShopFile identifies a file and its backups.
type ShopFile struct {
	Shop    string   `json:"shop"`              // its name in keys
	MadeAt  int64    `json:"made_at"`           // see Tx.MadeAt; 0 if it is not known
	Keys    []string `json:"keys,omitempty"`    // the public halves of its recovery keys
	Series  []string `json:"series,omitempty"`  // of its tills' numbers
	Interim bool     `json:"interim,omitempty"` // it was begun anew after a loss

	// Of a former file.
	KeptAs    string `json:"kept_as,omitempty"`   // its name beside the database, if a restore has set it aside
	Unsettled bool   `json:"unsettled,omitempty"` // it may have sent, under its own name, requests that no later file knows of
	Unread    bool   `json:"unread,omitempty"`    // it was gone or could not be read to its end, so it may have had any order
}

// Is reports whether two records are of one file.
func (f ShopFile) Is(other ShopFile) bool { return f.Shop == other.Shop && f.MadeAt == other.MadeAt }

// Had reports whether a backup is of a former file. openedWith is the public half of the key that has decrypted it, or "" for
// a plain one.
func (l Lineage) Had(backup ShopFile, openedWith string) bool {
	return !l.Own.Is(backup) && slices.ContainsFunc(l.Former, func(f ShopFile) bool { return l.vouches(f, backup, openedWith) })
}

// vouches never goes by a name alone, which a stranger can give a shop too, nor by the keys that a backup lists.
func (l Lineage) vouches(former, backup ShopFile, openedWith string) bool {
	hasOtherName := former.Shop != "" && former.Shop != backup.Shop
	hasOtherMadeAt := former.MadeAt != 0 && former.MadeAt != backup.MadeAt
	if hasOtherName || hasOtherMadeAt {
		return false
	}
	if openedWith != "" && len(former.Keys) > 0 {
		return slices.Contains(former.Keys, openedWith)
	}
	isAcceptedAnyway := former.Shop != "" && former.Shop == l.Own.Shop // as a backup with the present file's name
	return former.MadeAt != 0 || isAcceptedAnyway
}

// AsLost is the lineage of a file that can't be read. The requests that its box's interim shops have sent are then unknown.
func AsLost(l Lineage) Lineage {
	l.Own.Unsettled = l.Own.Interim
	l.Own.Unread = l.Own.Interim
	l.Former = slices.Clone(l.Former)
	for i, f := range l.Former {
		l.Former[i].Unsettled = f.Unsettled || f.Interim
		l.Former[i].Unread = f.Unread || f.Interim
	}
	return l
}

// The latest line of this kind has the Lineage as JSON. Of its own file, only Interim counts.
const (
	LineageSubject                   = "restore"
	LogLineage     outbox.ActionCode = "restore.lineage"
	ArgLineage                       = "lineage"
)

const (
	// By operator_log_subject, both.
	sqlLineage      = `SELECT act_args FROM operator_log WHERE subject = '` + LineageSubject + `' AND act = '` + string(LogLineage) + `' ORDER BY id DESC LIMIT 1`
	sqlRecoveryKeys = `SELECT detail, act_args FROM operator_log WHERE subject = 'recovery key' AND act = 'backup.key_made' ORDER BY id`
	sqlTillSeries   = `SELECT series FROM till_series ORDER BY epoch`
	sqlHasEpoch     = `SELECT EXISTS (SELECT 1 FROM epochs)`
)

type scanRow = func(scan func(...any) error) error

// readLineage reads all that it can, since the file may be damaged or of an older schema.
func readLineage(each func(text string, row scanRow) error) (Lineage, error) {
	var l Lineage
	var inheritedKey string
	var wasRestored bool
	one := func(text string, into any) error {
		return each(text, func(scan func(...any) error) error { return scan(into) })
	}
	var recorded string
	failures := []error{one(sqlLineage, &recorded), one(outbox.SQLShop, &l.Own.Shop), one(sqlMadeAt, &l.Own.MadeAt), one(sqlHasEpoch, &wasRestored)}
	failures = append(failures, each(sqlTillSeries, func(scan func(...any) error) error {
		var series string
		if err := scan(&series); err != nil {
			return err
		}
		l.Own.Series = append(l.Own.Series, series)
		return nil
	}))
	failures = append(failures, each(sqlRecoveryKeys, func(scan func(...any) error) error {
		var key, args string
		if err := scan(&key, &args); err != nil {
			return err
		}
		if len(l.Own.Keys) == 0 && outbox.Args(args).Get("series") != "" { // package whole took it from beside the settings
			inheritedKey = key
		}
		l.Own.Keys = append(l.Own.Keys, key)
		return nil
	}))
	var line Lineage
	if json.Unmarshal([]byte(outbox.Args(recorded).Get(ArgLineage)), &line) == nil {
		l.Own.Interim = line.Own.Interim
		l.Former = line.Former
	} else if inheritedKey != "" && !wasRestored { // an earlier release has begun it anew, and kept only the lost file's key
		l.Own.Interim = true
		l.Former = []ShopFile{{Keys: []string{inheritedKey}}}
	}
	return l, errors.Join(failures...)
}

// Lineage is that of the open file.
func (tx *Tx) Lineage() (Lineage, error) {
	return readLineage(func(text string, row scanRow) error { return tx.sql.Each(text, nil, row) })
}

// LineageAt is that of a file of any schema, as far as it can be read. It changes nothing.
func LineageAt(ctx context.Context, path string) (l Lineage) {
	_ = db.InspectRemains(ctx, path, func(c *sql.Conn) error {
		l, _ = readLineage(func(text string, row scanRow) error {
			return db.EachRow(ctx, c, text, nil, row)
		})
		return nil
	})
	return l
}

// kinship is how the file that a restore replaces stands to the backup.
type kinship struct {
	sameShop bool
	interim  bool    // it has taken the place of the backup's file, as after beginning anew
	lineage  Lineage // its own, without the backup's file; zero unless one of the two is true
}

func kinshipOf(ctx context.Context, r RestoreRequest, path, backup string) kinship {
	here := LineageAt(ctx, path)
	if r.Lost != nil && len(here.Former) == 0 {
		here = *r.Lost
	}
	there := LineageAt(ctx, backup).Own
	k := kinship{interim: here.Had(there, r.OpenedWith)}
	k.sameShop = !k.interim && SameShop(ctx, path, backup)
	if k.sameShop {
		k.lineage = Lineage{Own: there, Former: here.Former} // a damaged file may have lost its own marks
	}
	if k.interim {
		isOfBackup := func(f ShopFile) bool { return here.vouches(f, there, r.OpenedWith) }
		k.lineage = Lineage{Own: here.Own, Former: slices.DeleteFunc(slices.Clone(here.Former), isOfBackup)}
	}
	return k
}

// knowsInterim reports whether the replaced file has refunds that were sent under another name than the backup's.
func (k kinship) knowsInterim() bool {
	return k.interim || slices.ContainsFunc(k.lineage.Former, func(f ShopFile) bool { return f.KeptAs != "" })
}

// A refund that is in the ledger is handed on with its amount. Every other request may have had an effect. A file that was
// restored or repaired may have forgotten some.
const sqlSentUnsettled = `SELECT EXISTS (SELECT 1 FROM epochs) OR EXISTS (SELECT 1 FROM attempts AS a CROSS JOIN outbox WHERE outbox.id = a.ticket_id AND a.kind = 'send'
		AND NOT a.` + outbox.IsPresumed + ` AND outbox.effect_type <> '` + outbox.Centre + `'
		AND NOT (outbox.` + outbox.IsRefundType + ` AND EXISTS (SELECT 1 FROM ledger WHERE effect_key = outbox.idempotency_key)))
	OR EXISTS (SELECT 1 FROM ledger AS l WHERE l.how = 'remote' AND l.effect_type <> '` + outbox.Centre + `'
		AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = l.effect_key AND ` + outbox.IsRefundType + `))`

// handedOn is the lineage that the restored file gets from the file at path. wasRead says that its refunds were read to the end.
func (k kinship) handedOn(ctx context.Context, path string, wasRead bool) (Lineage, error) {
	l := k.lineage
	if !wasRead {
		l = AsLost(l)
	}
	if !k.interim {
		return l, nil
	}
	swap, err := SwapAt(path)
	if err != nil {
		return l, err
	}
	if swap.Kept != "" {
		l.Own.KeptAs = filepath.Base(swap.Kept)
	}
	sent, sentErr := askRemains(ctx, path, sqlSentUnsettled)
	lacksOrders, ordersErr := askRemains(ctx, path, sqlLacksOrders)
	l.Own.Unsettled = sent || !wasRead
	l.Own.Unread = lacksOrders || !wasRead
	if sentErr != nil { // a file that can't be asked may have sent any request, and had any order
		l.Own.Unsettled = true
		l.Own.Unread = true
	}
	if ordersErr != nil {
		l.Own.Unread = true
	}
	return l, nil
}
