package backup

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/offsite"
	"comanda/handlers/settings/config"
	"comanda/handlers/settings/setup"
	"comanda/store/outbox"
)

const offsitePath = "/backups/offsite"

// withBuckets leads back to the page Backups where there is no file to upload, or no way to a bucket.
func (c *Pages) withBuckets(act func(*page.Visit) error) func(*page.Visit) error {
	return func(v *page.Visit) error {
		if c.Offsite == nil {
			return v.Back(page.BackupsPath)
		}
		return act(v)
	}
}

// offsiteForm is GET /backups/offsite.
func (c *Pages) offsiteForm(v *page.Visit) error {
	return c.showOffsite(v, http.StatusOK, c.Offsite.Settings(), nil)
}

func (c *Pages) showOffsite(v *page.Visit, status int, typed config.Offsite, refusal *page.Flash) error {
	v.LearnUses()
	password, err := settings.AskForPassword(v)
	if err != nil {
		return err
	}
	view := offsiteView{
		Refusal:    refusal,
		Fields:     newBucketFields(typed),
		Password:   password,
		IsEditable: c.Setup != nil && c.Setup.Overview(v.Request().Context()).State == setup.Managed,
		IsSetUp:    c.Offsite.IsSetUp(),
	}
	return v.Show(status, "offsite", page.Sheet{Path: offsitePath, Body: view})
}

// changeOffsite is POST /backups/offsite, with a bucket, or with do=now or do=stop.
func (c *Pages) changeOffsite(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if f.Get("do") == "now" {
		return c.uploadNow(v)
	}
	if c.Setup == nil {
		return v.Back(offsitePath)
	}
	typed := c.Offsite.Settings()
	if f.Get("do") == "stop" {
		err = c.stopOffsite(v, f)
	} else {
		typed = readBucket(f)
		err = c.saveOffsite(v, f, typed)
	}
	if refusal := bucketRefusal(v.Lang, err); refusal != nil {
		return c.showOffsite(v, http.StatusUnprocessableEntity, typed, refusal)
	}
	return err
}

func (c *Pages) uploadNow(v *page.Visit) error {
	if !c.Offsite.IsSetUp() {
		return v.Back(page.BackupsPath)
	}
	err := c.Offsite.Ask(v.Request().Context())
	if refusal := bucketRefusal(v.Lang, err); refusal != nil {
		return v.Tell(page.BackupsPath, refusal)
	}
	if err != nil {
		return err
	}
	return v.Done(page.BackupsPath, v.Lang.Say("offsite.asked"))
}

// saveOffsite saves only a bucket that has taken an upload, and that does not deny its versioning.
func (c *Pages) saveOffsite(v *page.Visit, f url.Values, typed config.Offsite) error {
	ctx := v.Request().Context()
	if _, err := v.ConfirmPerson(f); err != nil {
		return err
	}
	var hasKey bool
	err := v.View(func(tx *outbox.Tx) error {
		record, err := c.Keeper.Record(tx)
		hasKey = record.Key.ID != 0
		return err
	})
	if err != nil {
		return err
	}
	if !hasKey {
		return offsite.Failure{Code: offsite.Keyless}
	}
	bucket, err := c.typedBucket(typed, f)
	if err != nil {
		return err
	}
	versioning, err := c.Offsite.Test(ctx, bucket)
	if err != nil {
		return err
	}
	if versioning == offsite.VersioningOff {
		return page.AccessFault("offsite.versioning.off")
	}
	result, err := c.Setup.SetOffsite(ctx, typed, readSecret(f))
	if err != nil {
		return err
	}
	return c.applyOffsite(v, result, "offsite.saved")
}

func (c *Pages) stopOffsite(v *page.Visit, f url.Values) error {
	if _, err := v.ConfirmPerson(f); err != nil {
		return err
	}
	if !c.Offsite.IsSetUp() {
		return v.Back(page.BackupsPath)
	}
	result, err := c.Setup.SetOffsite(v.Request().Context(), config.Offsite{}, "")
	if err != nil {
		return err
	}
	return c.applyOffsite(v, result, "offsite.stopped")
}

// applyOffsite puts saved settings into effect, and then says a message.
func (c *Pages) applyOffsite(v *page.Visit, result setup.Result, word string) error {
	err := c.DB.Update(context.WithoutCancel(v.Request().Context()), func(tx *outbox.Tx) error {
		return tx.Log(v.Who(), "settings changed", "[offsite]", result.Summary)
	})
	if err != nil {
		c.Log.Warn("the change of the bucket is not in the operator log", "error", err)
	}
	if c.Restart == nil {
		return v.Done(page.BackupsPath, v.Lang.Say("settings.saved"))
	}
	return v.Restart(page.BackupsPath, &page.Flash{Text: v.Lang.Say(word)}, page.Restart{Undo: result.Undo})
}

// readBucket takes a bucket as providers show it: an address may lack its scheme, and may have the bucket in it.
func readBucket(f url.Values) config.Offsite {
	field := func(name string) string { return strings.TrimSpace(f.Get(name)) }
	typed := config.Offsite{Region: field("region"), KeyID: field("key-id")}
	typed.Bucket = strings.Trim(strings.TrimPrefix(field("bucket"), "s3://"), "/")
	scheme, host, hasScheme := strings.Cut(field("url"), "://")
	if !hasScheme {
		host = scheme
		scheme = "https"
	}
	host = strings.TrimSuffix(strings.TrimRight(host, "/"), "/"+typed.Bucket)
	if strings.HasPrefix(host, typed.Bucket+".s3.") {
		host = strings.TrimPrefix(host, typed.Bucket+".")
	}
	if host != "" && !strings.Contains(host, "@") { // a password in it must not come back in the form
		typed.URL = strings.ToLower(scheme) + "://" + host
	}
	return typed
}

func readSecret(f url.Values) string { return strings.TrimSpace(f.Get("secret")) }

// invalidFields has the message for each key of config.Offsite.InvalidKey.
var invalidFields = map[string]page.AccessFault{
	"url":    "offsite.invalid.url",
	"bucket": "offsite.invalid.bucket",
	"region": "offsite.invalid.region",
	"key-id": "offsite.invalid.key_id",
}

// typedBucket checks the fields of a form. It makes no connection.
func (c *Pages) typedBucket(typed config.Offsite, f url.Values) (*offsite.Bucket, error) {
	const longestSecret = 1000
	if key := typed.InvalidKey(); key != "" {
		return nil, invalidFields[key]
	}
	secret := readSecret(f)
	isOdd := func(r rune) bool { return r > unicode.MaxASCII || !unicode.IsPrint(r) }
	if secret == "" || len(secret) > longestSecret || strings.ContainsFunc(secret, isOdd) {
		return nil, page.AccessFault("offsite.invalid.secret")
	}
	return c.Offsite.Bucket(typed, secret)
}

// bucketRefusal says what to do about a known error. It is nil for any other.
func bucketRefusal(l *page.Language, err error) *page.Flash {
	if failure, ok := errors.AsType[offsite.Failure](err); ok {
		refusal := &page.Flash{Text: l.Say("offsite.fault." + string(failure.Code)), Warn: true}
		if failure.Detail != "" {
			refusal.Notes = []string{page.Visible(failure.Detail)}
		}
		return refusal
	}
	if why, ok := errors.AsType[*setup.Refusal](err); ok {
		return &page.Flash{Text: l.Say("setting.refused." + why.Code), Warn: true, Notes: why.Says}
	}
	if fault := page.RestoreFault(err); fault != "" {
		return &page.Flash{Text: l.Say(string(fault)), Warn: true}
	}
	return nil
}
