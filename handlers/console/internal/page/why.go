package page

import (
	"html/template"
	"strings"

	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/views"
)

// Why words a ticket's detail from its cause. The catalogue why.*.json has a text for each code and kind, in which the
// arguments stand by their own names.
func (l *Language) Why(w outbox.Reason) template.HTML {
	if w.Detail == "" {
		return ""
	}
	text, worded := l.cause(w.Cause)
	if worded && !w.OnlyInDetail() {
		return text
	}
	if w.Cause.Code == outbox.CauseDiscarded {
		return inWords("", w.Detail) // a person's reason
	}
	return inWords("en", w.Detail)
}

// Warnings are in the order in which they are put before a text, so the last is read first.
var Warnings = []string{outbox.ArgPerhapsSent, outbox.ArgOvertaken, outbox.ArgTooLate}

// cause returns false if the catalogue lacks a text, as for a cause that a later release has written.
func (l *Language) cause(c outbox.Cause) (text template.HTML, worded bool) {
	args := c.Args.All()
	pairs := l.arguments(args)
	if last := c.Last(); last.Code != "" {
		quoted, worded := l.cause(last)
		if !worded {
			return "", false
		}
		pairs = append(pairs, "last", quoted)
	}
	id := CauseID(c.Code, args)
	said := l.Say(id, pairs...)
	if said == id {
		return "", false
	}
	if args["unsent"] != "" {
		id = "why.unsent." + args["unsent"]
		said = l.Say(id, "text", said)
		if said == id {
			return "", false
		}
	}
	for _, name := range Warnings {
		if args[name] != "" && name != string(c.Code) { // the cause perhaps_sent is its own warning
			said = l.Say("why.warning."+name, "text", said, outbox.ArgPromoted, args[outbox.ArgPromoted])
		}
	}
	return template.HTML(said), true // the catalogue is ours, and the arguments are escaped
}

// CauseID is the id of a cause's text. A few arguments are codes, which choose among the texts of one cause.
func CauseID(code outbox.CauseCode, args map[string]string) string {
	if args["hold"] != "" {
		return "why.hold." + args["hold"]
	}
	id := "why." + string(code)
	for _, name := range []string{"kind", "topic", "ground", "by"} {
		if args[name] != "" {
			return id + "." + args[name]
		}
	}
	return id
}

// arguments returns stored arguments as the pairs of a text, escaped and in the reader's language.
func (l *Language) arguments(args map[string]string) (pairs []any) {
	pairs = []any{"last", "", "answer", "", "error", "", "failure", "", outbox.ArgPromoted, ""} // an empty argument is not stored
	for name, value := range args {
		pairs = append(pairs, name, l.Argument(name, value, args["currency"]))
	}
	return pairs
}

func (l *Language) Argument(name, value, currency string) template.HTML {
	switch name {
	case "answer": // a preset's formula words its own refusal, and its name means nothing to an owner
		return Quote(strings.Replace(value, "amend refused it: ", "", 1))
	case "reason", "error":
		return Quote(value)
	case "failure", "hint", "how": // a fixed phrase of comanda's, or else the network's words
		if translate.Phrase(value).In("es") == value {
			return Quote(value)
		}
		return escaped(translate.Phrase(value).In(l.Code))
	case "amount", "of":
		sum := strings.TrimSpace(l.Amount(Visible(value), Visible(currency))) // escaped would spoil its no-break space
		return template.HTML(template.HTMLEscapeString(sum))
	case "outcome":
		return escaped(l.SayOr("outcome_before."+value, value))
	case "state", "status", "role":
		return escaped(l.SayOr(name+"."+value, value))
	}
	return escaped(value)
}

// Quote marks words as those of a service or a person, in whatever language.
func Quote(words string) template.HTML { return `<q lang="">` + escaped(words) + `</q>` }

func escaped(text string) template.HTML {
	return template.HTML(template.HTMLEscapeString(Visible(text)))
}

// attemptSays words an attempt's detail from its cause. It is "" where the stored sentence is shown: in English, and for a
// row that has no cause.
func (l *Language) attemptSays(a outbox.Attempt) template.HTML {
	why := a.Reason()
	if l.Code == "en" || why.OnlyInDetail() {
		return ""
	}
	return l.Why(why)
}

// attemptMoment words the detail of an attempt's result, which ends with the target's reference.
func (l *Language) attemptMoment(m views.Moment) template.HTML {
	said := l.attemptSays(*m.Attempt)
	if said == "" {
		return inWords("en", m.Detail)
	}
	if m.Attempt.Receipt == "" {
		return said
	}
	return said + " " + escaped(l.Say("logged.reference", "Reference", m.Attempt.Receipt))
}
