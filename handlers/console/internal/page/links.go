package page

import (
	"cmp"
	"fmt"
	"net/url"

	"comanda/schema/till"
)

func ArticlePath(sku string) string { return "/article?" + string(QueryWith("sku", sku)) }

const BackupsPath = "/backups"

// A cashier's first page, and the one page of the manual that a cashier may read.
const (
	TillPath   = "/till"
	tillManual = "sell"
)

const CodePath = "/code"

// CustomerPath is the address of a customer's page. A browser would resolve the ids "." and ".." in a path.
func CustomerPath(id string) string {
	if id == "." || id == ".." {
		return "/customers?id=" + id
	}
	return "/customers/" + url.PathEscape(id)
}

// OrderPath returns an order's address. The ids "." and ".." need care: browsers resolve them in a path, even encoded.
func OrderPath(id string) string {
	if id == "." || id == ".." {
		return "/orders?" + url.Values{"id": {id}}.Encode()
	}
	return "/orders/" + url.PathEscape(id)
}

func ReceiptPath(id string) string {
	if id == "." || id == ".." {
		return OrderPath(id) + "&receipt=1"
	}
	return OrderPath(id) + "/receipt"
}

func TillReturnPath(orderID string) string {
	n, _ := till.NumberOf(orderID)
	return "/till/return?" + string(QueryWith("sale", cmp.Or(n.String(), orderID)))
}

func PaperPath(n till.Number) string { return "/till/paper/" + n.String() }

func AccountPath(id string) string {
	if id == "." || id == ".." { // see OrderPath
		return "/till/account/-?" + url.Values{"id": {id}}.Encode()
	}
	return "/till/account/" + url.PathEscape(id)
}

func RunPath(id int64) string { return fmt.Sprint("/runs/", id) }

func SlipPath(id string) string {
	if id == "." || id == ".." { // see OrderPath
		return "/orders/-/slip?" + url.Values{"id": {id}}.Encode()
	}
	return OrderPath(id) + "/slip"
}

// TrendPath is the page of an effect or a workflow.
func TrendPath(name string) string { return "/trend?" + string(QueryWith("name", name)) }
