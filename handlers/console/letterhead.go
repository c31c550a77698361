package console

import (
	"bytes"
	"errors"
	"image"
	_ "image/jpeg" // the formats of a logo; an SVG could hold scripts
	_ "image/png"
	"io"
	"net/http"
	"strings"
	"unicode/utf8"

	"comanda/store"
)

// The limits of a letterhead.
const (
	mostLogoBytes  = 512 << 10
	mostLogoPixels = 2000 // a side
	mostShopName   = 80
	mostShopNote   = 300
	mostNoteLines  = 6
	mostTaxID      = 60
)

// letterheadSheet is the form of the shop's name and logo.
type letterheadSheet struct {
	store.Letterhead
	Wrong string // the id of the last try's fault, or ""
}

// letterhead is GET /settings/shop.
func (c *Console) letterhead(v *visit) error { return v.showLetterhead(http.StatusOK, nil, "") }

func (v *visit) showLetterhead(status int, typed *store.Letterhead, wrong string) error {
	s := letterheadSheet{Wrong: wrong}
	if err := v.view(func(tx *store.Tx) (err error) { s.Letterhead, err = tx.Letterhead(); return err }); err != nil {
		return err
	}
	if typed != nil {
		typed.Logo = s.Logo
		s.Letterhead = *typed
	}
	return v.show(status, "letterhead", sheet{Path: "/settings/shop", Body: s})
}

// setLetterhead is POST /settings/shop.
func (c *Console) setLetterhead(v *visit) error {
	r := v.Request()
	const most = 8 << 20
	if err := v.multipartForm(most); errors.As(err, new(*http.MaxBytesError)) {
		return v.showLetterhead(http.StatusUnprocessableEntity, nil, "letterhead.bad_logo")
	}
	text := func(name string) string { return letterheadText(r.PostForm.Get(name)) }
	l := store.Letterhead{Name: text("name"), Note: text("note"), TaxID: text("tax_id"), Language: text("language"), Paper: text("paper")}
	if !isPaper(l.Paper) || (l.Language != "" && c.shown()[l.Language] == nil) {
		return refusal{http.StatusBadRequest, "error.form", ""}
	}
	if utf8.RuneCountInString(l.Name) > mostShopName || utf8.RuneCountInString(l.Note) > mostShopNote || strings.Count(l.Note, "\n") >= mostNoteLines {
		return v.showLetterhead(http.StatusUnprocessableEntity, &l, "letterhead.too_long")
	}
	if utf8.RuneCountInString(l.TaxID) > mostTaxID {
		return v.showLetterhead(http.StatusUnprocessableEntity, &l, "letterhead.tax_id_hint")
	}
	if file, _, err := r.FormFile("logo"); err == nil {
		defer file.Close()
		if l.Logo, err = io.ReadAll(file); err != nil || !isLogo(l.Logo) {
			return v.showLetterhead(http.StatusUnprocessableEntity, &l, "letterhead.bad_logo")
		}
	} else if r.PostForm.Has("no-logo") {
		l.Logo = []byte{}
	}
	if err := c.opt.DB.Update(r.Context(), func(tx *store.Tx) error { return tx.SetLetterhead(l, v.who()) }); err != nil {
		return err
	}
	return v.done("/settings", v.lang.say("letterhead.saved"))
}

// letterheadText is a typed text as it is printed.
func letterheadText(typed string) string {
	return visible(strings.TrimSpace(strings.NewReplacer("\r", "", "\u00a0", " ").Replace(typed)))
}

// isLogo reports whether a file is a whole picture within the limits. Its size is checked before it is unpacked.
func isLogo(file []byte) bool {
	size, format, err := image.DecodeConfig(bytes.NewReader(file))
	if err != nil || (format != "png" && format != "jpeg") || len(file) > mostLogoBytes || max(size.Width, size.Height) > mostLogoPixels {
		return false
	}
	_, _, err = image.Decode(bytes.NewReader(file))
	return err == nil
}

// logo is GET /settings/logo.
func (c *Console) logo(v *visit) error {
	var l store.Letterhead
	if err := v.view(func(tx *store.Tx) (err error) { l, err = tx.Letterhead(); return err }); err != nil {
		return err
	}
	if kind := http.DetectContentType(l.Logo); kind == "image/png" || kind == "image/jpeg" {
		return v.Blob(http.StatusOK, kind, l.Logo)
	}
	return store.ErrNotFound
}
