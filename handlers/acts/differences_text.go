package acts

import (
	"cmp"
	"embed"
	"strconv"
	"strings"
	"sync"

	"comanda/schema/book"
	"comanda/schema/translate"
	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

//go:embed words/*.json
var wordFiles embed.FS

// catalogues are embedded, and a test loads them.
var catalogues = sync.OnceValue(func() map[string]*translate.Catalogue {
	all := map[string]*translate.Catalogue{}
	for _, lang := range translate.Languages {
		catalogue, err := translate.Load(wordFiles, lang)
		if err != nil {
			panic(err)
		}
		all[lang] = catalogue
	}
	return all
})

// Locale is a reader's language, and their way to write amounts and numbers.
type Locale struct {
	Lang   string // one of translate.Languages
	Amount func(number, currency string) string
	Number func(int64) string
}

// English is the Locale of the commands and the API.
var English = Locale{
	Lang:   "en",
	Amount: func(number, currency string) string { return number + " " + currency },
	Number: func(n int64) string { return strconv.FormatInt(n, 10) },
}

func (l Locale) say(id string, pairs ...any) string {
	return catalogues()[l.Lang].Say(id, nil, pairs...)
}

func (l Locale) count(id string, n int64) string {
	return catalogues()[l.Lang].Say(id, n, "N", l.Number(n))
}

// term is the word for a stored code, or the code itself if it has none.
func (l Locale) term(group, code string) string {
	id := group + "." + code
	if said := l.say(id); said != id {
		return said
	}
	return code
}

func (l Locale) amountOr(number, currency, noneID string) string {
	if number == "" {
		return l.say(noneID)
	}
	return l.Amount(number, currency)
}

// CountDifferences words counts, such as "2 movements of money, 1 lost sale". It is "" for none.
func (l Locale) CountDifferences(counts outbox.DifferenceCounts) string {
	var parts []string
	for _, kind := range outbox.DifferenceKinds {
		if counts[kind] > 0 {
			parts = append(parts, l.count("count."+string(kind), counts[kind]))
		}
	}
	return strings.Join(parts, ", ")
}

// Uncompared says what a restore could not compare, or is "".
func (l Locale) Uncompared(c backup.Compared) string {
	switch {
	case c.NoFile != "":
		return l.say("no_file", "Why", l.say("no_file."+string(c.NoFile)))
	case len(c.NotCompared) > 0:
		return l.say("not_compared", "Parts", strings.Join(c.NotCompared, "; "))
	}
	return ""
}

// In is the report's sentence.
func (r DifferenceReport) In(l Locale) string {
	if r.word == "dismissed" {
		return l.count("report.dismissed", r.Closed)
	}
	return l.say("report." + r.word)
}

// In says what the replaced file knew.
func (d Difference) In(l Locale) string {
	say := func(id string, pairs ...any) string {
		return l.say("known."+id, append(pairs, "Subject", outbox.Shortened(d.Subject))...)
	}
	switch k := d.known.(type) {
	case *shop.KnownMovement:
		amount := l.amountOr(k.Amount, k.Currency, "no_amount")
		if k.Entry != nil {
			return say("entry", "What", l.term("entry", k.Entry.Kind), "Amount", amount, "Note", outbox.Shortened(k.Entry.Note))
		}
		if k.Promised != nil {
			return say("promise", "Amount", amount, "InDoubt", k.InDoubt, "OffDebt", k.Promised.Money().IsZero())
		}
		return say("movement", "What", l.term("movement", string(k.Kind)), "Amount", amount, "Details", l.detailsOf(k))
	case *shop.KnownDecision:
		return say("decision", "Amount", l.amountOr(k.Amount, k.Currency, "no_amount"), "State", l.term("state", k.Outcome()))
	case *shop.KnownSale:
		return say("sale", "Amount", l.Amount(k.Amount, k.Currency), "Customer", k.CustomerID)
	case *shop.KnownLimit:
		return say("limit", "Limit", l.amountOr(k.Limit, k.Currency, "no_limit"), "InBackup", l.amountOr(k.InBackup, k.Currency, "no_limit"))
	case *outbox.KnownTicket:
		if d.Kind == outbox.OfUnfinished {
			return say("unfinished", "Effect", k.EffectType)
		}
		return say("ticket", "Effect", k.EffectType, "State", l.term("status", k.Status), "ByHand", k.ByHand)
	case *runs.KnownRun:
		state := say("run", "Workflow", k.Workflow, "State", l.term("run", unlessCancelled(string(k.State), k.Cancelled)), "Step", k.FailedStep)
		return strings.Join(append([]string{state}, l.LostRun(*k)...), "; ")
	case *outbox.KnownAct:
		if act := k.AtTill; act != nil {
			return l.say("known.till."+act.Kind, "Till", act.Till, "Amount", l.amountOr(act.Amount, act.Currency, "no_amount"), "Who", k.Who)
		}
		line := d.LogLine()
		return l.say("known.act", "Action", line.Action, "Subject", line.Subject, "Detail", line.Detail, "Who", line.Who)
	case *outbox.KnownErased:
		return l.say("known.erased."+k.Row, "ID", outbox.Shortened(k.ID))
	case *outbox.KnownUnread:
		return l.say("known.unread", "Part", l.term("part", d.Subject), "Error", k.Error)
	case *outbox.KnownRerun:
		return say("rerun", "Workflow", k.Workflow, "Key", outbox.Shortened(k.Key), "State", l.term("run", cmp.Or(k.State, "not_started")))
	}
	return say("other", "Known", outbox.Shortened(string(d.Known)))
}

func unlessCancelled(state string, isCancelled bool) string {
	if isCancelled {
		return "cancelled"
	}
	return state
}

// detailsOf has what tells a movement from another one of the same amount.
func (l Locale) detailsOf(m *shop.KnownMovement) string {
	details := []string{l.term("teller", string(m.Teller))}
	if m.Way != "" {
		details = append(details, l.term("way", string(m.Way)))
	}
	if m.State == book.Pending || m.State == book.Failed {
		details = append(details, l.term("progress", string(m.State)))
	}
	if m.Struck {
		details = append(details, l.say("struck"))
	}
	if m.Voucher != "" {
		details = append(details, l.say("voucher", "Voucher", outbox.Shortened(m.Voucher)))
	} else if id := cmp.Or(m.GatewayID, m.OwnID); id != "" {
		details = append(details, outbox.Shortened(id))
	}
	return strings.Join(details, ", ")
}
