package inbox

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"comanda/handlers/access/signature"
	"comanda/handlers/shop/apiversion"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/handlers/shop/vendor"
	"comanda/schema/health"
	"comanda/schema/translate"
)

// Source is a shop's own system. Its deliveries are kept as they come, and read and decided after the answer. A source with
// tickets is no shop, and its deliveries are read before the answer.
type Source struct {
	source.Config
	Signed  *signature.Verifier // nil without a webhook
	Mapping *mapping.Mapping    // nil for comanda's own format, which is answered with its decision
	API     API                 // the shop's own; nil without a key for it
	Heard   apiversion.Heard    // is shown the API's answers, if it is set before the first request

	reader          reader
	askFails        atomic.Bool // the last optional look-up had an unusable answer, and the log has said so
	refundListFails atomic.Bool // the same of the list of refunds

	minutesAhead atomic.Int64 // of its clock at this process's last read of the list; 0 unless it was far from ours

	listFailure atomic.Pointer[error] // the result of this process's last read of the list; nil before the first
}

// API is the vendor's own API.
type API interface {
	// Ask makes the look-up that a mapping needs. An error with Later() true is worth another try.
	Ask(ctx context.Context, address string) ([]byte, error)
	// Pull hands over every order that changed since then, as a webhook would bring it. It returns how many pages it
	// read; an error means that orders may be missing.
	Pull(ctx context.Context, since time.Time, take func(item []byte, headers map[string]string) error) (pages int, err error)
}

// SourceConnections is how many look-ups at a vendor's API are made at the same time.
const SourceConnections = readWorkers

// OpenSource reads the secrets of a [[source]] and compiles its mapping. Its API is asked by rt. The error says what to
// do and holds no secret.
func OpenSource(c source.Config, rt http.RoundTripper) (*Source, error) {
	return OpenSourceAt(c, rt, time.Now)
}

// OpenSourceAt is OpenSource with the wall clock by which the vendor's tokens expire.
func OpenSourceAt(c source.Config, rt http.RoundTripper, now func() time.Time) (s *Source, err error) {
	s = &Source{Config: c}
	if !c.ByList() {
		s.Signed, err = signature.OpenScheme(c.Signing(), "the secret-file of the source "+c.Name, c.SecretFile)
		if err != nil {
			return nil, err
		}
	}
	if c.Map == "" { // comanda's own format
		return s, nil
	}
	if s.Mapping, err = mapping.Compile(c.Rules()); err != nil {
		return nil, translate.Errorf("the source %s: %w", c.Name, err)
	}
	hasKey := c.TokenFile != "" || c.ClientFile != ""
	if c.URL != "" && hasKey {
		s.API, err = vendor.Open(vendor.Options{Source: c, Transport: c.Version().Transport(rt, s.hear), Now: now})
		if err != nil {
			return nil, translate.Errorf("the source %s: %w", c.Name, err)
		}
	}
	return s, nil
}

func (s *Source) hear(req *http.Request, h http.Header) {
	if s.Heard != nil {
		s.Heard(req, h)
	}
}

// ErrSettings says that a source's settings conflict with the file. The error's text says what to do.
var ErrSettings = errors.New("the settings of a source don't go with the file")

type settingsError struct{ error }

func (e settingsError) Unwrap() error { return e.error }

func (settingsError) Is(target error) bool { return target == ErrSettings }

// apiKey is an API whose key is read from a file.
type apiKey interface {
	Problems() health.List
	Watch(ctx context.Context, log *slog.Logger)
}

// Problems says why a changed secret file of the source is not in force: the webhook's, or else the key's.
func (s *Source) Problems() health.List {
	if s.Signed != nil {
		if stale := s.Signed.Problems(); len(stale) > 0 {
			return stale
		}
	}
	if key, has := s.API.(apiKey); has {
		return key.Problems()
	}
	return nil
}

// Watch reads the source's files of secrets again when they change, until ctx ends.
func (s *Source) Watch(ctx context.Context, log *slog.Logger) {
	var all sync.WaitGroup
	if s.Signed != nil {
		all.Go(func() { s.Signed.Watch(ctx, log) })
	}
	if key, has := s.API.(apiKey); has {
		all.Go(func() { key.Watch(ctx, log) })
	}
	all.Wait()
}

// Address is where the vendor has to send its webhooks, below the address of the server.
func (s *Source) Address() string {
	if s.AddsTickets() {
		return "/webhooks/" + s.Name
	}
	return "/webhooks/" + strings.TrimSuffix(triage.IDPrefix(s.Name), "/") + "/orders"
}
