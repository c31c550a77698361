// Package apiversion knows which version of a vendor's API a source or a target speaks, and when that ends: by its
// settings, and by the headers of the vendor's answers.
package apiversion

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Version holds the settings of one source or target. Each may be "".
type Version struct {
	Of         string // "source shop", "target refund"
	WrittenFor string // the version that its addresses or headers name
	Chosen     string // api-version, which is sent in its place
	Ends       string // a day, or "12 months" from the month with which the version's name begins
}

// Name is the version that is sent, or "" if none is known.
func (v Version) Name() string { return cmp.Or(v.Chosen, v.WrittenFor) }

// NamedIn is the version of a table with these addresses and headers. A table that has replaced all those of its preset
// which name the version has an unknown one.
func (v Version) NamedIn(headers map[string]string, addresses ...string) Version {
	named := strings.Contains(strings.Join(addresses, " "), "/"+v.WrittenFor+"/")
	for _, value := range headers {
		named = named || value == v.WrittenFor
	}
	if !named {
		v.WrittenFor = ""
	}
	return v
}

var validName = regexp.MustCompile(`^([A-Za-z0-9][A-Za-z0-9._-]{0,39})?$`)

// Check returns a faulty setting and its fault.
func (v Version) Check() (key string, err error) {
	_, err = v.end()
	switch {
	case !validName.MatchString(v.Chosen):
		return "api-version", fmt.Errorf("api-version must be the vendor's name for a version, such as %q, not %.50q", cmp.Or(v.WrittenFor, "2026-10"), v.Chosen)
	case v.Chosen != "" && v.WrittenFor == "":
		return "api-version", errors.New("api-version would change nothing: it replaces the version of written-for, and no address or header here names one")
	case err != nil && v.Chosen != "" && months.MatchString(v.Ends):
		return "api-version", err
	}
	return "api-ends", err
}

var months = regexp.MustCompile(`^([0-9]{1,3}) months$`)

// end is the day on which the vendor's promise ends; zero if there is none.
func (v Version) end() (time.Time, error) {
	count := months.FindStringSubmatch(v.Ends)
	switch {
	case v.Ends == "", count != nil && v.Name() == "":
		return time.Time{}, nil
	case count == nil:
		day, err := time.Parse(time.DateOnly, v.Ends)
		if err != nil {
			return day, fmt.Errorf(`api-ends must be a day such as "2027-10-01", or a time such as "12 months", not %.50q`, v.Ends)
		}
		return day, nil
	}
	released, err := time.Parse("2006-01", fmt.Sprintf("%.7s", v.Name()))
	if err != nil {
		return released, fmt.Errorf("the API version %q must begin with its year and month, such as 2026-10", v.Name())
	}
	n, _ := strconv.Atoi(count[1]) // its digits were counted
	return released.AddDate(0, n, 0), nil
}

// Address is an address with the chosen version in its path.
func (v Version) Address(address string) string {
	if v.Chosen == "" || v.WrittenFor == "" {
		return address
	}
	return strings.Replace(address, "/"+v.WrittenFor+"/", "/"+v.Chosen+"/", 1)
}

// Header is a header's value, or the chosen version if it was the written one.
func (v Version) Header(value string) string {
	if value == v.WrittenFor && value != "" {
		return v.Name()
	}
	return value
}

// Transport sends a source's requests in the chosen version, and shows each answer to heard.
func (v Version) Transport(way http.RoundTripper, heard Heard) http.RoundTripper {
	return transport{v, way, heard}
}

type transport struct {
	Version
	way   http.RoundTripper
	heard Heard
}

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.URL.Path, req.URL.RawPath = t.Address(req.URL.Path), t.Address(req.URL.RawPath)
	for _, values := range req.Header {
		values[0] = t.Header(values[0])
	}
	res, err := t.way.RoundTrip(req)
	if err == nil {
		t.heard(req, res.Header)
	}
	return res, err
}
