package effects

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// state is what a 2xx body says about its effect. Of several the highest counts.
type state int

const (
	stateUnnamed  state = iota
	stateDone           // doneWords
	stateReceived       // receivedWords, which say no more than a 202
	statePending        // pendingWords
	stateStrange        // any other word
	stateError          // it names an error, or says that the request was not ok
	stateFailed         // failedWords
)

// The words of states, as bare writes them. The manual lists them (TestOutcomesInTheManual).
var (
	doneWords = strings.Fields(`ok done success succeeded successful complete completed approved refunded partiallyrefunded processed
		settled confirmed applied reserved released true 200 201`)
	receivedWords = strings.Fields(`received accepted queued created 202`)
	pendingWords  = strings.Fields(`pending processing inprocess inprogress requiresaction submitted submittedforsettlement settling
		initiated scheduled waiting onhold`)
	failedWords = strings.Fields(`failed fail failure declined denied refused rejected canceled cancelled voided expired`)
)

// envelopeWords are states that may speak of the request alone.
var envelopeWords = strings.Fields(`ok success 200`)

// The names of members, as bare writes them.
var (
	stateNames  = strings.Fields(`status state resultcode refundstatus refundstate transactionstatus`)
	resultNames = strings.Fields(`result outcome response`) // these may also hold an id or a sentence
	okNames     = strings.Fields(`ok success succeeded successful issuccess issuccessful found exists`)
	yesNames    = strings.Fields(`approved accepted refunded`)
	errorNames  = strings.Fields(`error errors usererrors errorcode errormessage failurereason failurecode`)
	idNames     = strings.Fields(`id reference refundid pspreference`)
	// Objects that hold the effect itself, with its id.
	envelopeNames = strings.Fields(`refund data result response transaction movement`)
	// Objects whose states are never the effect's: "state" is also a part of an address.
	foreignNames = strings.Fields(`metadata refs address billing shipping customer payer`)
	// Objects whose states count only if no other is named: a refunded order may well be "cancelled".
	relatedNames = strings.Fields(`order charge payment paymentintent balancetransaction product`)
)

// bare is a name or a word without case and separators: IN_PROCESS, in-process and InProcess are one.
func bare(s string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || r == ' ' {
			return -1
		}
		return r
	}, fold(s))
}

// statement is the reading of a body.
type statement struct {
	state   state
	because sign   // the part of the body that says so
	receipt string // the target's own id of the effect
	amount  string // as written
	taught  bool   // the target's own word of success has overruled all others

	// Of an own effect's failure or error: see checkFailure.
	guessed  bool // no documented field states the failure
	contrary sign // a part of the body that says otherwise
	undone   sign // a part of the body with one of undoneWords

	readingRules
}

// readingRules are set before a body is read.
type readingRules struct {
	ownEffect         bool
	knownOnly         bool // a value that is in no list names no state
	readsCompounds    bool // with knownOnly: except for a compound failure
	skipsUnknownWords bool // the same, for words alone
}

// blank returns an empty statement that reads by the same rules as s.
func (s *statement) blank() statement { return statement{readingRules: s.readingRules} }

// sign is a member of a body that names a state.
type sign struct {
	text   string // for the ticket's story: "its status is failed"
	member string
	word   string // its value; "" if the member's presence says all
}

func itsValue(member, word string) sign { return sign{"its " + member + " is " + word, member, word} }

func itsFlag(member, word string) sign { return sign{member + " is " + word, member, word} }

// aList is the word of a sign whose value is a list.
const aList = "[…]"

var wordPart = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)

// isUnknownWord reports whether unknown-states covers a sign. A list or an HTTP error code may state a failure, and
// so does a compound such as payment_failed.
func (s sign) isUnknownWord() bool {
	for _, part := range wordPart.FindAllString(s.word, -1) {
		is := stateOf(bare(part), nil)
		if is == statePending || is >= stateError {
			return false
		}
	}
	return stateOf(bare(s.word), nil) == stateStrange && s.word != aList && !httpFault.MatchString(s.word)
}

// negations turn the next part of a compound around, as in NO_ERROR.
var negations = strings.Fields(`no not non without`)

// isCompoundFailure reports whether a state has a word of failure as a part, as PROCESSOR_DECLINED has. That raises a doubt, and
// proves no failure.
func isCompoundFailure(word string) bool {
	isSentence := !oneWord.MatchString(strings.ReplaceAll(word, " ", "_"))
	if isSentence {
		return false
	}
	isNegated := false
	for _, part := range wordPart.FindAllString(word, -1) {
		if !isNegated && stateOf(bare(part), nil) >= stateError {
			return true
		}
		isNegated = slices.Contains(negations, bare(part))
	}
	return false
}

// note keeps the highest state that a body names.
func (s *statement) note(is state, because sign) {
	raisesDoubt := s.readsCompounds && isCompoundFailure(because.word)
	if is == stateStrange && s.knownOnly && !raisesDoubt {
		return
	}
	if is == stateStrange && s.skipsUnknownWords && because.isUnknownWord() {
		return
	}
	if is > s.state {
		s.state = is
		s.because = because
	}
}

// likeState matches the names that count as a state if no other is named, and always as a failure.
var likeState = regexp.MustCompile(`(status|state|statuscode|^result|^outcome|^ack|^estado)$`)

var httpFault = regexp.MustCompile(`^[45][0-9][0-9]$`)

// oneWord tells a state from an id or a sentence.
var oneWord = regexp.MustCompile(`^[A-Za-z_-]{1,30}$`)

// stateDepth is how many levels below the top a state is looked for.
const stateDepth = 12

// statement reads the states that an answer names. more are further words of success.
func (a *answer) statement(rules readingRules, more []string) statement {
	s := statement{readingRules: rules}
	if a.json {
		s.read(bytes.TrimSpace(a.body), more, stateDepth)
	}
	s.because = a.shown(s.because)
	s.receipt = a.receipt(s.receipt)
	return s
}

// shown is a sign as a ticket's story may keep it.
func (a *answer) shown(because sign) sign {
	fit := func(text string) string { return clean(a.hide(text), 80) }
	return sign{fit(because.text), fit(because.member), fit(because.word)}
}

// readTop notes the states that the members of an answer's top level name by themselves.
func (s *statement) readTop(members []member, more []string) {
	related := s.blank()
	var status string
	for _, m := range members {
		s.readMember(m, more)
		if isLikeState(m) {
			s.readLikeState(m, more, &related)
		}
		if bare(m.name) == "status" {
			status = scalar(m.value)
		}
	}
	s.noteRelated(related, status)
}

// read notes the states within a JSON value, down to depth levels below it.
func (s *statement) read(value []byte, more []string, depth int) {
	switch value[0] {
	case '[':
		s.readList(value, more, depth)
	case '{':
		s.readObject(value, more, depth)
	}
}

func (s *statement) readList(value []byte, more []string, depth int) {
	if depth == 0 {
		return
	}
	var items []json.RawMessage
	if err := json.Unmarshal(value, &items); err != nil {
		return
	}
	listed := s.blank() // a list may hold other effects, so its ids are no receipt
	for _, item := range items {
		listed.read(item, more, depth-1)
	}
	s.note(listed.state, listed.because)
}

func (s *statement) readObject(value []byte, more []string, depth int) {
	members, _, _ := objectMembers(value) // it is a part of valid JSON
	scalars := map[string]string{}
	for _, m := range members {
		scalars[bare(m.name)] = scalar(m.value)
		s.readMember(m, more)
	}
	for _, name := range idNames {
		s.receipt = cmp.Or(s.receipt, scalars[name])
	}
	s.amount = cmp.Or(s.amount, scalars["amount"])

	s.noteRelated(s.readBelow(members, more, depth), scalars["status"])
}

// noteRelated notes a state that counts only if an object names no other, or if its status may speak of the request alone.
func (s *statement) noteRelated(related statement, status string) {
	mereEnvelope := slices.Contains(envelopeWords, bare(status)) && s.receipt == ""
	if s.state == stateUnnamed || mereEnvelope {
		s.note(related.state, related.because)
	}
}

// readBelow notes the states within the members of an object. It returns those that count only if no other is named.
func (s *statement) readBelow(members []member, more []string, depth int) (related statement) {
	related = s.blank()
	atTop := depth == stateDepth
	for _, m := range members {
		name := bare(m.name)
		switch {
		case atTop && isLikeState(m):
			s.readLikeState(m, more, &related)
		case depth == 0, isForeign(name):
			continue
		case slices.Contains(relatedNames, name):
			related.read(m.value, more, depth-1)
		case slices.Contains(envelopeNames, name):
			s.read(m.value, more, depth-1)
		default:
			inner := s.blank() // its state counts, and its id is no receipt
			inner.read(m.value, more, depth-1)
			s.note(inner.state, inner.because)
		}
	}
	return related
}

func isLikeState(m member) bool {
	return likeState.MatchString(bare(m.name)) && oneWord.MatchString(scalar(m.value))
}

// readLikeState notes such a member's word in related, and a failure in s too.
func (s *statement) readLikeState(m member, more []string, related *statement) {
	if s.ignores(m) {
		return
	}
	text := scalar(m.value)
	is := stateOf(bare(text), more)
	because := itsValue(m.name, text)
	if is == stateFailed && !strings.HasPrefix(bare(m.name), "order") { // a refunded order may well be "cancelled"
		s.note(is, because)
	}
	related.note(is, because)
}

func isForeign(name string) bool {
	return slices.ContainsFunc(foreignNames, func(foreign string) bool { return strings.Contains(name, foreign) })
}

// readMember notes the state that one member names by itself.
func (s *statement) readMember(m member, more []string) {
	if s.ignores(m) {
		return
	}
	name := bare(m.name)
	text := scalar(m.value)
	isBoolean := m.value[0] == 't' || m.value[0] == 'f'
	if isBoolean {
		text = string(m.value)
	}
	word := bare(text)
	no := word == "false" || word == "0" || word == "no"
	is := stateOf(word, more)
	switch {
	case slices.Contains(errorNames, name):
		empty := slices.Contains([]string{"null", "[]", "{}", `""`}, string(m.value))
		if !no && !empty {
			s.note(stateError, sign{"it names " + m.folded, m.folded, ""})
		}
	case slices.Contains(okNames, name) && no:
		s.note(stateError, itsFlag(m.folded, "false"))
	case slices.Contains(yesNames, name) && no:
		s.note(stateFailed, itsFlag(m.folded, "false"))
	case (name == "code" || name == "statuscode") && httpFault.MatchString(word):
		s.note(stateError, itsValue(m.name, text))
	case slices.Contains(stateNames, name) && m.value[0] == '[':
		s.note(stateStrange, sign{"its " + m.name + " is a list", m.name, aList})
	case slices.Contains(stateNames, name) && m.value[0] == '{': // {"status":{"code":"FAILED"}}
		var inner struct{ Code, Value, Name json.RawMessage }
		_ = json.Unmarshal(m.value, &inner) // an object always fits
		text = cmp.Or(scalar(inner.Value), scalar(inner.Name), scalar(inner.Code))
		s.note(stateOf(bare(text), more), itsValue(m.name, text))
	case slices.Contains(stateNames, name), slices.Contains(resultNames, name) && (is != stateStrange || s.readsCompounds):
		s.note(is, itsValue(m.name, text))
	case word == "true" && (slices.Contains(pendingWords, name) || slices.Contains(failedWords, name)):
		s.note(stateOf(name, more), itsFlag(m.folded, "true"))
	}
}

func stateOf(word string, more []string) state {
	switch {
	case word == "":
		return stateUnnamed
	case slices.Contains(doneWords, word), isAmong(word, more):
		return stateDone
	case slices.Contains(receivedWords, word):
		return stateReceived
	case slices.Contains(pendingWords, word):
		return statePending
	case slices.Contains(failedWords, word):
		return stateFailed
	case word == "error", word == "false":
		return stateError
	}
	return stateStrange
}

// isAmong reports whether a bare word is one of some words of the settings.
func isAmong(word string, words []string) bool {
	return word != "" && slices.ContainsFunc(words, func(w string) bool { return bare(w) == word })
}

// scalar is a string's text, or a number as it stands; "" for any other JSON value.
func scalar(raw []byte) string {
	switch {
	case len(raw) == 0:
		return ""
	case raw[0] == '"':
		return strings.TrimSpace(unquoted(raw))
	case raw[0] == '-' || (raw[0] >= '0' && raw[0] <= '9'):
		return string(raw)
	}
	return ""
}
