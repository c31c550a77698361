package console

import (
	"net/http"

	"comanda/handlers/access"
	"comanda/store"
)

func (c *Console) welcomeRoutes() []access.Route {
	return []access.Route{
		c.get("/welcome", c.welcome),
	}
}

// welcome is GET /welcome: the four ways into an empty shop. Any other shop has its first page.
func (c *Console) welcome(v *visit) error {
	var empty bool
	if err := v.view(func(tx *store.Tx) (err error) { empty, err = tx.IsEmptyShop(); return err }); err != nil {
		return err
	}
	if !empty {
		return v.back("/")
	}
	return v.show(http.StatusOK, "welcome", sheet{})
}
