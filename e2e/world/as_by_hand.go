package world

import (
	"cmp"
	"encoding/json"
	"io"
	"net/http"

	"comanda/e2e/world/standin"
)

// refundByHand is POST /by-hand: a person makes a refund in the gateway's dashboard. No fault strikes it.
func (w *World) refundByHand(out http.ResponseWriter, r *http.Request) {
	var in struct {
		Payment, Amount, Currency string
		RecordOnly                bool `json:"record_only"`
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody))
	err = cmp.Or(err, json.Unmarshal(body, &in))
	refund := standin.HandRefund{Payment: in.Payment, Amount: in.Amount, Currency: cmp.Or(in.Currency, w.opt.As.Currency), RecordOnly: in.RecordOnly}
	dashboard, has := w.gateway.(standin.Dashboard)
	if err != nil || !refund.Valid() || !has {
		reply(out, http.StatusBadRequest, map[string]string{"code": "invalid", "message": `give a payment and an amount, such as {"payment":"pi_1","amount":"300.00"}`})
		return
	}
	var made standin.Made
	b := &books{w: w, now: w.opt.Now(), request: request{body: body}}
	if b.update(func() { made = b.makeOnce(dashboard.ByHand(refund)) }) != nil {
		refuse(out, http.StatusInternalServerError, "internal")
		return
	}
	w.say("by hand payment=%q amount=%s", refund.Payment, refund.Amount)
	reply(out, http.StatusCreated, map[string]any{"number": made.ID, "state": made.State})
}
