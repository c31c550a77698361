package effects

import (
	"bytes"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"comanda/store/outbox"
)

// The plain reading is that of an application's own service, which says by its status that the work is done. A gateway or a
// warehouse must say so in a JSON object.

// plainWords are the further words of success in the plain reading.
var plainWords = strings.Fields(`sent delivered 204`)

// recordWords are the further words of success of an own effect. An undo that gets one may have changed nothing.
var recordWords = strings.Fields(`paid captured charged updated`)

// roleWords are the further words of success of an own effect, by its ticket's role.
var roleWords = map[role][]string{
	plainTicket: recordWords,
	forwardStep: slices.Concat(recordWords, []string{"shipped"}),
	undoStep:    {"voided"},
}

// statement reads an answer with the target's words.
func (t *Target) statement(a *answer, of role) statement {
	own := t.isOwnEffect()
	s := a.statement(readingRules{ownEffect: own, skipsUnknownWords: own && t.conf.UnknownStatesDone}, t.successWords(of))
	if t.conf.AcceptPlain && a.saysOneOf(t.conf.SuccessWords) {
		s.state = stateDone
		s.taught = true
	}
	if s.state < stateError {
		return s
	}
	members, _, _ := objectMembers(a.body) // a list has none
	return a.checkFailure(s, members, t.successWords(of))
}

// successWords are the target's words of success beside doneWords.
func (t *Target) successWords(of role) []string {
	words := t.conf.SuccessWords
	if t.conf.AcceptPlain {
		words = slices.Concat(words, plainWords)
	}
	if t.isOwnEffect() {
		words = slices.Concat(words, roleWords[of])
	}
	return words
}

// isOwnEffect reports whether the target is an application's own service. Only such a one has the plain reading.
func (t *Target) isOwnEffect() bool {
	return t.conf.AcceptPlain || (t.conf.Name != "" && outbox.IsOwnEffect(t.conf.Name))
}

// statementOnSend reads the answer to a send. In the plain reading only its top level counts, without the members that
// repeat the request: below that, a service shows its own records, in which nestedFailure looks only for a failure.
func (t *Target) statementOnSend(a *answer, request outbox.Request) statement {
	of := roleOfRequest(request)
	whole := t.statement(a, of)
	if !t.conf.AcceptPlain || whole.state <= stateDone {
		return whole
	}
	if of == plainTicket && t.showsNewResource(a) {
		whole = a.statement(readingRules{ownEffect: true, knownOnly: true}, plainWords)
	}
	members, _, _ := objectMembers(a.body) // a list has none
	members = withoutRepeated(members, request)
	top := statement{receipt: whole.receipt, amount: whole.amount, readingRules: whole.readingRules}
	top.readTop(members, t.successWords(of))
	if top.state <= stateDone && t.follows() && t.isUnfinished(whole) { // that is no failure, and the lookup will tell
		return whole
	}
	top.because = a.shown(top.because)
	return a.checkFailure(top, members, t.successWords(of))
}

// showsNewResource reports whether an unknown state is no cause for doubt about a plain ticket. The body of a 201 is the
// new resource, and its state, such as "active" or "TX", says nothing of the request. A table with success-words has
// listed the states that count, so any other still goes to a person.
func (t *Target) showsNewResource(a *answer) bool {
	return a.status == http.StatusCreated && len(t.conf.SuccessWords) == 0
}

// follows reports whether the settings expect effects that end after their answer.
func (t *Target) follows() bool { return t.conf.LookupURL != "" || !t.conf.Done202 }

// isUnfinished reports whether a statement of the plain reading says that the work goes on.
func (t *Target) isUnfinished(s statement) bool {
	return s.state == statePending || (s.state == stateReceived && !t.conf.Done202)
}

// saysOneOf reports whether an answer's own state, at its top, is one of some words, with no error beside it.
func (a *answer) saysOneOf(words []string) bool {
	var members []member
	for name, value := range a.object {
		members = append(members, member{name, fold(name), value})
	}
	return isAmong(bare(a.loneWord()), words) || namesOneOf(members, words)
}

// namesOneOf is saysOneOf for the members of any object.
func namesOneOf(members []member, words []string) (says bool) {
	for _, m := range members {
		var s statement
		s.readMember(m, words)
		if s.state == stateError {
			return false
		}
		holdsState := likeState.MatchString(bare(m.name)) || slices.Contains(stateNames, bare(m.name))
		if holdsState && isAmong(bare(scalar(m.value)), words) {
			says = true
		}
	}
	return says
}

// loneWord is a body of one word, with or without quotes; "" for any other.
func (a *answer) loneWord() string {
	if word := bytes.Trim(a.body, "\" \t\r\n"); oneWord.Match(word) {
		return string(word)
	}
	return ""
}

var (
	listOfObjects = regexp.MustCompile(`^\s*\[\s*\{`)
	wordApart     = regexp.MustCompile(`^[\s"]*(\pL+)[:.!]`)
)

// firstWord is the lone word, or the one that stands apart at the start of a text, as in "Error: no such user".
func (a *answer) firstWord() string {
	if m := wordApart.FindSubmatch(a.body); m != nil {
		return string(m[1])
	}
	return a.loneWord()
}

// isPage reports whether the body is HTML. Its Content-Type alone does not tell: Express, Flask and PHP call "ok" text/html.
func (a *answer) isPage() bool {
	body := bytes.TrimSpace(a.body)
	if !a.isWhole() {
		body = bytes.TrimSpace(a.raw)
	}
	return bytes.HasPrefix(body, []byte("<")) && strings.Contains(a.header.Get("Content-Type")+http.DetectContentType(body), "html")
}

// doubt says why a whole 2xx that names no state may not be a success, or returns the zero value. Such an answer would come again, so the
// request is not repeated. more are further words of success.
func (a *answer) doubt(more []string) outbox.Reason {
	badObject := a.object == nil && a.beginsAsObject()
	badList := listOfObjects.Match(a.body) && !json.Valid(a.body)
	switch {
	case a.tooLong:
		return outbox.NewReason(", but it is too long to be read", outbox.CauseAnswered, "kind", "too_long")
	case a.isPage():
		return outbox.NewReason(", but it is a web page, which may come from a login or a proxy", outbox.CauseAnswered, "kind", "web_page")
	case badObject, badList, a.undecoded:
		return outbox.NewReason(", but its JSON can't be read for certain", outbox.CauseAnswered, "kind", "bad_json")
	case stateOf(bare(a.firstWord()), more) >= stateError:
		return remarkWord(clean(a.hide(a.firstWord()), 30))
	}
	return outbox.Reason{}
}

// weighPlain classifies a 2xx that names no failure.
func (t *Target) weighPlain(a *answer, request outbox.Request, s statement) (_ outbox.Evidence, but []outbox.Reason) {
	doubt := a.doubt(roleWords[roleOfRequest(request)])
	switch {
	case s.taught:
		return outbox.Happened, nil
	case doubt.Cause.Code != "" && (a.tooLong || !a.repeats(request)):
		return outbox.Doubtful, []outbox.Reason{doubt, t.askOrAccept()}
	case s.state == stateStrange:
		return outbox.Doubtful, []outbox.Reason{s.but(), t.strangeWord(s)}
	case t.isUnfinished(s):
		return outbox.Accepted, []outbox.Reason{s.but(), t.ifSuccess()}
	case t.onlyAccepts(a):
		return outbox.Accepted, nil
	}
	return outbox.Happened, nil
}

// tellPlain interprets the answer to a lookup that is no JSON. A 2xx without a word may mean "found" or "nothing found".
func (t *Target) tellPlain(a *answer, of role, f outbox.Finding) outbox.Finding {
	word := bare(a.loneWord())
	is := stateOf(word, t.successWords(of))
	switch {
	case a.status == http.StatusNotFound:
		f.Lookup = outbox.Absent
	case is == stateDone && !isAmong(word, envelopeWords):
		f.Lookup = outbox.Found
	case is == stateReceived, is == statePending, a.status == http.StatusAccepted:
		f.Lookup = outbox.FoundPending
	}
	return f
}
