package contract

import (
	"fmt"
	"slices"

	"comanda/schema/effect"
)

// Answer is what responses say to a question.
type Answer string

// The answers.
const (
	Yes      Answer = "yes"
	No       Answer = "no"
	Unknown  Answer = "unknown"
	NotTried Answer = "not tried"
)

// Probe is one question to the service.
type Probe struct {
	Name     string `json:"name"`
	Question string `json:"question"`
	IsNeeded bool   `json:"needed"` // the effect's settings rely on a yes
	Answer   Answer `json:"answer"`
	Saw      string `json:"saw"`
}

// Report is the outcome of a check.
type Report struct {
	Effect    string   `json:"effect"`
	Probes    []Probe  `json:"probes"`
	Supported Answer   `json:"supported"`      // whether the responses support the effect's settings; never NotTried
	Settings  []string `json:"settings"`       // sentences about the settings that they support
	Line      string   `json:"line,omitempty"` // for the effect's table, unless that has a fitting one
	Keys      []string `json:"keys"`           // each should have had one effect at most
	Unseen    string   `json:"unseen"`         // what responses can't show
}

const unseen = "Responses can't show how long the service keeps a key, whether it keeps it through a crash, or a rare race. Nor can " +
	"they show work that is done twice behind a dropped connection, or behind an id that is derived from the key. Check in the " +
	"service's own records that none of the keys had two effects."

// finding is the part of a Probe that its requests decide.
type finding struct {
	answer Answer
	saw    string
}

func found(answer Answer, format string, args ...any) finding {
	return finding{answer, fmt.Sprintf(format, args...)}
}

// answerTo combines the answers of some probes. One no decides, and a yes needs all of them.
func (r *Report) answerTo(names ...string) Answer {
	combined := Yes
	for _, p := range r.Probes {
		if !slices.Contains(names, p.Name) {
			continue
		}
		if p.Answer == No {
			return No
		}
		if p.Answer != Yes {
			combined = Unknown
		}
	}
	return combined
}

func (r *Report) conclude(c *checker) {
	var needed []string
	for _, p := range r.Probes {
		if p.IsNeeded {
			needed = append(needed, p.Name)
		}
	}
	r.Supported = r.answerTo(needed...)
	if r.answerTo("first") != Yes {
		r.Settings = []string{"No setting could be tested. Check the payload, the url, the token and the timeout."}
		return
	}
	const withoutKeys = `accept at-most-once, or set delivery = "at-least-once" if a duplicate does no harm.`
	deduplicates := r.answerTo(keyProbes...)
	switch {
	case c.isAlreadyDone:
		r.advise(`The service does this work once whatever the key, and answer reads a repeat as "already done". Keep that.`)
	case deduplicates == Yes:
		r.advise("The responses fit exactly-once.")
	case deduplicates == No:
		r.advise("Exactly-once by idempotency key is not supported. Fix the service, or " + withoutKeys)
	default:
		r.advise("Exactly-once by idempotency key is not shown. Unless the service's own records show it, " + withoutKeys)
	}
	r.Line = c.lineFor(c.isAlreadyDone || deduplicates == Yes)
	r.adviseOnRejections(c.marksReplays)
	switch r.answerTo("lookup") {
	case Yes:
		r.advise("lookup-url is supported.")
	case No:
		r.advise("lookup-url is not supported. Fix or remove it, since a wrong lookup loses or doubles effects.")
	}
}

// lineFor is the key-ttl that the responses allow. An effect that states a time keeps it, since no response shows a better one.
func (o Options) lineFor(isSafeToRepeat bool) string {
	switch {
	case o.IsAtLeastOnce:
		return ""
	case !isSafeToRepeat && o.StoresRejections:
		return `key-ttl = "0s"   # and remove remembers-refusals, which needs keys`
	case !isSafeToRepeat:
		return `key-ttl = "0s"`
	case !o.Deduplicates:
		return fmt.Sprintf(`key-ttl = "%dh"   # or however long the service keeps a key`, effect.UsualKeyHours)
	}
	return ""
}

// adviseOnRejections is wary of remembers-refusals, since with it any rejection of a repeat counts as that of the first request.
func (r *Report) adviseOnRejections(marksReplays bool) {
	rejection := r.answerTo("rejection")
	concurrent := r.answerTo("concurrent")
	switch {
	case concurrent == No:
		r.advise("Do not set remembers-refusals. The service has failed two requests at once, so it may reject a repeat while " +
			"the first request succeeds.")
	case marksReplays:
		r.advise("Do not set remembers-refusals. The service marks its replays, and a marked rejection ends a doubt without it. " +
			"An unmarked one proves nothing.")
	case rejection == No:
		r.advise("remembers-refusals = true is not supported.")
	case rejection == Yes && concurrent == Yes:
		r.advise("remembers-refusals = true is supported, if the service stores every kind of rejection like this one.")
	case rejection == Yes:
		r.advise("Do not set remembers-refusals, unless you know that the service rejects no repeat while the first request is running.")
	}
}

func (r *Report) advise(sentence string) { r.Settings = append(r.Settings, sentence) }
