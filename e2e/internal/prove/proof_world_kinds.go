package prove

// GatewayKind is a gateway's real behaviour together with comanda's settings for it.
type GatewayKind struct {
	Name  string
	says  message
	ttl   string   // how long the world honours keys
	flags []string // the relay's settings
	Rows  []wantedRow
	As    *standIn // nil for the world's own format
}

// wantedRow is a fault with the expected outcome at each of worldCrashes: a refund's effects in the world, and its
// ticket's state.
type wantedRow struct {
	Fault string
	Want  [3]string
}

func always(fault, want string) wantedRow { return wantedRow{fault, [3]string{want, want, want}} }

// byRule returns the rows of worldFaults.
func byRule(want func(fault, crash string) string) (rows []wantedRow) {
	for _, f := range worldFaults {
		row := wantedRow{Fault: f.name}
		for i, crash := range worldCrashes {
			row.Want[i] = want(f.name, crash)
		}
		rows = append(rows, row)
	}
	return rows
}

// The faults that hide an answer, and whether the world carries the effect out all the same.
var worldFaults = []struct {
	name     string
	performs bool
}{
	{"", true}, {"500", false}, {"perform-then-500", true}, {"reset", false}, {"perform-then-reset", true},
	{"hang", false}, {"perform-then-hang", true}, {"captive", false}, {"wrong-json", true},
}

var worldCrashes = []string{"", "effect.before_send", "effect.after_send"}

func performed(fault string) bool {
	for _, f := range worldFaults {
		if f.name == fault {
			return f.performs
		}
	}
	return false
}

// safe is the outcome where the gateway honours the key or can be asked.
func safe(string, string) string { return "1 done" }

// blind is the outcome where the gateway does neither: a send with an unknown result is never repeated.
func blind(fault, crash string) string {
	switch {
	case crash == "effect.before_send":
		return "0 review"
	case crash == "" && fault == "":
		return "1 done"
	case performed(fault):
		return "1 review"
	}
	return "0 review"
}

// deceived is the outcome where the settings say that keys are honoured, and they are not.
func deceived(fault, crash string) string {
	switch {
	case crash == "effect.before_send" && performed(fault) && fault != "",
		crash == "effect.after_send" && performed(fault),
		crash == "" && performed(fault) && fault != "":
		return "2 done"
	}
	return "1 done"
}

// keptUnasked are the rows of a gateway that stores its answers and can't be asked. Only a person can tell what lies
// behind a stored 500, behind a refusal that follows an unknown send, or how a pending refund has ended.
var keptUnasked = []wantedRow{
	always("kept-500", "0 review"),
	always("perform-then-kept-500", "1 review"),
	{"kept-402", [3]string{"0 dead", "0 review", "0 review"}},
	always("pending-then-failed", "0 review"),
}

// keptAsked are the rows where it can be asked. A key that is answered for good and not found is replaced by a new one,
// which meets no fault.
var keptAsked = []wantedRow{
	always("kept-500", "1 done"),
	always("perform-then-kept-500", "1 done"),
	{"kept-402", [3]string{"0 dead", "1 done", "1 done"}},
	always("pending-then-done", "1 done"),
	always("pending-then-failed", "0 review"),
	always("switched-off", "1 done"),
}

func gatewayKinds() []GatewayKind {
	const ask = "--refund-lookup-url"
	return []GatewayKind{
		{"keys", "world.keys", "24h", nil, byRule(safe), nil},
		{"keys-expired", "world.keys-expired", "24h", []string{"--refund-key-ttl", "1ms"}, byRule(blind), nil},
		{"keys-expired-lookup", "world.lookup", "24h", []string{"--refund-key-ttl", "1ms", ask}, byRule(safe), nil},
		{"no-keys", "world.no-keys", "0", []string{"--refund-key-ttl", "0"}, byRule(blind), nil},
		{"no-keys-lookup", "world.lookup", "0", []string{"--refund-key-ttl", "0", ask}, append(byRule(safe), always("pending-then-done", "1 done")), nil},
		{"keeps", "world.keeps", "24h", []string{"--refund-pending-for", "1s"}, keptUnasked, nil},
		{"keeps-lookup", "world.lookup", "24h", []string{ask}, keptAsked, nil},
		{"told-wrong", "world.told-wrong", "0", nil, byRule(deceived), nil},
	}
}
