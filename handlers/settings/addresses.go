package settings

import "cmp"

// AddressCheck refuses an address that the HTTP client would not connect to. effects.CheckAddress is one.
type AddressCheck func(setting, address, insecureFlag string, plainHTTP bool) error

// CheckAddresses checks the addresses of the targets and of the alerts. Call it before the targets are made real in the
// file, which outlasts the process.
func (c RemoteConfig) CheckAddresses(check AddressCheck) error {
	for _, t := range c.Targets {
		if err := cmp.Or(check(t.Setting("url"), t.URL, t.Setting("insecure-http"), t.InsecureHTTP),
			check(t.Setting("lookup-url"), t.LookupURL, t.Setting("insecure-http"), t.InsecureHTTP)); err != nil {
			return Usage(err)
		}
	}
	return Usage(check("--alert-url", c.AlertURL, "--alert-insecure-http", c.AlertInsecureHTTP))
}

// CheckServices checks the addresses of the credit source, the classifier and the bucket.
func (c ServeConfig) CheckServices(check AddressCheck) error {
	return Usage(cmp.Or(check("--credit-url", c.Credit.URL, "--credit-insecure-http", c.Credit.InsecureHTTP),
		check("url of [classify]", c.Classify.URL, "", true),
		check("url of [offsite]", c.Offsite.URL, "insecure-http = true in the file", c.Offsite.InsecureHTTP)))
}
