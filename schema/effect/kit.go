package effect

// What comanda and an application's kit agree on. The manual's reference-kits.md has the whole protocol.
const (
	// KitType is the content type of each request. express.json() leaves such a body unread, so its signature can be checked.
	KitType = "application/vnd.comanda+json"
	// OutcomeHeader marks a response as the kit's own.
	OutcomeHeader = "Comanda-Outcome"
)
