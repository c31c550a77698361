package console

import (
	"html/template"
	"slices"
	"strconv"
	"strings"

	"comanda/store"
)

// The pages word a line of the operator log in three parts: its action, its subject and its detail.

// action words the name of an act, which is the end of its text's id.
func (l *language) action(name string) string {
	if do, ofMoney := strings.CutPrefix(name, store.MoneyAction); ofMoney {
		return l.say("money.action", "Act", l.sayOr("money.offer."+do, do))
	}
	return l.sayOr("action."+name, name)
}

// loggedAction is action for a line. The name of a vendor's notice has a version within it, so that one goes by its code.
func (l *language) loggedAction(a store.OperatorAct) string {
	return l.sayOr("logged.action."+string(a.Code), l.action(a.Action), "Version", a.Args.Get("version"))
}

// loggedSubject words a subject such as "delivery 7" or "recovery key". Where the subject is a name that a shop has chosen, it stays.
func (l *language) loggedSubject(a store.OperatorAct) string {
	if slices.Contains([]store.ActCode{store.LogOnOrder, store.LogCreditSet, store.LogArticleSet, store.LogLineMatched, store.LogLineNoStock}, a.Code) {
		return a.Subject
	}
	if whole := l.sayOr("subject.is."+a.Subject, ""); whole != "" {
		return whole
	}
	if last := strings.LastIndex(a.Subject, " "); last > 0 {
		return l.sayOr("subject."+a.Subject[:last], a.Subject, "Name", a.Subject[last+1:])
	}
	return a.Subject
}

// loggedDetail words a detail by the sentence that its arguments name. One that names none is a name or a person's words,
// or was written by an earlier release.
func (l *language) loggedDetail(a store.OperatorAct) template.HTML {
	if strings.HasPrefix(a.Detail, store.Forgotten) { // the mark of a detail that was blotted out
		return escaped(l.say("logged.forgotten")) + l.confirmation(a)
	}
	args := a.Args.All()
	pairs := append(l.arguments(args), "id", escaped(a.WordsAt("id")), "why", l.why(a.WasWhy))
	quoted := store.TicketCause{Args: a.Args}.Last()
	if last, worded := l.cause(quoted); worded {
		pairs = append(pairs, "last", last)
	}
	if step, err := strconv.ParseInt(args["step_ms"], 10, 64); err == nil {
		pairs = append(pairs, "back", step < 0, "step", l.age(max(step, -step)))
	}
	id := "logged." + args[store.ArgSays]
	if args["kind"] != "" {
		id += "." + args["kind"]
	}
	said := l.say(id, pairs...)
	if said == id {
		return inWords("", a.Detail)
	}
	text := template.HTML(said) // the catalogue is ours, and the arguments are escaped
	if reason := a.WordsAt("reason"); reason != "" {
		text += "; " + quote(reason)
	}
	if reference := a.WordsAt("reference"); reference != "" {
		text += " " + escaped(l.say("logged.reference", "Reference", reference))
	}
	return text + l.confirmation(a)
}

func (l *language) confirmation(a store.OperatorAct) template.HTML {
	if !a.Confirmed {
		return ""
	}
	return " " + escaped(l.say("logged.send_again"))
}
