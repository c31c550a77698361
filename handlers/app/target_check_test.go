package app_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/acts/contract"
	"comanda/handlers/app"
)

// checkedService keeps the contract for services, except for one flaw.
type checkedService struct {
	flaw       string
	longestKey int // that it takes; 0 means any

	mu      sync.Mutex
	stored  map[string]storedResponse
	effects int
	sentKey string // the last
}

type storedResponse struct {
	status int
	body   string
}

func (s *checkedService) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.sentKey = r.Header.Get("Idempotency-Key")
	_, isRepeat := s.stored[s.sentKey]
	s.mu.Unlock()
	var response storedResponse
	switch {
	case s.flaw == "has accounts" && r.Header.Get("Account") != "good":
		response = storedResponse{404, `{"error":"unknown"}`}
	case r.Method == http.MethodGet:
		response = s.lookUp(r.URL.Query().Get("key"))
	default:
		response = s.charge(r)
	}
	w.Header().Set("Content-Type", "application/json")
	if isRepeat && s.flaw == "marks replays" {
		w.Header().Set("Idempotent-Replayed", "true")
	}
	w.WriteHeader(response.status)
	_, _ = io.WriteString(w, response.body)
}

func (s *checkedService) lookUp(key string) storedResponse {
	s.mu.Lock()
	defer s.mu.Unlock()
	response, isKnown := s.stored[key]
	switch {
	case s.flaw == "finds all":
		return storedResponse{200, `{"id":"ch_1"}`}
	case s.flaw == "finds nothing", !isKnown:
		return storedResponse{404, `{"error":"unknown"}`}
	case s.flaw == "finds it pending":
		return storedResponse{200, `{"id":"ch_1","status":"pending"}`}
	case s.flaw == "finds another":
		return storedResponse{200, `{"id":"ch_999"}`}
	}
	return response
}

func (s *checkedService) charge(r *http.Request) storedResponse {
	key := r.Header.Get("Idempotency-Key")
	payload, _ := io.ReadAll(r.Body)
	if s.longestKey > 0 && len(key) > s.longestKey {
		return storedResponse{422, `{"error":"too long"}`}
	}
	switch s.flaw {
	case "hangs":
		<-r.Context().Done()
		return storedResponse{500, ""}
	case "works once":
		s.mu.Lock()
		defer s.mu.Unlock()
		s.effects++
		if s.effects > 1 {
			return storedResponse{404, `{"error":"gone"}`}
		}
		return storedResponse{200, `{"ok":true}`}
	case "declines within":
		return storedResponse{200, `{"payment":{"status":"declined"}}`}
	case "answers alike":
		return storedResponse{200, `{"ok":true}`}
	case "echoes the key":
		return storedResponse{200, fmt.Sprintf(`{"id":%q}`, key)}
	case "tells the time":
		time.Sleep(400 * time.Millisecond)
		return storedResponse{200, fmt.Sprintf(`{"at":%d}`, time.Now().Unix())}
	}
	earlier, isRepeat := s.reserve(key)
	if isRepeat && s.flaw == "rejects repeats" {
		return storedResponse{422, `{"error":"duplicate"}`}
	}
	isOtherPayload := earlier.status == 402 && !strings.Contains(string(payload), "stolen")
	if isOtherPayload && s.flaw == "compares payloads" {
		return storedResponse{422, `{"title":"Idempotency-Key is already used"}`}
	}
	if s.flaw == "shortens repeats" {
		earlier.body = strings.Replace(earlier.body, `,"fee":2`, "", 1)
	}
	member, addsMember := strings.CutPrefix(s.flaw, "adds to repeats ")
	if addsMember {
		earlier.body = strings.Replace(earlier.body, "{", fmt.Sprintf(`{%q:1,`, member), 1)
	}
	if isRepeat && s.flaw != "ignores keys" {
		return earlier
	}
	time.Sleep(100 * time.Millisecond)
	if r.Context().Err() != nil && s.flaw == "stays locked" {
		return storedResponse{500, ""}
	}
	return s.finish(key, strings.Contains(string(payload), "stolen"))
}

func (s *checkedService) reserve(key string) (earlier storedResponse, isRepeat bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	earlier, isRepeat = s.stored[key]
	if !isRepeat && s.flaw != "races" {
		s.stored[key] = storedResponse{409, `{"error":"in flight"}`}
	}
	return earlier, isRepeat
}

func (s *checkedService) finish(key string, isDeclined bool) storedResponse {
	s.mu.Lock()
	defer s.mu.Unlock()
	response := storedResponse{402, `{"error":"card"}`}
	if !isDeclined {
		s.effects++
		response = storedResponse{200, fmt.Sprintf(`{"id":"ch_%d","fee":2}`, s.effects)}
	}
	s.stored[key] = response
	if isDeclined && s.flaw == "replays only successes" {
		delete(s.stored, key)
	}
	return response
}

const checkedEffect = "[effect.charge]\nurl = 'http://127.0.0.1:9001/'\n"

// checkTarget runs the command against a service. The files of args lie in the rig's directory, for which @ stands.
func checkTarget(t *testing.T, service *checkedService, settings, args string) (code int, stdout, stderr string) {
	r := newRig(t)
	listener, err := r.listen("127.0.0.1:9001")
	if err != nil {
		t.Fatal(err)
	}
	service.stored = map[string]storedResponse{}
	server := &http.Server{Handler: service}
	go func() { _ = server.Serve(listener) }()
	defer server.Close()
	r.write("shop.toml", settings)
	r.write("good", "\ufeff{\"card\": \"good\"}\r\n")
	r.write("bad", `{"card": "stolen"}`)
	r.write("list", `[1]`)
	r.write("empty", "")

	var out strings.Builder
	r.env.Stdout = &out
	line := []string{"targets", "check", "--db", r.db}
	for arg := range strings.FieldsSeq(args) {
		line = append(line, strings.Replace(arg, "@", r.dir+"/", 1))
	}
	began := time.Now()
	code = app.Main(t.Context(), line, r.env)
	if time.Since(began) > 2*time.Minute {
		t.Errorf("the check took %v", time.Since(began))
	}
	time.Sleep(time.Second) // for the request whose connection was dropped
	if _, err := os.Stat(r.db); err == nil {
		t.Error("the check has made a database")
	}
	return code, out.String(), r.log.String()
}

func TestTargetCheckVerdicts(t *testing.T) {
	const lookup = "lookup-url = 'http://127.0.0.1:9001/?key={key}'\nlookup-grace = '5s'\n"
	const stores = "remembers-refusals = true\n"
	const keys = "key-ttl = '24h'\n"
	marks := map[contract.Answer]string{contract.Yes: "y", contract.No: "n", contract.Unknown: "?", contract.NotTried: "-"}
	for _, c := range []struct {
		flaw     string
		settings string
		answers  string // first, lookup, new key, repeat, concurrent, dropped, rejection
		code     int
	}{
		{"none", lookup + stores, "yyyyyyy", 0},
		{"hangs", "timeout = '5m'", "?------", 1},
		{"ignores keys", keys, "y-ynnnn", 1},
		{"ignores keys", "", "y-ynnnn", 0},
		{"ignores keys", "key-ttl = '0s'", "y-ynnnn", 0},
		{"ignores keys", "delivery = 'at-least-once'", "y-ynnnn", 0},
		{"works once", keys + `answer = 'if .status == 404 then "already done" else "as usual" end'`, "y-n---?", 0},
		{"answers alike", keys, "y-?????", 1},
		{"echoes the key", keys, "y-?????", 1},
		{"tells the time", keys, "y-?????", 1},
		{"races", keys, "y-yynyy", 1},
		{"rejects repeats", keys, "y-ynn??", 1},
		{"stays locked", keys, "y-yyy?y", 1},
		{"replays only successes", keys, "y-yyyyn", 0},
		{"replays only successes", stores, "y-yyyyn", 1},
		{"compares payloads", stores, "y-yyyyy", 0},
		{"shortens repeats", keys, "y-y??yy", 1},
		{"adds to repeats mandate_id", keys, "y-y??y?", 1},
		{"adds to repeats paymentRequestId", keys, "y-y??y?", 1},
		{"adds to repeats requestId", keys, "y-yyyy?", 0},
		{"adds to repeats traceparent", keys, "y-yyyy?", 0},
		{"adds to repeats time_ms", keys, "y-yyyy?", 0},
		{"adds to repeats servedAt", keys, "y-yyyy?", 0},
		{"has accounts", keys + lookup + `payload-headers = { Account = '.card | sub("stolen"; "good")' }`, "yyyyyyy", 0},
		{"declines within", keys, "n------", 1},
		{"finds another", keys + lookup, "y?yyyyy", 1},
		{"finds it pending", keys + lookup, "y?yyyyy", 1},
		{"finds all", keys + lookup, "ynyyyyy", 1},
		{"finds nothing", keys + lookup, "ynyyyyy", 1},
	} {
		t.Run(c.flaw, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				code, stdout, stderr := checkTarget(t, &checkedService{flaw: c.flaw}, checkedEffect+c.settings,
					"charge --payload @good --rejected-payload @bad --yes --json")
				var report contract.Report
				if err := json.Unmarshal([]byte(stdout), &report); err != nil {
					t.Fatal(err, stderr)
				}
				answers := ""
				for _, p := range report.Probes {
					answers += marks[p.Answer]
				}
				if answers != c.answers || code != c.code {
					t.Errorf("got %s and the exit code %d, want %s and %d:\n%s", answers, code, c.answers, c.code, stdout)
				}
			})
		})
	}
}

func TestTargetCheckPrintsTheLineThatItsResultAllows(t *testing.T) {
	for _, c := range []struct{ flaw, settings, want string }{
		{"none", "", `key-ttl = "24h"`},
		{"none", "key-ttl = '1h'", ""},
		{"none", "delivery = 'at-least-once'", ""},
		{"ignores keys", "", `key-ttl = "0s"`},
		{"answers alike", "key-ttl = '1h'", `key-ttl = "0s"`},
		{"ignores keys", "remembers-refusals = true", `key-ttl = "0s"   # and remove remembers-refusals`},
		{"hangs", "", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			_, stdout, _ := checkTarget(t, &checkedService{flaw: c.flaw}, checkedEffect+c.settings, "charge --payload @good --yes")
			_, line, hasLine := strings.Cut(stdout, "The line for [effect.charge]\n  ")
			if hasLine != (c.want != "") || !strings.HasPrefix(line, c.want) || strings.Count(stdout, "key-ttl") > 1 {
				t.Errorf("%+v gives %s", c, stdout)
			}
		})
	}
}

func TestTargetCheckAdvisesOnRemembersRefusals(t *testing.T) {
	for flaw, want := range map[string]string{
		"none":          "remembers-refusals = true is supported",
		"races":         "Do not set remembers-refusals. The service has failed two requests at once",
		"marks replays": "Do not set remembers-refusals. The service marks its replays",
	} {
		synctest.Test(t, func(t *testing.T) {
			const args = "charge --payload @good --rejected-payload @bad --yes --json"
			_, stdout, _ := checkTarget(t, &checkedService{flaw: flaw}, checkedEffect, args)
			if !strings.Contains(stdout, want) || strings.Count(stdout, "remembers-refusals") != 1 {
				t.Errorf("%s: want only %q in %s", flaw, want, stdout)
			}
		})
	}
}

func TestTargetCheckSendsKeysAsLongAsASteps(t *testing.T) {
	const other = "[effect.other]\nurl = 'http://127.0.0.1:9001/'\n"
	const step = other + "[[workflow.w.step]]\nname = 'pay'\neffect = 'charge'\n"
	const undo = step + "[[workflow.w.step]]\nname = 'a'\neffect = 'other'\neach = '.input'\nundo = 'charge'\n"
	for _, c := range []struct {
		settings, endOfKey string
		takes, sent, code  int
	}{
		{other + "[[workflow.w.step]]\nname = 'a'\neffect = 'other'\n", "", 45, 28, 0},
		{step, "_pay_0", 45, 182, 1},
		{undo, "_a_999_undo", 182, 187, 1},
		{undo, "_a_999_undo", 255, 187, 0},
		{"key-form = 'uuid'\n" + undo, "", 45, 36, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			service := &checkedService{longestKey: c.takes}
			code, stdout, stderr := checkTarget(t, service, checkedEffect+c.settings, "charge --payload @good --yes --json")
			isAsLong := len(service.sentKey) == c.sent && strings.HasSuffix(service.sentKey, c.endOfKey)
			namesKeyForm := strings.Contains(stdout, "key-form")
			if !isAsLong || code != c.code || namesKeyForm != (code != 0) {
				t.Errorf("%+v: it sent %s, and exits with %d: %s%s", c, service.sentKey, code, stdout, stderr)
			}
		})
	}
}

func TestTargetCheckSendsNoGet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		code, stdout, stderr := checkTarget(t, new(checkedService), checkedEffect+"method = 'get'\n", "charge --payload @good")
		if code != 0 || stdout != "Nothing was sent: charge is a GET, which is safe to repeat and needs no idempotency key.\n" {
			t.Errorf("it exits with %d: %s%s", code, stdout, stderr)
		}
	})
}

func TestTargetCheckRefusesBeforeItSends(t *testing.T) {
	const settings = checkedEffect + "[refund]\nurl = 'http://127.0.0.1:9001/'\n[effect.plain]\nurl = 'http://pay.example/'\n"
	for args, want := range map[string]string{
		"charge --payload @good":          "Add --yes",
		"refund --payload @good --yes":    "not an effect of your own",
		"inventory --payload @good --yes": "not an effect of your own",
		"in.go --payload @good --yes":     "A Go function",
		"plain --payload @good --yes":     "https",
		"charge --payload @list --yes":    "not a JSON object",
		"charge --payload @empty --yes":   "not JSON",
	} {
		synctest.Test(t, func(t *testing.T) {
			service := new(checkedService)
			code, _, stderr := checkTarget(t, service, settings, args)
			if code != 2 || !strings.Contains(stderr, want) || service.effects > 0 {
				t.Errorf("%s exits with %d after %d effects: %s", args, code, service.effects, stderr)
			}
		})
	}
}
