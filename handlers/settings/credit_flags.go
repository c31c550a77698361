package settings

import (
	"errors"
	"fmt"
	"time"
)

// creditFlags are the flags of serve for the credit check.
type creditFlags struct {
	URL       string        `name:"url" placeholder:"URL" help:"A service that decides on credit instead of the local credit book. comanda sends a POST and expects {\"credit_ok\":true} or false."`
	Timeout   time.Duration `default:"2s" placeholder:"DURATION" help:"How long the answer may take, 50ms to 15s."`
	TokenFile string        `placeholder:"FILE" help:"The file with the bearer token."`
	Fallback  string        `enum:"refuse,book" default:"refuse" placeholder:"WHAT" help:"What to do when the service does not answer: refuse turns the order away for now, and book asks the local credit book."`

	InsecureHTTP bool `name:"insecure-http" help:"Allow plain http to another machine, although others on the network can read and change it."`
}

// CreditConfig is the source of credit decisions; without URL it is the local book.
type CreditConfig struct {
	URL            string
	Timeout        time.Duration
	Token          string
	FallbackToBook bool
	InsecureHTTP   bool // plain http will do for URL
}

func (f creditFlags) config() (CreditConfig, error) {
	c := CreditConfig{URL: f.URL, Timeout: f.Timeout, FallbackToBook: f.Fallback == "book", InsecureHTTP: f.InsecureHTTP}
	if f.Timeout < 50*time.Millisecond || f.Timeout > 15*time.Second {
		return c, Usage(fmt.Errorf("--credit-timeout must be between 50ms and 15s, not %s", f.Timeout))
	}
	if f.URL == "" {
		if f.TokenFile != "" {
			return c, Usage(errors.New("--credit-token-file is for a credit source with an address: give --credit-url too"))
		}
		return CreditConfig{}, nil
	}
	if err := checkURL("--credit-url", f.URL); err != nil {
		return c, Usage(err)
	}
	token, err := ReadSecret("--credit-token-file", f.TokenFile)
	c.Token = token
	return c, Usage(err)
}
