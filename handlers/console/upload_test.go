package console

import (
	"bytes"
	"html"
	"io"
	"mime/multipart"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/text/spreadsheet"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// sendFile posts a multipart form of names and values. The field "file" is a file.
func (s *testShop) sendFile(path string, pairs ...string) response {
	s.Helper()
	var body bytes.Buffer
	w := multipart.NewWriter(&body)
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i] == "file" {
			part, _ := w.CreateFormFile("file", "<b>.csv")
			_, _ = io.WriteString(part, pairs[i+1])
		} else {
			_ = w.WriteField(pairs[i], pairs[i+1])
		}
	}
	_ = w.Close()
	return s.do("POST", path, nil, func(r *http.Request) {
		r.Body, r.ContentLength = io.NopCloser(&body), int64(body.Len())
		r.Header.Set("Content-Type", w.FormDataContentType())
	})
}

// carryOn sends a page's hidden fields, and more.
func (p response) carryOn(path string, pairs ...string) response {
	p.Helper()
	main, _, _ := strings.Cut(p.body, "</main>")
	for _, m := range regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(main, -1) {
		pairs = append(pairs, m[1], html.UnescapeString(m[2]))
	}
	return p.sendFile(path, pairs...)
}

func TestEveryUploadAsksForAnEncoding(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const fromMac = "name,price,limit\nDo\x96a,5,5\n"
	for _, path := range []string{"/credit/import", "/articles/import", "/reconcile"} {
		asked := s.sendFile(path, "file", fromMac, "currency", "MXN").wants(422, "not in UTF-8", "Windows-1252: Do–a", "Mac: Doña", `action="`+path)
		asked.carryOn(path, "encoding", "unheard-of").wants(422, "not in UTF-8")
		if path != "/reconcile" {
			asked.carryOn(path, "encoding", "macintosh").wants(200, "Doña")
		}
	}
	s.sendFile("/credit/import", "file", spreadsheet.BOM+fromMac).wants(422, "No usual encoding fits")
}

func TestUploadOfLimits(t *testing.T) {
	t.Parallel()
	const path = "/credit/import"
	s := newShop(t)
	s.lang = "es"
	has := func(want string, acts int) {
		t.Helper()
		s.update(func(tx *outbox.Tx) error {
			log, _ := tx.OperatorLog(0, 10)
			got, _, err := shop.In(tx).CreditLimit("<i>Doña", "MXN")
			if got != want || len(log) != acts {
				t.Errorf("the limit is %q after %d acts, want %q after %d", got, len(log), want, acts)
			}
			return err
		})
	}
	s.get(path).wants(200, `type="file"`)
	s.sendFile(path).wants(400, "No llegó ningún archivo")
	preview := s.sendFile(path, "file", "Cliente;L\xedmite\r\n<i>Do\xf1a;9.000\r\n").wants(422, "no está en UTF-8", "Windows-1252: Límite").
		carryOn(path, "encoding", "windows-1252").wants(422, "fila 2: “9.000” puede llevar miles").
		carryOn(path, "decimal", "comma", "currency", "mxn").wants(200, "9,000.00", "Guardar 1 cambio", `value="comma" selected`, `value="mxn"`)
	save := func() response {
		shown := regexp.MustCompile(`name="shown" value="(\w+)"`).FindStringSubmatch(preview.body)
		return preview.carryOn(path, "decimal", "comma", "currency", "mxn", "shown", shown[1])
	}
	if strings.Contains(preview.body, "<i>Do") || strings.Contains(preview.body, "<b>.csv") {
		t.Error("the file's text is markup")
	}
	has("", 0)
	save().wants(303)
	save().wants(303)
	has("9000.00", 2)
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: "<i>Doña", Currency: "MXN", Limit: "5.00"}, "test")
	})
	save().wants(409, "Los límites cambiaron")
	has("5.00", 3)
	s.sendFile(path, "file", "Quién,Cuánto\nEva,7").wants(422, `<option value="Cuánto">`).
		carryOn(path, "column_name", "Quién", "column_limit", "Cuánto").wants(200, "7.00", `value="Cuánto" selected`)
}

func TestUploadOfStatement(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	const path, file = "/reconcile", "Pedido,Lana,Fecha\nORD-1,2100.00,\n=1+1,5.00,2026-03-14\n"
	s := newShop(t)
	id := s.decide("ORD-1")
	s.update(func(tx *outbox.Tx) error { _, err := tx.Remember(id, outbox.LedgerRefund, "remote"); return err })
	s.get(path).wants(200, `type="file"`)
	result := s.sendFile(path, "file", file).wants(422, "Choose the column of the amount", `<option value="Lana">`).
		carryOn(path, "column_amount", "Lana").wants(200, "2 differences", "Different amount", "2,154.00", "2100.00", "line 2", `href="/orders/ORD-1"`, `value="Lana" selected`)
	book := result.carryOn(path, "column_amount", "Lana", "download", "xlsx").wants(200)
	if sheets, _, faults := spreadsheet.Read([]byte(book.body), nil); faults != nil || len(sheets[0].Rows) != 2 {
		t.Errorf("the download: %v, %v", sheets, faults)
	}
	s.lang = "es"
	s.sendFile(path, "file", file).wants(200, "Hay 2 diferencias", "Importe distinto", "fila 3")
	s.sendFile(path, "file", strings.Repeat("a", spreadsheet.MaxBytes+1)).wants(422, "más de 10 MB")
}

func TestChargebackIsBookedFromTheResult(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	const path = "/reconcile"
	s := newShop(t)
	s.decide("ORD-1")
	result := s.sendFile(path, "file", "Type,Order,Amount,Date\nchargeback,ORD-1,-100.00,2026-03-14").wants(200, "Book this chargeback", `name="book" value=":2"`)
	result.carryOn(path, "book", ":2").wants(200, "The dispute is booked")
	result.carryOn(path, "book", ":2").wants(200, "Disputes that were booked: 0")
	s.get("/orders/ORD-1").wants(200, "disputed MXN 100.00")
}

// One file is read at a time, a few wait, and a further one is told to come again.
func TestUploadsTakeTurns(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	send := func() response { return s.sendFile("/credit/import", "file", "Customer,Limit,Currency\nC-1,5,MXN\n") }
	s.console.site.UploadTurn <- struct{}{}
	answers := make(chan response)
	for range page.MostUploads + 1 {
		go func() { answers <- send() }()
	}
	if p := <-answers; p.status != http.StatusTooManyRequests || !strings.Contains(p.body, "Other files are being read") {
		t.Errorf("the first answer is %d", p.status)
	}
	<-s.console.site.UploadTurn
	for range page.MostUploads {
		if p := <-answers; p.status != http.StatusOK {
			t.Errorf("a file that waited got %d", p.status)
		}
	}
}

func TestSlowImportOutlivesTheWriteTimeout(t *testing.T) {
	testrun.Slow(t, "waits for the server's timeout")
	t.Parallel()
	const timeout = time.Second
	s := newShopWithin(t, timeout)
	s.console.site.UploadTurn <- struct{}{}
	time.AfterFunc(2*timeout, func() { <-s.console.site.UploadTurn })
	s.sendFile("/credit/import", "file", "Customer,Limit,Currency\nC-1,5,MXN\n").wants(200, "C-1")
}
