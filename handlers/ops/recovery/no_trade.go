package recovery

import (
	"context"

	"comanda/store/backup"
)

// A new box backs its own empty file up, so that backup is newer than the one which its owner has come to restore.

// largestGlanced is the size above which a plain backup is taken to have trade. A page waits for each look into one.
const largestGlanced = 32 << 20

// markNoTrade gives the flaw NoTrade to the backups without trade, if any other that can be restored may have some.
// own is the box's file.
func (d *Desk) markNoTrade(ctx context.Context, all []Found, own backup.ShopFile) {
	ownLacksTrade := d.ownFileLacksTrade(ctx)

	var without []*Found
	var mayHaveTrade bool
	for i, f := range all {
		if f.Flaw == CutShort || f.Flaw == SetAside {
			continue
		}
		// A whole backup is sealed, but holds no more than the file that it was made of.
		isOfOwn := f.isLabelled && f.Shop == own.Shop && f.MadeAt.UnixMilli() >= own.MadeAt
		if (f.Whole() && isOfOwn && ownLacksTrade) || f.isPlainWithoutTrade(ctx) {
			without = append(without, &all[i])
		} else {
			mayHaveTrade = true
		}
	}
	if !mayHaveTrade {
		return
	}
	for _, f := range without {
		if f.Flaw == NoFlaw {
			f.Flaw = NoTrade
		}
	}
}

// ownFileLacksTrade is false for a file that is lost or can't be read, since that may have had trade.
func (d *Desk) ownFileLacksTrade(ctx context.Context) bool {
	loss, _ := d.State()
	here, err := d.Here(ctx)
	if err != nil {
		return false
	}
	return loss == nil && !here.Traded
}

func (f Found) isPlainWithoutTrade(ctx context.Context) bool {
	if f.Whole() || f.Bytes > largestGlanced {
		return false
	}
	glance, err := backup.SummaryAt(ctx, f.Path)
	if err != nil {
		return false
	}
	return !glance.Traded
}
