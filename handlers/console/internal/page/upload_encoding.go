package page

import (
	"net/http"

	"comanda/handlers/text/spreadsheet"
)

// convertToUTF8 applies the encoding that the form names, if the file needs one. It returns false if none is chosen that fits.
func (u *Upload) convertToUTF8() bool {
	if !spreadsheet.NeedsEncoding(u.Data) {
		return true
	}
	text, ok := spreadsheet.ToUTF8(u.Data, u.Fields.Get("encoding"))
	if ok {
		u.Data = text
	}
	return ok
}

// encodingView asks for the encoding of a file. Its form goes on to the import's next step.
type encodingView struct {
	Action   string
	File     *Upload
	Problem  string
	Currency string // as typed beside the file
	Options  []selectOption
}

func (v *Visit) askEncoding(file *Upload) error {
	view := encodingView{Action: v.Request().URL.Path, File: file, Currency: file.Fields.Get("currency"), Problem: spreadsheet.NotUTF8.In(v.Lang.Code)}
	for _, encoding := range spreadsheet.Encodings {
		if _, fits := spreadsheet.ToUTF8(file.Data, encoding); fits {
			label := v.Lang.Say("encoding.option."+encoding, "Sample", spreadsheet.Sample(file.Data, encoding))
			view.Options = append(view.Options, selectOption{Value: encoding, Label: label})
		}
	}
	return v.Show(http.StatusUnprocessableEntity, "encoding", Sheet{Path: view.Action, Body: view})
}
