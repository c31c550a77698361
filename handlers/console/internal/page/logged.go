package page

import (
	"html/template"
	"slices"
	"strconv"
	"strings"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// The pages word a line of the operator log in three parts: its action, its subject and its detail.

// action words the name of an act, which is the end of its text's id.
func (l *Language) action(name string) string {
	if do, ofMoney := strings.CutPrefix(name, shop.MoneyLogPrefix); ofMoney {
		return l.Say("money.action", "Act", l.SayOr("money.offer."+do, do))
	}
	return l.SayOr("action."+name, name)
}

// loggedAction is action for a line. The name of a vendor's notice has a version within it, so that one goes by its code.
func (l *Language) loggedAction(a outbox.OperatorAction) string {
	return l.SayOr("logged.action."+string(a.Code), l.action(a.Action), "Version", a.Args.Get("version"))
}

// loggedSubject words a subject such as "delivery 7" or "recovery key". Where the subject is a name that a shop has chosen, it stays.
func (l *Language) loggedSubject(a outbox.OperatorAction) string {
	if slices.Contains([]outbox.ActionCode{outbox.LogOnOrder, outbox.LogCreditSet, outbox.LogArticleSet, outbox.LogLineMatched, outbox.LogLineNoStock}, a.Code) {
		return a.Subject
	}
	if whole := l.SayOr("subject.is."+a.Subject, ""); whole != "" {
		return whole
	}
	if last := strings.LastIndex(a.Subject, " "); last > 0 {
		return l.SayOr("subject."+a.Subject[:last], a.Subject, "Name", a.Subject[last+1:])
	}
	return a.Subject
}

// loggedDetail words a detail by the sentence that its arguments name. One that names none is a name or a person's words,
// or was written by an earlier release.
func (l *Language) loggedDetail(a outbox.OperatorAction) template.HTML {
	if strings.HasPrefix(a.Detail, shop.Forgotten) { // the mark of a detail that was blotted out
		return escaped(l.Say("logged.forgotten")) + l.confirmation(a)
	}
	args := a.Args.All()
	pairs := append(l.arguments(args), "id", escaped(a.TextAt("id")), "why", l.Why(a.WasReason))
	quoted := outbox.Cause{Args: a.Args}.Last()
	if last, worded := l.cause(quoted); worded {
		pairs = append(pairs, "last", last)
	}
	if step, err := strconv.ParseInt(args["step_ms"], 10, 64); err == nil {
		pairs = append(pairs, "back", step < 0, "step", l.Age(max(step, -step)))
	}
	id := "logged." + args[outbox.ArgSays]
	if args["kind"] != "" {
		id += "." + args["kind"]
	}
	said := l.Say(id, pairs...)
	if said == id {
		return inWords("", a.Detail)
	}
	text := template.HTML(said) // the catalogue is ours, and the arguments are escaped
	if reason := a.TextAt("reason"); reason != "" {
		text += "; " + Quote(reason)
	}
	if reference := a.TextAt("reference"); reference != "" {
		text += " " + escaped(l.Say("logged.reference", "Reference", reference))
	}
	return text + l.confirmation(a)
}

func (l *Language) confirmation(a outbox.OperatorAction) template.HTML {
	if !a.Confirmed {
		return ""
	}
	return " " + escaped(l.Say("logged.send_again"))
}
