package console

import (
	"cmp"

	"comanda/schema/trouble"
)

// inOwnWords are the troubles that the pages tell in a shop's words, with its customers and money. Every other trouble is
// shown by its own text, so a new one needs nothing here.
var inOwnWords = []trouble.Code{
	trouble.NotAdopted, trouble.OnHold, trouble.BackupOpen, trouble.FileGone, trouble.FileRestored, trouble.DatabasePromoted, // hold.go
	trouble.FileOnlyWAL, trouble.FileEmpty, trouble.FileCut, trouble.FileSpoilt, trouble.FileOnFullDisk, trouble.FileReadOnly, // hold.go
	trouble.DeliveriesAside, trouble.OrdersRefused, trouble.TakenBack, trouble.MoneyQuestions, trouble.OrdersHeld, trouble.EventsDiffer, // needs.go
	trouble.LinesUnmatched,                                                                                       // sentences
	trouble.RelayPaused,                                                                                          // stopSentence
	trouble.TargetRefuses, trouble.TargetPaused, trouble.FamilyPaused, trouble.TargetOffline, trouble.TargetHeld, // targetSentences
	trouble.ReadDenied, trouble.ReadNoList, trouble.ReadFailed, trouble.ReadLate, // unreadSentences
}

// mendedAt has the page on which a person mends a trouble. The others lead to the checks of the file.
var mendedAt = map[trouble.Code]string{
	trouble.StickFailed:    backupsPath,
	trouble.StickStuck:     backupsPath,
	trouble.NoCreditLimits: "/customers",
}

// serverTroubles returns the list that /readyz shows. It may wait for the disk, so call it outside a transaction.
func (c *Console) serverTroubles() trouble.List {
	if c.opt.Troubles != nil {
		return c.opt.Troubles()
	}
	return trouble.QuoteAll(c.ready())
}

// troubleSentences says each trouble by its own text. English is marked as such, also on a page in another language.
func (l *language) troubleSentences(troubles trouble.List) (all []sentence) {
	for _, t := range troubles {
		line := sentence{Level: "warn", Link: cmp.Or(mendedAt[t.Code], "/truth")}
		if t.Level >= trouble.Fault {
			line.Level = "bad"
		}
		switch {
		case l.noShop && troublesWithoutShop[t.Code] != "":
			line.Text = l.say(troublesWithoutShop[t.Code], "Percent", t.Args["Percent"])
		case l.code == "en" || t.Code == trouble.Quoted:
			line.Said = t.String()
		default:
			line.Text = capitalized(visible(t.In(l.code)))
		}
		all = append(all, line)
	}
	return all
}
