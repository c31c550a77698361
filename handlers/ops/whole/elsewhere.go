package whole

import (
	"context"

	"filippo.io/age"

	"comanda/store/outbox"
)

// This file is for a destination that keeps its own record, as a bucket does.

// Origin says which state of which database a backup holds, and which key opens it.
type Origin struct {
	Key    string `json:"key"` // its public half
	Series string `json:"series"`
	Epoch  int64  `json:"epoch_began_at"`
	Mark
}

// Take is a backup of the database as it is now, to be encrypted for Origin.Key. The caller closes it.
func (k *Keeper) Take(ctx context.Context) (*Copy, Origin, error) {
	s, err := k.standing(ctx)
	if err != nil {
		return nil, Origin{}, err
	}
	c, err := k.takeCompressed(ctx, s.Record)
	if err != nil {
		return nil, Origin{}, err
	}
	return c, Origin{Key: s.Key.Detail, Series: s.Series, Epoch: s.epoch, Mark: c.Mark()}, nil
}

// Changes is how the database stands to a backup.
type Changes struct {
	HasKey       bool // without a recovery key no backup can be made
	IsComparable bool // the backup is of this database, and today's key opens it
	Traded       bool // ChangedSince may find more
	Closed       bool // a drawer was closed
}

// KnownChanges is cheap enough for a page.
func (k *Keeper) KnownChanges(tx *outbox.Tx, since Origin) (Changes, error) {
	s, err := k.standingTo(tx, stickNote{Series: since.Series, Epoch: since.Epoch, Mark: since.Mark})
	if err != nil {
		return Changes{}, err
	}
	return Changes{HasKey: s.Key.ID != 0, IsComparable: s.noted && since.Key == s.Key.Detail, Traded: s.traded, Closed: s.closed}, nil
}

// PublicKeys returns the public halves of the recovery keys in a text, as it was saved or typed. Its error is ErrNoKey.
func PublicKeys(text string) (publics []string, err error) {
	keys, err := readKeys(text)
	for _, key := range keys {
		if id, ok := key.(*age.X25519Identity); ok {
			publics = append(publics, id.Recipient().String())
		}
	}
	return publics, err
}

// MayBeWhole reports whether a backup can have some length. One that was cut short seldom does.
func MayBeWhole(bytes int64) bool { return hasWholeLength(bytes) }
