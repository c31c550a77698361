package inbox

import (
	"testing"

	"comanda/store/shop"
)

// A suspect's mark accuses it alone, so no other mapping may run beside it.
func TestSuspectIsMappedAlone(t *testing.T) {
	r := newRig(t, shopSource(t))
	holder, err := r.db.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	defer holder.Close()
	w, d := newDeathWatch(holder, r.inbox.sources), shop.Delivery{Source: "shop", Digest: []byte("a digest")}
	w.byKey[w.key(d)] = &suspect{deaths: 1}
	leave, _ := w.enter(d)
	defer leave()
	if w.mapping.TryRLock() {
		t.Error("another mapping may begin")
	}
}
