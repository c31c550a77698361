package vendors

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/world/fakestripe"
	"comanda/store/lab/testrun"
)

// djangoShop is all that the manual's "Take a payment" shows: its Django code under gunicorn, and comanda with its settings.
type djangoShop struct {
	*guidedServer
	site    string // gunicorn's address
	appFile string
	browser *http.Client
}

const (
	initialStock = 1000
	csrfToken    = "abcdefghijklmnopqrstuvwxyz012345abcdefghijklmnopqrstuvwxyz012345"
)

// pageBlocks returns the page's blocks of code in one language.
func pageBlocks(t *testing.T, language string) (blocks []string) {
	page := e2etest.ReadText(t, "../../handlers/manual/payment.md")
	for _, match := range regexp.MustCompile("(?s)```"+language+"[^\n]*\n(.*?)```").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

// openDjangoShop leaves comanda to be started. changes are as for configure.
func openDjangoShop(t *testing.T, workers int, changes ...string) *djangoShop {
	s := &djangoShop{guidedServer: newGuidedServer(t)}
	for _, program := range []string{"django-admin", "gunicorn"} {
		_, err := exec.LookPath(program)
		if err != nil {
			t.Skipf("%s is missing: run .ci/tools", program)
		}
	}
	s.browser = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: harness.Patience,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	s.appFile = filepath.Join(s.dir, "db.sqlite3")
	s.flags = []string{"--app-db", s.appFile}
	s.writeProject()
	s.startGunicorn(workers)
	callback := serveUntilCleanup(t, http.HandlerFunc(s.passCallback))
	s.configure(strings.Join(pageBlocks(t, "toml")[:3], "\n"), append(changes, "http://127.0.0.1:8000", callback)...) // the fourth block is for a kit
	return s
}

// writeProject puts the page's code into a new project, which keeps Django's default middleware and database settings.
func (s *djangoShop) writeProject() {
	s.django("startproject", "mysite", ".")
	check(s.t, os.Mkdir(filepath.Join(s.dir, "shop"), 0o700))
	blocks := pageBlocks(s.t, "python")
	settings := e2etest.ReadText(s.t, filepath.Join(s.dir, "mysite/settings.py")) +
		"INSTALLED_APPS += ['shop']\nROOT_URLCONF = 'shop.urls'\nDEBUG = False\n" +
		strings.Replace(blocks[3], "http://127.0.0.1:8080", s.url, 1)
	check(s.t, harness.WriteFiles(s.dir, map[string]string{"shop/__init__.py": "", "shop/models.py": blocks[0], "shop/views.py": blocks[1],
		"shop/urls.py": blocks[2], "mysite/settings.py": settings, "callback.token": strings.Repeat("0f", 32) + "\n"}))
	check(s.t, harness.WriteFiles(s.dir, map[string]string{"shop.token": s.addToken("shop", "--tickets", "checkout")}))
	s.manage("makemigrations", "shop")
	s.manage("migrate")
	s.manage("shell", "-c", fmt.Sprintf("from shop.models import *; Product.objects.create(name='Mug', price=8000, stock=%d)", initialStock))
}

func (s *djangoShop) django(args ...string) {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), "django-admin", args...)
	cmd.Dir = s.dir
	output, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("django-admin %s: %v\n%s", args[0], err, output)
	}
}

// manage stands for manage.py, since the first python on the PATH may not be the one that has Django.
func (s *djangoShop) manage(args ...string) {
	s.t.Helper()
	s.django(append(args, "--settings", "mysite.settings", "--pythonpath", s.dir)...)
}

func (s *djangoShop) startGunicorn(workers int) {
	listener := e2etest.Must(net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}))(s.t)
	defer listener.Close()
	socket := e2etest.Must(listener.File())(s.t)
	defer socket.Close()
	s.site = "http://" + listener.Addr().String()

	var output testrun.Log
	cmd := exec.CommandContext(s.t.Context(), "gunicorn", "--workers", fmt.Sprint(workers), "--bind", "fd://3", "mysite.wsgi")
	cmd.Dir, cmd.ExtraFiles, cmd.Stderr, cmd.SysProcAttr = s.dir, []*os.File{socket}, &output, harness.ProcAttr()
	cmd.Env = harness.Scrubbed()
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) } // it ends its workers
	check(s.t, cmd.Start())
	s.t.Cleanup(func() {
		_ = cmd.Wait() // it reports the cancellation
		if s.t.Failed() {
			s.t.Log(output.String())
		}
	})
}

// passCallback holds what the application is told against Stripe's books of that moment, and hands the request on.
func (s *djangoShop) passCallback(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the sender was killed
	}
	var told struct {
		Run, Workflow, State string
		StaysDone            []string `json:"stays_done"`
		Output               struct{ Status, Payment string }
	}
	err = json.Unmarshal(body, &told)
	if err != nil {
		s.t.Errorf("the callback gets %s: %v", body, err)
	}
	lacksStatus := told.State == "completed" && told.Output.Status == ""
	isVerdict := told.Workflow == "checkout" && len(told.StaysDone) == 0 && !lacksStatus
	if isVerdict {
		s.checkAgainstBooks(told.Run, cmp.Or(told.Output.Status, "unpaid"), told.Output.Payment)
	}
	f := s.stripe.nextFault()
	if f == unavailable || f == errorBefore {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	if f != noFault {
		defer panic(http.ErrAbortHandler) // before the response is flushed
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	proxyTo(func() string { return s.site }).ServeHTTP(w, r)
}

func (s *djangoShop) checkAgainstBooks(run, status, payment string) {
	state, paidBy := s.stripe.books(run)
	isPaid := status == "paid" && state == "paid" && payment == paidBy
	isUnpaid := (status == "unpaid" || status == "refunded") && state == "unpaid"
	if !isPaid && !isUnpaid {
		s.t.Errorf("%s is %s %s for the application, and %s %s at Stripe", run, status, payment, state, paidBy)
	}
}

// visit is a buyer's request. It returns the status, which is 0 after an error, and where a redirect leads.
func (s *djangoShop) visit(method, address string) (status int, location string) {
	r, err := http.NewRequestWithContext(s.t.Context(), method, address, nil)
	if err != nil {
		s.t.Error(err)
		return 0, ""
	}
	r.Header.Set("Cookie", "csrftoken="+csrfToken)
	r.Header.Set("X-CSRFToken", csrfToken)
	response, err := s.browser.Do(r)
	if err != nil {
		return 0, ""
	}
	defer response.Body.Close()
	return response.StatusCode, response.Header.Get("Location")
}

// buy leads a buyer up to Stripe's page. session is empty if the order has ended before that.
func (s *djangoShop) buy() (order, session string) {
	status, payPage := s.visit("POST", s.site+"/buy/1")
	if status != http.StatusFound {
		s.t.Errorf("buy responds with %d", status)
		return "", ""
	}
	order = path.Base(payPage)
	for end := time.Now().Add(2 * harness.Patience); time.Now().Before(end) && s.t.Context().Err() == nil; {
		status, location := s.visit("GET", s.site+payPage)
		switch {
		case strings.HasPrefix(location, payPages):
			return order, path.Base(location)
		case location == "/back/"+order:
			return order, ""
		case status != http.StatusServiceUnavailable:
			s.t.Errorf("%s responds with %d %s", payPage, status, location)
			return order, ""
		}
		time.Sleep(200 * time.Millisecond) // the page's Refresh
	}
	s.t.Errorf("the buyer of %s never gets to Stripe", order)
	return order, ""
}

// comeBack follows the address that Stripe was given.
func (s *djangoShop) comeBack(id string) {
	var address string
	s.stripe.edit(id, func(at *fakestripe.Session) { address = at.Form.Get("success_url") })
	status, _ := s.visit("GET", address)
	if status != http.StatusOK {
		s.t.Errorf("%s responds with %d", address, status)
	}
}

func (s *djangoShop) awaitStatus(order, status string) {
	s.t.Helper()
	e2etest.Await(s.t, s.appFile, fmt.Sprintf(`SELECT status FROM shop_order WHERE id = replace('%s', '-', '')`, order), status)
}

// audit holds every order against Stripe's books, and the stock against the orders. It returns how many are paid.
func (s *djangoShop) audit() (paid int) {
	s.t.Helper()
	const orders = `SELECT idempotency_key, status, coalesce(payment, '') FROM shop_order
		JOIN comanda_outbox ON replace(aggregate_id, '-', '') = shop_order.id AND effect_type = 'checkout'`
	for _, row := range queryFile(s.t, s.appFile, orders) {
		s.checkAgainstBooks(fmt.Sprint(row[0]), fmt.Sprint(row[1]), fmt.Sprint(row[2]))
		if row[1] == "paid" {
			paid++
		}
	}
	stock := harness.RowsText(queryFile(s.t, s.appFile, `SELECT stock FROM shop_product`))
	if stock != fmt.Sprint(initialStock-paid) {
		s.t.Errorf("the stock is %s of %d, with %d paid orders", stock, initialStock, paid)
	}
	return paid
}
