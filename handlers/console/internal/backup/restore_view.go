package backup

import (
	"strings"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/recovery"
	"comanda/schema/translate"
	"comanda/store/backup"
)

// restoreView is the page /restore. With neither Opened nor Choice, it says that a restore takes a command.
type restoreView struct {
	Heading      string
	Adopt        *adoptForm // nil unless the file waits for the word that its old box is off
	Copy         *adoptForm // nil unless the file is a copy that may have been moved or restored
	IsLooking    bool       // the server only shows a backup
	IsOnPostgres bool
	Opened       *openedView

	Damage      *damageView     // nil unless the served file takes no orders
	Loss        *lossNote       // nil unless the file is lost or damaged
	RepairOffer *repairOffer    // nil unless the file can be repaired
	Comparison  *comparisonView // in its place, once a repaired file waits
	Choice      *backupChoice
	AnewForm    *wayInView // nil unless the shop can begin anew
}

type adoptForm struct {
	Heading     string
	IsByCommand bool // the server can't do it by itself
	Password    *settings.PasswordPrompt
}

type lossNote struct {
	IsGone bool // nothing of the file remains
	File   string
}

// backupChoice is the form that opens a backup.
type backupChoice struct {
	HasBackups    bool          // there is one to pick, so no upload is needed
	Sealed        *sealedBackup // was chosen before, and waits for its key; or nil
	HasInterim    bool          // some are of a shop that was begun anew
	Newest, Older []foundBackup
	HasKey        bool // the owner has come in with the recovery key
	Drives        []driveRow
}

// mostUnfolded is how many backups are shown before the older ones are folded away.
const mostUnfolded = 3

type sealedBackup struct{ ID, Name string }

type foundBackup struct {
	Path     string
	MadeAt   int64
	IsPlain  bool   // it has no settings, and needs no key
	Flaw     string // why it is not proposed, or ""
	IsChosen bool

	IsInterim bool // it is of a shop that was begun anew
}

// openedView says what a backup holds and what it would replace, and asks what to do with it.
type openedView struct {
	ID       string
	Contents backupContents

	OtherShop          *shopName // this box's, if the backup is of another
	IsBarred           bool      // that shop's trade stands in the way
	IsOfInterim        bool      // the backup's shop was begun anew
	EndsInterim        bool      // it takes the place of the shop that was begun anew
	FollowsLostInterim bool      // the same, if that shop's file is lost too
	GoesBack           bool      // real trade would be lost
	EndsTrials         bool
	Confirmation       *restoreConfirmation // nil if it is barred
	Offers             *backupOffers        // nil while the server only shows a backup
}

type backupContents struct {
	Shop        shopName
	Zone        *time.Location // of its times; nil for this shop's
	IsDated     bool
	MadeAt      int64
	LastOrderAt int64 // 0 without an order
	ShowsOrders bool
	Orders      int64
	Articles    int64
	HasSettings bool
	LacksRows   bool
	Unread      string // the settings whose files it lacks, or ""
}

// shopName is a shop by its letterhead and by its name in keys. Either may be "".
type shopName struct{ Name, InKeys string }

type restoreConfirmation struct {
	IsOwnBox    bool   // so there is no old box to switch off
	Differences string // their counts at ComparedAt, or ""
	ComparedAt  int64
	Uncompared  string // what can't be compared, or ""
	WayIn       *wayInView
}

// backupOffers are the ways beside a restore. The backup can always be discarded.
type backupOffers struct{ MayLook bool }

// wayInView has the fields that Pages.wayIn reads.
type wayInView struct {
	AsksForNewUser bool
	Password       *settings.PasswordPrompt
}

// newRestoreView takes a nil desk if no restore can be made here.
func (c *Pages) newRestoreView(v *page.Visit, desk *deskState, password *settings.PasswordPrompt) restoreView {
	l := v.Lang
	hold := c.Hold()
	view := restoreView{Heading: l.Say("restore.title"), IsLooking: hold == "looks"}
	if hold == "held" || hold == "foreign" {
		view.Adopt = &adoptForm{Heading: l.Say("hold.is." + hold), IsByCommand: desk == nil, Password: password}
	}
	if hold == "copy" {
		view.Copy = &adoptForm{Heading: l.Say("hold.is.copy"), IsByCommand: desk == nil, Password: password}
	}
	if desk == nil {
		view.IsOnPostgres = c.DB.Folder() == ""
		return view
	}
	wayIn := &wayInView{AsksForNewUser: desk.NewUser, Password: password}
	if desk.Opened() {
		view.Opened = newOpenedView(l, desk, wayIn, !v.Uses.NoShop())
		if !view.IsLooking {
			view.Opened.Offers = &backupOffers{MayLook: !desk.HasShop()}
		}
		return view
	}
	view.Choice = newBackupChoice(l, desk)
	if damage := c.Damage(); damage != "" {
		view.Heading = l.Say("damage.title." + damage)
		view.Damage = newDamageView(damage, desk, password)
	}
	if desk.Loss != nil {
		view.Heading = l.Say("hold.is." + string(desk.Loss.Kind))
		view.Loss = &lossNote{IsGone: desk.Loss.Kind == recovery.Gone, File: desk.Loss.File}
		view.AnewForm = wayIn
	}
	if desk.Repair.IsReady() {
		view.Heading = l.Say("repair.ready")
		view.Loss = nil
		view.Comparison = newComparisonView(l, desk, password)
	} else if desk.Loss.MayRepair() {
		view.RepairOffer = newRepairOffer(l, desk.Repair, password)
	}
	return view
}

// newBackupChoice proposes the newest backup without a flaw, and shows that one however many newer ones there are.
func newBackupChoice(l *page.Language, desk *deskState) *backupChoice {
	choice := &backupChoice{HasBackups: desk.Backup != nil || len(desk.Found) > 0, HasKey: desk.HasKey, Drives: desk.Drives}
	if desk.Backup != nil {
		choice.Sealed = &sealedBackup{ID: desk.Backup.ID, Name: desk.Backup.Name}
	}
	listed := recovery.OlderShopFirst(desk.Found, desk.Loss != nil && desk.Lineage.Own.Interim)
	good := recovery.NewestGood(listed)
	for i, f := range listed {
		isProposed := good != nil && good.Path == f.Path
		found := foundBackup{Path: f.Path, MadeAt: f.MadeAt.UnixMilli(), IsPlain: !f.Whole(), IsChosen: isProposed && desk.Backup == nil}
		if f.Flaw != recovery.NoFlaw {
			found.Flaw = l.Say("restore.flaw." + string(f.Flaw))
		}
		found.IsInterim = f.Interim
		choice.HasInterim = choice.HasInterim || f.Interim
		if i < mostUnfolded || isProposed {
			choice.Newest = append(choice.Newest, found)
		} else if i < page.MostFound {
			choice.Older = append(choice.Older, found)
		}
	}
	return choice
}

func newOpenedView(l *page.Language, desk *deskState, wayIn *wayInView, isForShop bool) *openedView {
	view := &openedView{ID: desk.Backup.ID, Contents: newBackupContents(desk.Backup, isForShop)}
	if desk.OtherShop() {
		view.OtherShop = new(shopNameOf(desk.Here))
		if desk.Loss != nil {
			view.OtherShop = &shopName{InKeys: desk.Loss.Shop}
		}
	}
	if desk.Barred() {
		view.IsBarred = true
		return view
	}
	view.IsOfInterim = desk.Backup.Identity.Interim
	switch {
	case desk.IsFormer():
		view.EndsInterim = desk.Loss == nil
		view.FollowsLostInterim = desk.Loss != nil
	case desk.Here.Traded || desk.HereDamaged:
		view.GoesBack = true
	case desk.Here.Orders > 0 || desk.Here.Matters:
		view.EndsTrials = true
	}
	view.Confirmation = newRestoreConfirmation(l, desk, wayIn)
	return view
}

func newRestoreConfirmation(l *page.Language, desk *deskState, wayIn *wayInView) *restoreConfirmation {
	b := desk.Backup
	view := &restoreConfirmation{IsOwnBox: desk.OwnBox(), WayIn: wayIn}
	if b.CompareErr != nil {
		view.Uncompared = l.Say("restore.compare_failed", "Error", translate.In(b.CompareErr, l.Code))
		return view
	}
	view.Uncompared = page.AsSentence(l.Locale().Uncompared(b.Compared))
	view.Differences = l.Locale().CountDifferences(b.Compared.Differences)
	view.ComparedAt = b.ComparedAt.UnixMilli()
	return view
}

func newBackupContents(b *recovery.Backup, isForShop bool) backupContents {
	return backupContents{
		Shop:        shopNameOf(b.Summary),
		Zone:        b.Zone,
		IsDated:     !b.MadeAt.IsZero(),
		MadeAt:      b.MadeAt.UnixMilli(),
		LastOrderAt: b.LastOrderAt,
		ShowsOrders: isForShop || b.Orders > 0,
		Orders:      b.Orders,
		Articles:    b.Articles,
		HasSettings: b.Settings,
		LacksRows:   b.LacksRows,
		Unread:      strings.Join(b.Unread, ", "),
	}
}

func shopNameOf(g backup.Summary) shopName { return shopName{Name: g.Name, InKeys: g.Shop} }

// missingTargetView asks the owner to connect a target again whose settings the backup lacked.
type missingTargetView struct {
	Target string
	Host   string       // where it was, or ""
	Form   *connectForm // nil if only the file of settings can connect it
}

type connectForm struct {
	Vendors *settings.VendorChoice
	OwnHref string // of the form without a vendor
}

func newMissingTargetViews(l *page.Language, missing []settings.MissingTarget) (all []missingTargetView) {
	for _, m := range missing {
		view := missingTargetView{Target: l.Target(m.Name), Host: m.Host}
		if m.HasForm {
			view.Form = &connectForm{
				Vendors: settings.NewVendorChoice(l, m.Name, m.Name, l.Say("settings.connect")),
				OwnHref: settings.EditPath(m.Name, m.Name),
			}
		}
		all = append(all, view)
	}
	return all
}
