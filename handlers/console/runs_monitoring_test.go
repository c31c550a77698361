package console

import (
	"fmt"
	"net/url"
	"regexp"
	"testing"

	"comanda/handlers/console/internal/trends"
	"comanda/schema/workflow"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/trend"
)

func TestRejectedUndoIsToldAsSuch(t *testing.T) {
	t.Parallel()
	f := newFlows(t, checkout())
	path := f.start("checkout", "{}", "A")
	f.succeed("seat.reserve", `{"id":1}`)
	f.end("card.charge", func(tx *outbox.Tx, token string, id int64) (bool, error) {
		return tx.MarkDead(token, id, "402: declined")
	})
	f.get("/").wants(200).lacks("can't go on") // its run is about to roll back by itself
	f.plan()
	f.refuse("seat.free")
	f.get("/").wants(200, "can't go on")
	f.get("/runs").wants(200, `class="urgent"`, "needs attention", "<b>undo of reserve</b>")
	f.get(path).wants(200, `id="fault"><b>undo of reserve</b>`, "</span> done</span>", "undo of <b>reserve</b>")
	f.get("/runs?state=rolling_back&since=1h").wants(200, path, "/runs/matching")
	f.get("/runs/matching?workflow=checkout&since=then&do=cancel").wants(422)
	f.get("/runs?since=then").wants(400, "such as 15m")
	for _, search := range []string{"/runs", "/search"} {
		opened := f.get(search + "?q=checkout:A").wants(303).header.Get("Location")
		if opened != path {
			t.Errorf("%s opens %s", search, opened)
		}
	}
}

func TestTimelinePlacesStepsOnOneAxis(t *testing.T) {
	t.Parallel()
	f := newFlows(t, checkout())
	path := f.start("checkout", "{}", "A")
	for _, effect := range []string{"seat.reserve", "card.charge", "pass.print"} {
		f.succeed(effect, `{"id":1}`)
	}
	storetest.Exec(t, f.db.Path(), `UPDATE runs SET started_at = 1000, ended_at = 11000`)
	storetest.Exec(t, f.db.Path(), `UPDATE outbox SET created_at = 3000, processed_at = 8000 WHERE effect_type = 'card.charge'`)
	storetest.Exec(t, f.db.Path(), `INSERT INTO attempts (ticket_id, claim_token, kind, begun_at, ended_at, outcome)
		SELECT id, 't', 'send', 7000, 8000, 'done' FROM outbox WHERE effect_type = 'card.charge'`)
	const offTheAxis = `x="99.2%" width="0.8%"` // the other steps, as after a jump of the clock
	f.get(path).wants(200, `tone-idle" x="20.0%" width="50.0%"`, `tone-good" x="60.0%" width="10.0%"`, offTheAxis)
}

func TestRerunIsBoundToItsPreview(t *testing.T) {
	t.Parallel()
	f := newFlows(t, checkout())
	f.start("checkout", "{}", "A", "B")
	f.succeed("seat.reserve", `{"id":1}`)
	f.succeed("card.charge", `{"id":1}`)
	const path = "/runs/rerun?state=completed&keep_done=0"
	f.get("/runs/rerun?id=1").wants(200, "must have ended").lacks("previewed")
	f.succeed("pass.print", `{"id":1}`)
	preview := f.get(path).wants(200, "Rerun 2 runs?", "would happen twice", "2 × <b>charge</b>")
	token := regexp.MustCompile(`name="previewed" value="(.*?)"`).FindStringSubmatch(preview.body)[1]
	storetest.Exec(t, f.db.Path(), `UPDATE runs SET ended_seq = ended_seq + 1000 WHERE id = 2`) // it ends anew after the preview

	f.do("POST", path, url.Values{}).wants(400)
	for range 2 {
		f.do("POST", path, url.Values{"previewed": {token}}).wants(303)
	}
	added, err := f.db.Query(t.Context(), `SELECT aggregate_id FROM outbox WHERE status = 'pending'`)
	if err != nil {
		t.Fatal(err)
	}
	if fmt.Sprint(added.Rows) != "[[A]]" {
		t.Errorf("reruns: %v", added.Rows)
	}
	f.get("/runs/rerun?id=1").wants(200, "Open its rerun")
}

func TestRerunShowsWhatItKeeps(t *testing.T) {
	t.Parallel()
	definition := oneStep(workflow.Step{Each: "[1]"})
	definition.Steps[0].Effect = "card.charge" // it is exactly-once
	f := newFlows(t, definition)
	f.start("notify", "{}", "A")
	f.succeed("card.charge", `{"id":"m-17"}`)
	refused := f.get("/runs/rerun?id=1").wants(200, "would keep all its steps").lacks("previewed")
	repeating := refused.open("Repeat what is done…").wants(200, "would happen twice")
	storetest.Exec(t, f.db.Path(), `UPDATE runs SET state = 'failed'`)
	preview := repeating.open("Keep what is done…")
	preview.wants(200, "are not sent again", "1 × <b>mail</b>").lacks("happen twice")
	token := regexp.MustCompile(`name="previewed" value="(.*?)"`).FindStringSubmatch(preview.body)[1]
	f.do("POST", "/runs/rerun?id=1&keep_done=0", url.Values{"previewed": {token}}).wants(400)
	f.do("POST", "/runs/rerun?id=1", url.Values{"previewed": {token}}).wants(303)
	f.start("notify", "{}", "B")
	f.get("/runs/1").open("Open its rerun").wants(200, "has kept these steps from an earlier run: mail", "Kept from run 1", "m-17")
}

func TestPartialOutageIsASymptomWhileItLasts(t *testing.T) {
	t.Parallel()
	english := newShop(t).console.site.Languages()["en"]
	hour := trends.Hour{Name: "mail", Trend: trend.Trend{Points: make([]trend.Point, 60)}}
	hour.Points[58].Counts[outbox.SampleOK] = 72
	hour.Points[58].Counts[outbox.SampleError] = 28
	said := hour.Symptoms().Sentences(english)
	if len(said) != 1 || said[0].Text != "28 of the last 100 requests of mail got an error or no response" {
		t.Errorf("during the outage: %v", said)
	}
	hour.Points[59].Counts[outbox.SampleOK] = 30
	hour.Points[59].Counts[outbox.SampleRejected] = 10
	said = hour.Symptoms().Sentences(english)
	if len(said) > 0 {
		t.Errorf("after it: %v", said)
	}
}
