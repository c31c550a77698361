package page

import (
	"cmp"

	"comanda/schema/trouble"
)

// InOwnWords are the troubles that the pages tell in a shop's words, with its customers and money. Every other trouble is
// shown by its own text, so a new one needs nothing here.
var InOwnWords = []trouble.Code{
	trouble.NotAdopted, trouble.OnHold, trouble.CopyUnconfirmed, trouble.BackupOpen, trouble.FileGone, trouble.FileRestored, trouble.DatabasePromoted, // home/after_restore.go
	trouble.FileOnlyWAL, trouble.FileEmpty, trouble.FileCut, trouble.FileSpoilt, trouble.FileOnFullDisk, trouble.FileReadOnly, // home/after_restore.go
	trouble.DeliveriesAside, trouble.OrdersRefused, trouble.TakenBack, trouble.MoneyQuestions, trouble.OrdersHeld, trouble.EventsDiffer, // home/needs.go
	trouble.RestoreDiffers,                                                                                       // home/differences.go
	trouble.LinesUnmatched,                                                                                       // sentences
	trouble.RelayPaused,                                                                                          // stopSentence
	trouble.TargetRefuses, trouble.TargetPaused, trouble.FamilyPaused, trouble.TargetOffline, trouble.TargetHeld, // targetSentences
	trouble.ReadDenied, trouble.ReadNoList, trouble.ReadFailed, trouble.ReadLate, // unreadSentences
}

// mendedAt has the page on which a person mends a trouble. The others lead to the checks of the file.
var mendedAt = map[trouble.Code]string{
	trouble.StickFailed:        BackupsPath,
	trouble.StickStuck:         BackupsPath,
	trouble.OffsiteFailed:      BackupsPath,
	trouble.OffsiteUnversioned: BackupsPath,
	trouble.NoCreditLimits:     "/customers",
	trouble.PINLocked:          "/cashiers",
}

// TroubleSentences says each trouble by its own text. English is marked as such, also on a page in another language.
func (l *Language) TroubleSentences(troubles trouble.List) (all []Sentence) {
	for _, t := range troubles {
		line := Sentence{Level: "warn", Link: cmp.Or(mendedAt[t.Code], "/truth")}
		if t.Code == trouble.RejectionsSpike || t.Code == trouble.RollbacksSpike {
			all = append(all, Sentence{Level: "warn", Text: Visible(t.In(l.Code)), Link: TrendPath(t.Subject)}) // it may lead the page
			continue
		}
		if t.Level >= trouble.Fault {
			line.Level = "bad"
		}
		switch {
		case l.NoShop && troublesWithoutShop[t.Code] != "":
			line.Text = l.Say(troublesWithoutShop[t.Code], "Percent", t.Args["Percent"])
		case l.Code == "en" || t.Code == trouble.Quoted:
			line.Said = t.String()
		default:
			line.Text = Capitalized(Visible(t.In(l.Code)))
		}
		all = append(all, line)
	}
	return all
}
