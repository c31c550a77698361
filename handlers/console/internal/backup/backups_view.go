package backup

import (
	"html/template"
	"runtime"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/whole"
)

// backupsView is the page Backups.
type backupsView struct {
	IsOnPostgres bool          // so the page has only a link to the manual
	Newest       page.Sentence // on the age of the newest copy

	Key      *keyCard // nil, like the next two, until there is a recovery key
	Stick    *stickCard
	Download *downloadCard
	Offsite  *offsiteCard

	KeyForm        *keyForm // nil unless the visitor may make a key
	LinksToRestore bool
	InterimHref    string // the list of a shop that was begun anew and then replaced, or ""
}

type keyCard struct {
	Name   string
	MadeAt int64
}

type keyForm struct{ Password *settings.PasswordPrompt }

type stickCard struct {
	Failure      *page.Flash // of the latest backup to the stick, or nil
	Folder       string      // "" until one is chosen
	Drive        *driveRow   // the one with Folder, if it is known by its name
	Every        string      // how often it gets a backup
	IsLarge      bool        // the file is why that is not more often
	IsOnSameDisk bool
	WrittenAt    int64        // 0 for never
	LastStop     *stopNote    // nil if the last stop had nothing to save
	Choice       *stickChoice // nil unless the visitor may operate the stick
}

// stopNote is the outcome of the backup when comanda was last switched off.
type stopNote struct {
	Text      string
	At        int64
	IsWarning bool
}

type stickChoice struct {
	Drives  []driveRow
	Disks   []string // that others have mounted
	IsEmpty bool
	Example string // of a folder
}

type downloadCard struct {
	WasMade   bool
	MadeAt    int64
	IsOffered bool
	IsPrimary bool // there is no stick
}

// recoveryKeyView shows a new recovery key, once.
type recoveryKeyView struct {
	Name, Secret, Public string
	MadeAt               int64
	FileName             string
	FileHref             template.URL // holds the file itself, which the server does not keep
}

func (c *Pages) newBackupsView(v *page.Visit, status whole.Status, password *settings.PasswordPrompt) backupsView {
	mayOperate := access.VisitorOf(v.Context).MayOperate()
	view := backupsView{Newest: BackupSentence(v.Lang, status.Newest, c.DB.Now()), LinksToRestore: mayOperate}
	if mayOperate {
		view.KeyForm = &keyForm{Password: password}
		view.InterimHref = interimHref(v)
	}
	if status.Key.ID == 0 {
		return view
	}
	view.Key = &keyCard{Name: whole.KeyName(status.Key.Detail), MadeAt: status.Key.At}
	view.Stick = c.newStickCard(v, status)
	if mayOperate {
		c.offerSticks(v, view.Stick)
	}
	view.Download = &downloadCard{
		WasMade:   status.Download.ID != 0,
		MadeAt:    status.Download.At,
		IsOffered: mayOperate,
		IsPrimary: status.Stick.Detail == "",
	}
	return view
}

func (c *Pages) newStickCard(v *page.Visit, status whole.Status) *stickCard {
	interval := c.Keeper.Interval()
	card := &stickCard{
		Folder:       status.Stick.Detail,
		Every:        minutesText(v.Lang, interval),
		IsLarge:      interval > whole.MostLost,
		IsOnSameDisk: status.StickIsHere(),
		WrittenAt:    status.WrittenAt,
	}
	if stop := c.Keeper.LastStop(); stop.Outcome != "" {
		card.LastStop = &stopNote{Text: v.Lang.Say("backups.at_stop." + string(stop.Outcome)), At: stop.At.UnixMilli(), IsWarning: stop.LeftUnsaved()}
	}
	if err := c.Keeper.Failure(); err != nil {
		card.Failure = backupFault(v, err)
	}
	return card
}

func exampleFolder() string {
	if runtime.GOOS == "windows" {
		return `E:\`
	}
	return "/media/usb"
}
