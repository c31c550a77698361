package journal

import (
	"comanda/schema/till"
	"comanda/store/login"
)

// BookVoid records goods that were rung up and not sold. It moves neither money nor stock.
func (tx *Tx) BookVoid(v till.VoidNotice, preview bool) (Outcome, error) {
	r := request{till.Void, v.Request, v.Digest()}
	p, err := tx.planUnlessRepeat(r, func() (plan, error) { return tx.planVoid(v) })
	if err != nil {
		return p.Outcome, err
	}
	if p.Repeat || preview {
		return p.Outcome, nil
	}
	if err := tx.number(&p.Entry, r.digest); err != nil {
		return p.Outcome, err
	}
	err = tx.enter(&p.Entry)
	return p.Outcome, err
}

func (tx *Tx) planVoid(v till.VoidNotice) (p plan, err error) {
	if err := tx.refuseSoldCart(v); err != nil {
		return p, err
	}
	v.Cashier, err = tx.cartsCashier(v)
	if err != nil {
		return p, err
	}
	articles, err := tx.stock.ArticlesWith(v.SKUs())
	if err != nil {
		return p, err
	}
	s, err := tx.TillShop()
	if err != nil {
		return p, err
	}
	p.Entry, err = v.Price(articles, s)
	return p, err
}

// cartsCashier is the cashier whom a notice names, or "" for its sender. A sender with a login can name only a user
// or a token, or the void would stand with a person who does not exist.
func (tx *Tx) cartsCashier(v till.VoidNotice) (string, error) {
	hasLogin := v.Request.Cashier != till.Cashier{}
	if !hasLogin || v.Cashier == "" {
		return v.Cashier, nil
	}
	exists, err := login.HasLogin(login.In(tx.outboxTx), v.Cashier)
	if !exists {
		return "", err
	}
	return v.Cashier, nil
}

// refuseSoldCart spares a cashier whose tab was closed before it had the response to its sale.
func (tx *Tx) refuseSoldCart(v till.VoidNotice) error {
	if v.Cause != till.Abandoned || v.Cart == "" {
		return nil
	}
	if err := (till.Request{ID: v.Cart}).Check(); err != nil {
		return err
	}
	sale, isSold, err := tx.TillEntryByID(till.Sale, v.Cart)
	if err != nil {
		return err
	}
	if isSold {
		return till.Refuse(till.CartSold, sale.Number.String(), "", "this cart was not abandoned: it was sold as %s", sale.Number)
	}
	return nil
}
