package backup

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// RestoreRequest asks to make a copy the shop's file.
type RestoreRequest struct {
	From    string // a backup, any other copy, or the text of a dump; may be To itself
	To      string
	Machine string // see Machine
	Adopt   bool
	Hold    bool // unless Adopt is set, the file does nothing on any machine until it is adopted: see outbox.DB.Held
	Who     string

	OverTrials bool    // another shop's file is replaced too, unless it has Summary.Traded
	OverWAL    bool    // a whole file is replaced even if a crash has left commits in its -wal
	Visitor    Visitor // is logged in to the restored file; the zero value is nobody

	OpenedWith string   // the public half of the recovery key that has decrypted From, or ""; see Lineage.Had
	Lost       *Lineage // that of a file at To which may be beyond reading; nil if it is not known
}

// Visitor is a login.NewSession.
type Visitor struct {
	Secret                                 [32]byte
	Account, Password, Address, Agent, Who string
}

// Restoration is the result of Restore.
type Restoration struct {
	File         string       `json:"file"`
	Shop         string       `json:"shop"`
	Orders       int64        `json:"orders"`
	Manifest     bool         `json:"manifest"` // the copy had one, and fits it
	Epoch        outbox.Epoch `json:"epoch"`
	InDoubt      int          `json:"in_doubt"`               // tickets that count as perhaps sent
	Foreign      bool         `json:"needs_adopt"`            // see NotAdopted
	Replaced     string       `json:"replaced"`               // the new name of the file that was there, or ""
	ReplacedWAL  string       `json:"replaced_wal,omitempty"` // the new name of its -wal, or ""
	Forgotten    int64        `json:"forgotten_orders"`       // how many orders only that file has
	ForgottenIDs []string     `json:"forgotten_order_ids"`    // their ids, oldest first, as far as it can be read
	Held         bool         `json:"held,omitempty"`         // see OnHold
	Loss         string       `json:"loss"`                   // why the restored file takes no orders yet, or ""

	Till     bool `json:"till,omitempty"`      // the shop uses the till, whose later acts no sender repeats
	OnlyTill bool `json:"only_till,omitempty"` // see Tx.OnlyTill

	Interim bool `json:"interim,omitempty"` // Replaced is a shop that was begun anew since the backup: see ReadInterim

	Access Access `json:"access"`
	Compared

	Closed GapRefunds `json:"closed_refunds"`  // undone, discarded or paid another way in the replaced file, and so here
	Unread string     `json:"replaced_unread"` // why that file could not be read to its end, or ""
}

// Access tells who may enter a restored file.
type Access struct {
	Changes  int      `json:"changes_kept"`     // of users and tokens since the backup, which the replaced file had
	NewerKey bool     `json:"newer_key_kept"`   // so it had a newer recovery key
	Users    []string `json:"users_of_backup"`  // they work as in the backup, whatever became of them since
	Tokens   []string `json:"tokens_of_backup"` // and so do these
}

// Above is the part of a restore that only the layers above this one can do.
type Above struct {
	// Open opens and upgrades the private copy.
	Open func(ctx context.Context, path string, opt db.Options) (*DB, error)
	// ReadClosed reads the refunds that the file at path has closed. Beside an error, it returns those that it had read.
	ReadClosed func(ctx context.Context, path string) (KeepClosed, error)
	// ReadClosedAndSent is ReadClosed for a file whose refunds no lookup under the backup's keys would find.
	ReadClosedAndSent func(ctx context.Context, path string) (KeepClosed, error)
	// KeepLineage adds the files of the replaced one's lineage to that of the restored file.
	KeepLineage func(tx *outbox.Tx, replaced Lineage, who string) error
	// KeepAccess gives the restored file the users, tokens and recovery key of the same shop's file at replaced, which is ""
	// if there is none. interim says that it never had those of the backup. Then it gives the visitor a user and a session.
	KeepAccess func(ctx context.Context, tx *outbox.Tx, replaced string, interim bool, v Visitor, who string) (Access, error)
	// KeepErasures erases the ended rows that are erased in the same shop's file at replaced, and lists the others.
	KeepErasures func(ctx context.Context, restored *outbox.DB, replaced string) (Erasures, error)
	// KeepDifferences records what the same shop's file at replaced knew better, and holds what that concerns.
	KeepDifferences func(ctx context.Context, tx *outbox.Tx, replaced string) (Compared, error)
}

// KeepClosed closes refunds in the restored file, and returns those that were news to it.
type KeepClosed func(*outbox.Tx) (GapRefunds, error)

// Restore checks and upgrades a private copy of r.From, begins an epoch in it, and only then puts it at r.To. A file that
// was there is kept under another name. ErrRefused means that nothing was touched.
func Restore(ctx context.Context, r RestoreRequest, opt db.Options, above Above) (done Restoration, err error) {
	opt = opt.WithDefaults()
	opt.BeforeUpgrade = NoBackup
	if done.File, err = db.Resolve(r.To, false); err != nil {
		return done, err
	}
	if err := checkVacant(ctx, done.File); err != nil {
		return done, err
	}
	hasCommitsInWAL := sizeOf(done.File+"-wal") > 0 && mayHaveRows(ctx, done.File)
	if !r.OverWAL && hasCommitsInWAL && db.IsWhole(ctx, done.File) {
		return done, db.Refuse("%[1]s is whole, and %[1]s-wal holds commits that no backup has: start comanda on it instead. "+
			"To go back to the backup all the same, stop that comanda again, and then restore; nothing was touched", done.File)
	}
	s, err := newScratch(filepath.Dir(done.File), sizeWithWAL(r.From), opt)
	if err != nil {
		return done, err
	}
	defer s.Remove()
	kin, trials, err := done.stage(ctx, r, s, opt, above)
	if err != nil {
		return done, err
	}
	if sizeOf(s.File+"-wal") > 0 { // closing reports no failed checkpoint
		return done, errors.New("the restored file could not be written whole, and nothing was replaced: free some space, or check the disk")
	}
	done.ForgottenIDs = []string{}
	_ = db.Inspect(ctx, done.File, func(replaced *sql.Conn) error { // it may be missing, or beyond reading
		if trials {
			return nil
		}
		return db.Inspect(ctx, s.File, func(restored *sql.Conn) error { return done.listForgotten(ctx, replaced, restored) })
	})
	for _, id := range done.ForgottenIDs {
		_, isSale := till.NumberOf(id)
		done.Till = done.Till || isSale
		done.OnlyTill = done.OnlyTill && isSale
	}
	err = done.replace(ctx, s.File, r.OverTrials, kin.interim)
	return done, err
}

// stage makes the restored file in s, and only reads the file that it will replace. trials says that the latter is of
// another shop and has never traded.
func (done *Restoration) stage(ctx context.Context, r RestoreRequest, s Scratch, opt db.Options, above Above) (kin kinship, trials bool, err error) {
	opt.Report("copying " + r.From)
	m, err := fetch(ctx, r.From, s.File)
	if err != nil {
		return kin, trials, err
	}
	kin = kinshipOf(ctx, r, done.File, s.File)
	trials = r.OverTrials && !kin.interim && onlyTrials(ctx, done.File, s.File) // their ids may be those of real orders
	var ownFile string
	if kin.sameShop || kin.interim {
		ownFile = done.File
	}
	replaced := openReplaced(ctx, done.File, kin.sameShop && !trials, opt, above)
	defer replaced.close()
	db, err := above.Open(ctx, s.File, opt)
	if err != nil {
		return kin, trials, fmt.Errorf("%s can't be restored: %w", r.From, err)
	}
	keep := func(*outbox.Tx) (GapRefunds, error) { return GapRefunds{}, nil }
	readClosed := above.ReadClosed
	if kin.knowsInterim() {
		readClosed = above.ReadClosedAndSent
	}
	var wasRead bool
	if mayHaveRows(ctx, done.File) && !trials {
		keep, err = readClosed(ctx, done.File)
		wasRead = err == nil
		if err != nil {
			done.Unread = err.Error()
		}
	}
	lineage, err := kin.handedOn(ctx, done.File, wasRead)
	if err != nil {
		return kin, trials, errors.Join(err, db.Close())
	}
	done.Interim = lineage.Own.KeptAs != ""
	var ofInterim []string
	if kin.interim {
		ofInterim = ordersInDoubt(ctx, done.File, lineage.Own)
	}
	opt.Report("checking the copy")
	err = done.prepare(ctx, db, r, m, keep)
	if err == nil {
		err = replaced.keepErasures(ctx, db, above)
	}
	if err == nil {
		err = db.Update(ctx, func(tx *Tx) (err error) {
			if err := above.KeepLineage(tx.outboxTx, lineage, r.Who); err != nil {
				return err
			}
			if err := outbox.LogEach(tx.outboxTx, r.Who, outbox.LogOrderOfInterim, ofInterim); err != nil {
				return err
			}
			done.Compared, err = replaced.compare(ctx, tx, above)
			if err != nil {
				return err
			}
			done.Access, err = above.KeepAccess(ctx, tx.outboxTx, ownFile, kin.interim, r.Visitor, r.Who)
			return err
		})
	}
	return kin, trials, errors.Join(err, db.Close())
}

// fetch copies a source, which may lie on a read-only disk or a share, and compares it with its manifest if it has one.
func fetch(ctx context.Context, from, to string) (*Manifest, error) {
	if real, err := platform.RealPath(from); err == nil {
		from = real
	}
	m, err := readManifest(from)
	listed, wal := !errors.Is(err, os.ErrNotExist), sizeOf(from+"-wal") > 0
	switch st, missing := os.Stat(from); {
	case missing == nil && st.IsDir():
		return nil, db.Refuse("%s is a directory: name one backup in it", from)
	case strings.HasSuffix(from, ManifestSuffix):
		return nil, db.Refuse("%s is a manifest: name its backup, %s", from, strings.TrimSuffix(from, ManifestSuffix))
	case missing != nil || !st.Mode().IsRegular():
		return nil, db.Refuse("there is no file %s that can be read: name a backup", from)
	case served(from):
		return nil, db.Refuse("%s is in use by a running comanda: stop that, or copy it with `comanda backup`", from)
	case listed && err != nil:
		return nil, db.Refuse("%s%s can't be read (%v): take another backup, or move the manifest away to restore without it", from, ManifestSuffix, err)
	case listed && wal:
		return nil, db.Refuse("%s-wal is no part of the backup: move it away; nothing was touched", from)
	}
	if err = copyIn(ctx, from, to); err == nil && wal {
		err = copyIn(ctx, from+"-wal", to+"-wal")
	}
	if err == nil {
		err = db.CheckOurs(ctx, to, from)
	}
	if err != nil || !listed {
		return nil, err
	}
	_, sum, err := readBack(ctx, to)
	if err == nil && sum != m.SHA256 {
		err = db.Refuse("%s does not have the SHA-256 of its manifest: it was damaged or changed. Take another backup, or move the manifest away to restore it as it is", from)
	}
	return &m, err
}

func copyIn(ctx context.Context, from, to string) error {
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()
	source := bufio.NewReader(untilDone{ctx, f})
	if !db.IsDump(source) {
		return writeSynced(to, source)
	}
	return db.LoadDump(ctx, source, to)
}

// SQLUsesTill asks whether the shop has an article, or has booked anything at a till. A web shop corrects a debt without one.
const SQLUsesTill = `SELECT EXISTS (SELECT 1 FROM articles) OR EXISTS (SELECT 1 FROM till_journal WHERE kind <> 'correction')`

// prepare checks the private copy, begins its epoch, and closes the refunds that the replaced file had closed.
func (done *Restoration) prepare(ctx context.Context, database *DB, r RestoreRequest, m *Manifest, keep KeepClosed) error {
	v, err := database.CheckFile(ctx, true)
	if err != nil {
		return err
	}
	if v.Damage != "" {
		return db.Refuse("%s is damaged (%s): take another backup, or repair this one as `comanda help file` shows; nothing was touched", r.From, v.Damage)
	}
	if err := database.Damage(); err != nil {
		done.Loss = err.Error()
	}
	return database.Update(ctx, func(tx *Tx) (err error) {
		var madeAt *time.Time
		if done.Manifest = m != nil; done.Manifest {
			madeAt = &m.MadeAt
		}
		if done.Foreign, err = outbox.BeginRestored(tx.outboxTx, madeAt, r.Machine, r.Adopt, r.Who); err != nil {
			return err
		}
		if r.Hold && !r.Adopt {
			if err := tx.Hold(); err != nil {
				return err
			}
		}
		if done.Held, err = outbox.IsHeld(tx.outboxTx); err != nil {
			return err
		}
		done.Foreign = done.Foreign || done.Held
		if done.Closed, err = keep(tx.outboxTx); err != nil {
			return fmt.Errorf("close the refunds that %s had closed: %w; nothing was replaced: move that file away to restore without it", done.File, err)
		}
		if _, err := tx.sql.Find(SQLUsesTill, nil, &done.Till); err != nil {
			return err
		}
		done.OnlyTill, err = tx.OnlyTill()
		if err != nil {
			return err
		}
		if done.InDoubt, err = outbox.CountInDoubt(tx.outboxTx); err == nil {
			done.Epoch, err = tx.Epoch()
		}
		return err
	})
}

// replace puts the finished copy in its place, unless another shop's orders are there.
func (done *Restoration) replace(ctx context.Context, finished string, overTrials, overInterim bool) error {
	now, err := describeFile(ctx, finished)
	if err = errors.Join(err, checkVacant(ctx, done.File)); err != nil { // again, since the copy took its time
		return err
	}
	done.Shop, done.Orders = now.Shop, now.Orders
	old, _ := describeFile(ctx, done.File) // it may be gone, or beyond reading
	if overTrials && onlyTrials(ctx, done.File, finished) {
		old.Orders = 0
	}
	if old.Orders > 0 && old.Shop != now.Shop && !overInterim {
		return db.Refuse("the backup is of the shop %q, and %s has orders of the shop %q: take that shop's backup, or move the file away; nothing was touched", now.Shop, done.File, old.Shop)
	}
	done.Forgotten = max(int64(len(done.ForgottenIDs)), old.Orders-now.Orders)
	swap, err := SwapAt(done.File)
	if err != nil {
		return err
	}
	if err := swap.put(ctx, finished, done.Loss != "", func() {}); err != nil {
		return err
	}
	done.Replaced, done.ReplacedWAL = swap.Kept, swap.KeptWAL
	return nil
}

const (
	sqlEveryOrderID = `SELECT order_id FROM orders ORDER BY rowid`
	sqlKnowsOrder   = `SELECT EXISTS (SELECT 1 FROM orders WHERE order_id = $1)`
)

// listForgotten compares every id, since orders that were repeated after an earlier restore lie in another sequence.
func (done *Restoration) listForgotten(ctx context.Context, replaced, restored *sql.Conn) error {
	knows, err := restored.PrepareContext(ctx, sqlKnowsOrder)
	if err != nil {
		return err
	}
	defer knows.Close()
	rows, err := replaced.QueryContext(ctx, sqlEveryOrderID)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var id string
		var known bool
		if err := rows.Scan(&id); err != nil {
			return err
		}
		if err := knows.QueryRowContext(ctx, id).Scan(&known); err != nil {
			return err
		}
		if !known {
			done.ForgottenIDs = append(done.ForgottenIDs, id)
		}
	}
	return rows.Err()
}

const beforeRestore = ".before-restore-"

// EarlierFiles returns the paths of the files that restores and upgrades have kept beside this one.
func (d *DB) EarlierFiles() []string {
	if d.OnServer() {
		return nil
	}
	all := slices.Concat(platform.PathsWithPrefix(d.Path()+beforeRestore), platform.PathsWithPrefix(d.Path()+beforeSchema))
	return slices.DeleteFunc(all, func(path string) bool { return strings.HasSuffix(path, ManifestSuffix) })
}
