package settings

import (
	"bytes"
	"errors"
	"image"
	_ "image/jpeg"
	_ "image/png"
	"io"
	"net/http"
	"strings"
	"unicode/utf8"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The limits of a letterhead.
const (
	mostLogoBytes  = 512 << 10
	MostLogoPixels = 2000 // a side
	mostShopName   = 80
	mostShopNote   = 300
	mostNoteLines  = 6
	mostTaxID      = 60
)

// letterheadView is the form of the shop's name and logo.
type letterheadView struct {
	Error             string // of the last try, or ""
	Name, TaxID, Note string
	HasLogo           bool
	Regions           []regionOption
	Papers            []option
}

func newLetterheadView(v *page.Visit, head shop.Letterhead) letterheadView {
	return letterheadView{
		Name:    head.Name,
		TaxID:   head.TaxID,
		Note:    head.Note,
		HasLogo: len(head.Logo) > 0,
		Regions: regionOptions(v.Site, head.Language),
		Papers:  paperOptions(v.Lang, head.Paper),
	}
}

// letterhead is GET /settings/shop.
func (c *Pages) letterhead(v *page.Visit) error { return showLetterhead(v, http.StatusOK, nil, "") }

// showLetterhead shows what was typed, if anything, and the message with the id wrong, unless that is "".
func showLetterhead(v *page.Visit, status int, typed *shop.Letterhead, wrong string) error {
	var head shop.Letterhead
	if err := v.View(func(tx *outbox.Tx) (err error) { head, err = shop.In(tx).Letterhead(); return err }); err != nil {
		return err
	}
	if typed != nil {
		typed.Logo = head.Logo
		head = *typed
	}
	view := newLetterheadView(v, head)
	if wrong != "" {
		view.Error = v.Lang.Say(wrong)
	}
	return v.Show(status, "letterhead", page.Sheet{Path: "/settings/shop", Body: view})
}

// setLetterhead is POST /settings/shop.
func (c *Pages) setLetterhead(v *page.Visit) error {
	r := v.Request()
	const most = 8 << 20
	if err := v.ReadMultipart(most); errors.As(err, new(*http.MaxBytesError)) {
		return showLetterhead(v, http.StatusUnprocessableEntity, nil, "letterhead.bad_logo")
	}
	text := func(name string) string { return letterheadText(r.PostForm.Get(name)) }
	l := shop.Letterhead{Name: text("name"), Note: text("note"), TaxID: text("tax_id"), Language: text("language"), Paper: text("paper")}
	if !page.IsPaper(l.Paper) || (l.Language != "" && c.Languages()[l.Language] == nil) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	if utf8.RuneCountInString(l.Name) > mostShopName || utf8.RuneCountInString(l.Note) > mostShopNote || strings.Count(l.Note, "\n") >= mostNoteLines {
		return showLetterhead(v, http.StatusUnprocessableEntity, &l, "letterhead.too_long")
	}
	if utf8.RuneCountInString(l.TaxID) > mostTaxID {
		return showLetterhead(v, http.StatusUnprocessableEntity, &l, "letterhead.tax_id_hint")
	}
	if file, _, err := r.FormFile("logo"); err == nil {
		defer file.Close()
		if l.Logo, err = io.ReadAll(file); err != nil || !isLogo(l.Logo) {
			return showLetterhead(v, http.StatusUnprocessableEntity, &l, "letterhead.bad_logo")
		}
	} else if r.PostForm.Has("no-logo") {
		l.Logo = []byte{}
	}
	if err := c.DB.Update(r.Context(), func(tx *outbox.Tx) error { return shop.In(tx).SetLetterhead(l, v.Who()) }); err != nil {
		return err
	}
	return v.Done("/settings", v.Lang.Say("letterhead.saved"))
}

// letterheadText is a typed text as it is printed.
func letterheadText(typed string) string {
	return page.Visible(strings.TrimSpace(strings.NewReplacer("\r", "", "\u00a0", " ").Replace(typed)))
}

// isLogo reports whether a file is a whole picture within the limits. Its size is checked before it is unpacked.
func isLogo(file []byte) bool {
	size, format, err := image.DecodeConfig(bytes.NewReader(file))
	if err != nil || (format != "png" && format != "jpeg") || len(file) > mostLogoBytes || max(size.Width, size.Height) > MostLogoPixels {
		return false
	}
	_, _, err = image.Decode(bytes.NewReader(file))
	return err == nil
}

// logo is GET /settings/logo.
func (c *Pages) logo(v *page.Visit) error {
	var l shop.Letterhead
	if err := v.View(func(tx *outbox.Tx) (err error) { l, err = shop.In(tx).Letterhead(); return err }); err != nil {
		return err
	}
	if kind := http.DetectContentType(l.Logo); kind == "image/png" || kind == "image/jpeg" {
		return v.Blob(http.StatusOK, kind, l.Logo)
	}
	return outbox.ErrNotFound
}
