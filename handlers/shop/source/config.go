// Package source holds the settings of a shop's order sources: the [[source]] tables of comanda.toml, and the presets for
// known vendors, which are such tables too.
package source

// Config is one [[source]]. Texts that are empty, and nil, are not given: the preset's then count.
type Config struct {
	Name   string `toml:"name"`   // 1 to 20 of a-z, 0-9 and -; its orders come to /webhooks/NAME/orders and its ids begin with NAME/
	Preset string `toml:"preset"` // such as "shopify"
	About  string `toml:"about"`  // the events to switch on at the vendor; in presets alone
	Zone   string `toml:"-"`      // the settings' zone, for local time in its expressions

	// Tickets are the types of the tickets that Map may add. With them the source is no shop, see AddsTickets.
	Tickets []string `toml:"tickets"`

	// The signature.
	Signature  string   `toml:"signature"`   // a scheme of signature.Schemes
	SecretFile string   `toml:"secret-file"` // one secret a line, several while they are replaced; without it see ByList
	WebhookURL string   `toml:"webhook-url"` // the address that the vendor calls, for vendors that sign it (Square)
	MaxAge     Duration `toml:"max-age"`     // how old a signature may be, and how far ahead; "0s" leaves its time out
	Header     string   `toml:"header"`      // for hmac and token: the header with the signature or the token
	Hash       string   `toml:"hash"`        // for hmac: sha1, sha256 or sha512
	Encoding   string   `toml:"encoding"`    // for hmac: hex or base64

	// How an order is read from a body.
	Headers     []string          `toml:"headers"`      // the headers that are kept, in any letter case
	Each        string            `toml:"each"`         // jq: the parts of a batch
	Ask         string            `toml:"ask"`          // jq: the address of a look-up before the mapping, or skip("why")
	AskOptional bool              `toml:"ask-optional"` // map also works without that look-up, so it needs no key
	Map         string            `toml:"map"`          // jq: the order, skip, gone, news or error
	MinorUnits  string            `toml:"minor-units"`  // whose table moves the decimal point of amount_minor: iso, stripe or adyen
	With        map[string]string `toml:"with"`         // $with in the expressions
	Needs       []string          `toml:"needs"`        // names that [source.with] must have, in presets
	PaymentIDs  *bool             `toml:"payment-ids"`  // whether the mapping can give a payment id

	// The decision.
	Credit     *bool    `toml:"credit"`      // false: a paid order is accepted whatever its customer's limit
	Unknown    string   `toml:"unknown"`     // customers without a limit: refund, review or accept
	Trial      bool     `toml:"trial"`       // store and map, decide nothing
	TakesStock *bool    `toml:"takes-stock"` // false: the vendor does not move the stock of these orders
	OwnSales   bool     `toml:"own-sales"`   // no other source reports the same sales
	CatchUp    Duration `toml:"catch-up"`    // after a stop longer than this a person decides the orders paid meanwhile; 24h unless given
	KeepBodies Duration `toml:"keep-bodies"` // how long a body is kept after its decision; 720h unless given

	// The shop never records a refund that was made elsewhere, so no record of it is taken for a copy of one.
	CopiesNothing bool `toml:"copies-nothing"`

	// The vendor's own API, for ask and pull.
	URL        string            `toml:"url"`         // its base address, such as https://shop.example
	TokenFile  string            `toml:"token-file"`  // a token, or for basic NAME:PASSWORD
	ClientFile string            `toml:"client-file"` // a client id and its secret, a line each, for tokens that expire
	Auth       string            `toml:"auth"`        // how the token is sent: bearer, basic, or a header's name
	TokenURL   string            `toml:"token-url"`   // where a token is had for the client
	TokenGrant string            `toml:"token-grant"` // client-credentials unless given, or jwt-bearer: the secret is an assertion
	APIHeaders map[string]string `toml:"api-headers"` // sent with each request, such as Square-Version
	Causes     map[string]string `toml:"causes"`      // see Causes
	Pull       *Pull             `toml:"pull"`
	Records    *Records          `toml:"records"`

	WrittenFor string `toml:"written-for"` // the version of the vendor's API that addresses or headers name
	APIVersion string `toml:"api-version"` // another version, which is sent in its place
	APIEnds    string `toml:"api-ends"`    // when the vendor's support ends: a day, or "12 months" from the version's date
}

// Pull says how the vendor's list of orders is asked for.
type Pull struct {
	Every    Duration          `toml:"every"`   // see Config.Pace; "0s" switches it off
	Limit    int               `toml:"limit"`   // $limit, the orders a page: 100 unless given, and less after a page that was too large
	List     string            `toml:"list"`    // jq: the address of the first page; $since is RFC 3339 in UTC, $since_unix seconds
	Items    string            `toml:"items"`   // jq: the array of bodies, each as a webhook would bring it
	Next     string            `toml:"next"`    // "link" for the Link header, or jq: the address of the next page or null; $page counts from 1
	Headers  map[string]string `toml:"headers"` // with which each item is mapped, as its webhook would come
	Refunds  *RefundList       `toml:"refunds"`
	Disputes *RefundList       `toml:"disputes"`
	Trash    *RefundList       `toml:"trash"`

	Allowance *Allowance `toml:"allowance"` // nil: the vendor publishes none

	// History is how long ago the oldest change may be that the list has for certain. HistoryStatus is the status with which
	// the vendor refuses a list that goes further back. Without one, it leaves the older changes out.
	History       Duration `toml:"history"`
	HistoryStatus int      `toml:"history-status"`

	// Reach is the age from which the list leaves an order out, however lately it has changed. "0s" says that it has all.
	Reach Duration `toml:"reach"`

	// Wider says that the list may hold sales that the webhook leaves out on purpose. Beside one it is read only if Every is given.
	Wider bool `toml:"wider"`
}

// RefundList is a further list, for a vendor whose list of orders does not bring their refunds, their disputes or the trash. Its fields are those of Pull.
type RefundList struct {
	List  string `toml:"list"`
	Items string `toml:"items"`
	Next  string `toml:"next"`

	Optional bool `toml:"optional"` // a shop may lack this list, so its 403 and 404 are no fault
}

// Records says how the vendor is asked for one order's refunds, before each send of a refund of that order.
type Records struct {
	List  string `toml:"list"`  // jq: the address, from the order's refs; null if this order can't be asked for
	Items string `toml:"items"` // as in Pull
	Next  string `toml:"next"`  // as in Pull; without it there is one page
	Whole bool   `toml:"whole"` // it tells all that the lists of Pull would, so a refund need not wait for those
}
