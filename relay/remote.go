package relay

import (
	"cmp"
	"context"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Client makes the requests to one real target. It never repeats one by itself.
type Client interface {
	// Letter builds a ticket's request. After a *outbox.Unprepared it is tried again; any other error sends the
	// ticket to review.
	Letter(ctx context.Context, o outbox.Outgoing) (outbox.Request, error)
	// Key is the key that Letter would give the ticket. It makes no request.
	Key(o outbox.Outgoing) string
	Send(ctx context.Context, l outbox.Request) outbox.Reply
	// Lookup asks what has become of a ticket's key.
	Lookup(ctx context.Context, o outbox.Outgoing) outbox.Finding
}

// Lister is a Client whose target may be able to list a payment's refunds.
type Lister interface {
	// Lists reports whether it is, and whether the rows never have our key.
	Lists() (can, keyless bool)
	// List reads every page for a ticket. It changes nothing at the target.
	List(ctx context.Context, o outbox.Outgoing) shop.Listing
}

// Remote is the settings of a real target. Name, Address, Client and Timeout are required.
type Remote struct {
	Name        string // the key prefix of its effects, or one of that outbox.Family
	Address     string // its URL, or outbox.InCode; the database gets only what outbox.Address makes of it
	Client      Client
	Timeout     time.Duration // of one send or lookup, which the lease must outlast
	KeyTTL      time.Duration // how long the target honours a key; 0 means that it honours none
	CanLookup   bool
	CanFollow   bool                      // a pending effect can be looked up by the target's own id
	Serves      func(gateway string) bool // see outbox.Scope.Serving
	LookupGrace time.Duration             // how long after a send a lookup may still miss it
	Rate        float64                   // sends a second; 0 means as fast as they go
	Concurrency int                       // sends at once; 0 means 4
	Credential  string                    // after a refusal, a start with another credential resumes the target
	PendingFor  time.Duration             // how long an effect may be pending there before a person is asked; 0 means 72 h
	Ordered     bool                      // see outbox.TargetAddress
	Own         bool                      // it is an application's own service, which single tickets may crash
	Shops       []string                  // the sources that are this very target, so that its list of refunds shows their records
	IsShop      bool                      // it is a web shop that has a gateway pay, so its responses are dated by the shop's clock

	outbox.EffectPolicy

	// Vendor is set for a warehouse whose letters find an article by its names at that vendor.
	Vendor string

	// IgnoresGoods says that the client never reads outbox.Outgoing.Goods, which saves each refund one read of its order's book.
	IgnoresGoods bool

	// RateSetting names Rate with its value, as a person writes it. The log and the console show it while the rate holds
	// tickets back.
	RateSetting string
	// KeyTTLSetting is the setting that would give KeyTTL, as a person writes it. It is empty if KeyTTL is stated, even as 0.
	KeyTTLSetting string

	// PlainLetters says that the effect's Check and the client's Letter are quick and make no request. They then run inside
	// the transaction that claims a ticket, which saves a commit.
	PlainLetters bool

	// Template is nil unless the client's letters differ only in a plain key and the body, and the effect's Check accepts any
	// JSON that such a body can be made of. On PostgreSQL the claim then stores them by itself, which saves two round trips.
	// A function's Check may refuse more, since it then runs before the call.
	Template *outbox.Request

	// LettersAskNothing says that the client's Letter makes no request. It may then run before its ticket has a worker, so
	// the tickets of an at-least-once effect can be prefetched.
	LettersAskNothing bool

	// Transactional says that the target is a function that commits its outcome with its writes. See lane_fence.go.
	Transactional bool

	// OwnFile is nil unless the target is such a function. It returns the function's pool if that is on comanda's own file, where
	// the function can run inside its run's transition: see CallOf.
	OwnFile func() *db.Pool

	// IsTyped says that another build of the program may accept a payload that this one's Check refuses.
	IsTyped bool

	// Renewable is nil unless the credential can change while the process runs. It then takes the place of Credential.
	Renewable Renewable

	// Its own patience with a ticket. Each 0 means the value of Options.
	RetryBudget         int
	RetryBase, RetryMax time.Duration

	// For the checks of refunds that count.
	FailsWithin time.Duration                     // how long a refund that is done there can still fail; 0 makes no check
	Knows       func(refs map[string]string) bool // whether it can be asked about the payment with these ids; nil says yes
}

// withRetriesOf fills in the retry settings that the target does not have itself.
func (r Remote) withRetriesOf(o Options) Remote {
	r.RetryBudget = cmp.Or(r.RetryBudget, o.RetryBudget)
	r.RetryBase = cmp.Or(r.RetryBase, o.RetryBase)
	r.RetryMax = cmp.Or(r.RetryMax, o.RetryMax)
	return r
}

func (r Remote) withDefaults() Remote {
	if r.isAtLeastOnce() { // its attempts must not claim that the key is honoured, in case the mode is changed later
		r.KeyTTL = 0
	}
	if r.Concurrency == 0 {
		r.Concurrency = 4
	}
	if r.PendingFor == 0 {
		r.PendingFor = 72 * time.Hour
	}
	return r
}

// LacksKeyTTL reports whether the target's sends in doubt go to review only because its settings say nothing about keys.
func (r Remote) LacksKeyTTL() bool {
	return r.KeyTTLSetting != "" && !r.CanLookup && !r.isAtLeastOnce()
}

// repeatable reports whether the target takes a request again without harm, at any time and under any key.
func (r Remote) repeatable() bool { return r.Name == outbox.Centre }

// inCode reports whether the target is a function. It is called again under the same key however old that is, and its
// refusal is final whatever came before.
func (r Remote) inCode() bool { return r.Address == outbox.InCode }

// canBeAsked reports whether the target has a lookup or a list.
func (r Remote) canBeAsked() bool { return r.CanLookup || r.canList() }

// canList reports whether the target can list a payment's refunds.
func (r Remote) canList() bool {
	can, _ := r.lists()
	return can
}

func (r Remote) lists() (can, keyless bool) {
	if lister, ok := r.Client.(Lister); ok {
		return lister.Lists()
	}
	return false, false
}

// listsRecordsOf reports whether the target's list of refunds is the list of a source's records.
func (r Remote) listsRecordsOf(source string) bool {
	return r.canList() && slices.Contains(r.Shops, source)
}
