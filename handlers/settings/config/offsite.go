package config

import (
	"net/url"
	"regexp"
)

// Offsite is the table [offsite]: the S3-compatible bucket that gets the whole backups. The zero value is none.
type Offsite struct {
	URL          string `toml:"url"` // of the service, without the bucket
	Bucket       string `toml:"bucket"`
	Region       string `toml:"region"` // "" takes it from URL
	KeyID        string `toml:"key-id"`
	SecretFile   string `toml:"secret-file"` // absolute
	InsecureHTTP bool   `toml:"insecure-http"`
}

var (
	bucketName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{1,61}[A-Za-z0-9]$`)
	regionName = regexp.MustCompile(`^[A-Za-z0-9_-]{0,40}$`)
	keyID      = regexp.MustCompile(`^[A-Za-z0-9._:@$+=-]+$`)
)

// longestKeyID is not in the pattern, which would then take 5 ms to compile at every start.
const longestKeyID = 200

// InvalidKey is the first of url, bucket, region and key-id whose value can't be used, or "".
func (o Offsite) InvalidKey() string {
	switch {
	case !isServiceAddress(o.URL):
		return "url"
	case !bucketName.MatchString(o.Bucket):
		return "bucket"
	case !regionName.MatchString(o.Region):
		return "region"
	case !keyID.MatchString(o.KeyID), len(o.KeyID) > longestKeyID:
		return "key-id"
	}
	return ""
}

// isServiceAddress reports whether an address has a scheme, a host, perhaps a port, and nothing else.
func isServiceAddress(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	bare := u.Scheme + "://" + u.Host
	return isHTTP && u.Hostname() != "" && (address == bare || address == bare+"/")
}

// offsiteRules repeat no value, since a secret may stand in the wrong key.
var offsiteRules = map[string]string{
	"url":    "[offsite] needs url, the service's address without the bucket, such as https://s3.us-east-1.amazonaws.com",
	"bucket": "[offsite] needs bucket, a name of 3 to 63 letters, digits, dots and hyphens",
	"region": "region must be a name such as us-east-1",
	"key-id": "[offsite] needs key-id, the id of the access key, without spaces",
}

// offsite reads the table [offsite].
func (d *decoder) offsite(value any) (o Offsite) {
	table, ok := value.(map[string]any)
	if !ok {
		d.problems.add(d.keyLines.line("offsite"), "write one table [offsite], with url, bucket, key-id and secret-file")
		return o
	}
	d.table("offsite", table, &o)
	if key := o.InvalidKey(); key != "" {
		d.problems.add(d.keyLines.line(at("offsite", key)), "%s", offsiteRules[key])
	}
	if o.SecretFile == "" {
		d.problems.add(d.keyLines.line("offsite"), "[offsite] needs secret-file, the file that holds the secret of the access key")
	}
	return o
}
