package console

import (
	"html/template"
	"strings"

	"comanda/schema/translate"
	"comanda/store"
)

// why words a ticket's detail from its cause. The catalogue why.*.json has a text for each code and kind, in which the
// arguments stand by their own names.
func (l *language) why(w store.Why) template.HTML {
	if w.Detail == "" {
		return ""
	}
	text, worded := l.cause(w.Cause)
	if worded && !w.OnlyInWords() {
		return text
	}
	if w.Cause.Code == store.CauseDiscarded {
		return inWords("", w.Detail) // a person's reason
	}
	return inWords("en", w.Detail)
}

// warnings are in the order in which they are put before a text, so the last is read first.
var warnings = []string{store.ArgPerhapsSent, store.ArgOvertaken, store.ArgTooLate}

// cause returns false if the catalogue lacks a text, as for a cause that a later release has written.
func (l *language) cause(c store.TicketCause) (text template.HTML, worded bool) {
	args := c.Args.All()
	pairs := l.arguments(args)
	if last := c.Last(); last.Code != "" {
		quoted, worded := l.cause(last)
		if !worded {
			return "", false
		}
		pairs = append(pairs, "last", quoted)
	}
	id := causeID(c.Code, args)
	said := l.say(id, pairs...)
	if said == id {
		return "", false
	}
	if args["unsent"] != "" {
		id = "why.unsent." + args["unsent"]
		said = l.say(id, "text", said)
		if said == id {
			return "", false
		}
	}
	for _, name := range warnings {
		if args[name] != "" && name != string(c.Code) { // the cause perhaps_sent is its own warning
			said = l.say("why.warning."+name, "text", said, store.ArgPromoted, args[store.ArgPromoted])
		}
	}
	return template.HTML(said), true // the catalogue is ours, and the arguments are escaped
}

// causeID is the id of a cause's text. A few arguments are codes, which choose among the texts of one cause.
func causeID(code store.CauseCode, args map[string]string) string {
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
func (l *language) arguments(args map[string]string) (pairs []any) {
	pairs = []any{"last", "", "answer", "", "error", "", "failure", "", store.ArgPromoted, ""} // an empty argument is not stored
	for name, value := range args {
		pairs = append(pairs, name, l.argument(name, value, args["currency"]))
	}
	return pairs
}

func (l *language) argument(name, value, currency string) template.HTML {
	switch name {
	case "answer": // a preset's formula words its own refusal, and its name means nothing to an owner
		return quote(strings.Replace(value, "amend refused it: ", "", 1))
	case "reason", "error":
		return quote(value)
	case "failure", "hint", "how": // a fixed phrase of comanda's, or else the network's words
		if translate.Phrase(value).In("es") == value {
			return quote(value)
		}
		return escaped(translate.Phrase(value).In(l.code))
	case "amount", "of":
		sum := strings.TrimSpace(l.amount(visible(value), visible(currency))) // escaped would spoil its no-break space
		return template.HTML(template.HTMLEscapeString(sum))
	case "state", "status", "role":
		return escaped(l.sayOr(name+"."+value, value))
	}
	return escaped(value)
}

// quote marks words as those of a service or a person, in whatever language.
func quote(words string) template.HTML { return `<q lang="">` + escaped(words) + `</q>` }

func escaped(text string) template.HTML {
	return template.HTML(template.HTMLEscapeString(visible(text)))
}

// attemptSays words an attempt's detail from its cause. It is "" where the stored sentence is shown: in English, and for a
// row that has no cause.
func (l *language) attemptSays(a store.Attempt) template.HTML {
	why := a.Why()
	if l.code == "en" || why.OnlyInWords() {
		return ""
	}
	return l.why(why)
}

// attemptMoment words the detail of an attempt's result, which ends with the target's reference.
func (l *language) attemptMoment(m store.Moment) template.HTML {
	said := l.attemptSays(*m.Attempt)
	if said == "" {
		return inWords("en", m.Detail)
	}
	if m.Attempt.Receipt == "" {
		return said
	}
	return said + " " + escaped(l.say("logged.reference", "Reference", m.Attempt.Receipt))
}
