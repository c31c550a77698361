//go:build linux

package kits

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/schema/effect"
)

type object = map[string]any

func encode(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

// request is one for the kit's route. Action and Key are set if comanda has sent it.
type request struct {
	Action, Key string
	header      http.Header
	body        []byte
}

func sign(secret string, at time.Time, body []byte) request {
	key, _ := base64.StdEncoding.DecodeString(secret)
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "by-hand.%d.%s", at.Unix(), body)
	return request{body: body, header: http.Header{
		"Content-Type":      {effect.KitType},
		"Webhook-Id":        {"by-hand"},
		"Webhook-Timestamp": {fmt.Sprint(at.Unix())},
		"Webhook-Signature": {"v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))},
	}}
}

// callOf is the body of a call whose note is its key.
func callOf(function, key string, payload object) []byte {
	return encode(object{"action": "call", "function": function, "key": key, "aggregate_id": "cart", "payload": withNote(key, payload)})
}

func lookupOf(key string) []byte {
	return encode(object{"action": "lookup", "function": "write", "key": key})
}

func withNote(note string, payload object) object {
	all := object{"note": note}
	maps.Copy(all, payload)
	return all
}

// reply has the status 0 if there was no response.
type reply struct {
	status        int
	outcome, body string
}

func (got reply) want(t *testing.T, status int, outcome, inBody string) {
	t.Helper()
	if got.status != status || got.outcome != outcome || !strings.Contains(got.body, inBody) {
		t.Errorf("got %d %q %.400s, want %d %q with %.100s", got.status, got.outcome, got.body, status, outcome, inBody)
	}
}

func post(url string, sent request) reply {
	req, err := http.NewRequest(http.MethodPost, url, bytes.NewReader(sent.body))
	if err != nil {
		return reply{body: err.Error()}
	}
	req.Header = sent.header
	response, err := (&http.Client{Transport: transport, Timeout: harness.Patience}).Do(req)
	if err != nil {
		return reply{body: err.Error()}
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return reply{body: err.Error()}
	}
	return reply{response.StatusCode, response.Header.Get("Comanda-Outcome"), string(body)}
}

func (a *application) send(sent request) reply { return post(a.url+"/comanda", sent) }

func (a *application) signed(body []byte) reply { return a.send(sign(secret, time.Now(), body)) }

func (a *application) call(key string, payload object) reply {
	return a.signed(callOf("write", key, payload))
}

func (a *application) lookUp(key string) reply { return a.signed(lookupOf(key)) }

// visit posts to one of the application's own routes.
func (a *application) visit(path string, body object) reply {
	return post(a.url+path, request{header: http.Header{"Content-Type": {"application/json"}}, body: encode(body)})
}

// order has the application add tickets in one transaction.
func (r *rig) order(t *testing.T, tickets ...object) {
	t.Helper()
	r.app.visit("/order", object{"note": "order", "tickets": tickets}).want(t, 200, "", "")
}

// add, like start, uses the key as the note.
func add(effect, key string, payload object) object {
	return object{"verb": "add", "name": effect, "key": key, "data": withNote(key, payload)}
}

func start(workflow, key string, input object) object {
	return object{"verb": "start", "name": workflow, "key": key, "data": withNote(key, input)}
}

func pay(run string) object {
	return object{"verb": "signal", "run": run, "name": "payment", "key": "pay-" + run, "data": object{"id": "pay_1"}}
}

func cancel(run string) object { return object{"verb": "cancel", "run": run} }
