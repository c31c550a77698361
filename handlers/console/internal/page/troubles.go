package page

import (
	"cmp"

	"comanda/schema/health"
)

// InOwnWords are the troubles that the pages tell in a shop's words, with its customers and money. Every other trouble is
// shown by its own text, so a new one needs nothing here.
var InOwnWords = []health.Code{
	health.NotAdopted, health.OnHold, health.CopyUnconfirmed, health.BackupOpen, health.FileGone, health.FileRestored, health.DatabasePromoted, // home/after_restore.go
	health.FileOnlyWAL, health.FileEmpty, health.FileCut, health.FileSpoilt, health.FileOnFullDisk, health.FileReadOnly, // home/after_restore.go
	health.DeliveriesAside, health.OrdersRefused, health.TakenBack, health.MoneyQuestions, health.OrdersHeld, health.EventsDiffer, // home/needs.go
	health.RestoreDiffers,                                                                                   // home/differences.go
	health.LinesUnmatched,                                                                                   // sentences
	health.RelayPaused,                                                                                      // stopSentence
	health.TargetRefuses, health.TargetPaused, health.FamilyPaused, health.TargetOffline, health.TargetHeld, // targetSentences
	health.ReadDenied, health.ReadNoList, health.ReadFailed, health.ReadLate, // unreadSentences
}

// mendedAt has the page on which a person mends a trouble. The others lead to the checks of the file.
var mendedAt = map[health.Code]string{
	health.StickFailed:        BackupsPath,
	health.StickStuck:         BackupsPath,
	health.OffsiteFailed:      BackupsPath,
	health.OffsiteUnversioned: BackupsPath,
	health.NoCreditLimits:     "/customers",
	health.PINLocked:          "/cashiers",
}

// TroubleSentences says each trouble by its own text. English is marked as such, also on a page in another language.
func (l *Language) TroubleSentences(troubles health.List) (all []Sentence) {
	for _, t := range troubles {
		line := Sentence{Level: "warn", Link: cmp.Or(mendedAt[t.Code], "/truth")}
		if t.Code == health.RejectionsSpike || t.Code == health.RollbacksSpike {
			all = append(all, Sentence{Level: "warn", Text: Visible(t.In(l.Code)), Link: TrendPath(t.Subject)}) // it may lead the page
			continue
		}
		if t.Level >= health.Fault {
			line.Level = "bad"
		}
		switch {
		case l.NoShop && troublesWithoutShop[t.Code] != "":
			line.Text = l.Say(troublesWithoutShop[t.Code], "Percent", t.Args["Percent"])
		case l.Code == "en" || t.Code == health.Quoted:
			line.Said = t.String()
		default:
			line.Text = Capitalized(Visible(t.In(l.Code)))
		}
		all = append(all, line)
	}
	return all
}
