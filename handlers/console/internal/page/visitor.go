package page

import (
	"net/http"
	"strings"

	"comanda/handlers/access"
	"comanda/store/login"
)

// turnCashierAway leads a cashier from the console's front page to the till, and refuses any other page.
func (v *Visit) turnCashierAway() error {
	if v.Request().URL.Path == "/" {
		return v.Back(TillPath)
	}
	return v.refuse(Refusal{http.StatusForbidden, "error.cashier", ""})
}

// runsPath is where a limited user begins.
const runsPath = "/runs"

// turnLimitedAway leads a limited user from the console's front page to the runs, and refuses any other page.
func (v *Visit) turnLimitedAway() error {
	if v.Request().URL.Path == "/" {
		return v.Back(runsPath)
	}
	return v.refuse(Refusal{http.StatusForbidden, "error.limited", ""})
}

// Limits is nil unless the visitor is limited.
func (v *Visit) Limits() *login.Limits { return access.VisitorOf(v.Context).Limits }

// In reports whether the page belongs to a section of the navigation, such as "till".
func (s Sheet) In(section string) bool { return strings.HasPrefix(s.Path, "/"+section) }

// BeforeCode marks a route that the page of the one-time code needs.
func BeforeCode(r access.Route) access.Route {
	r.BeforeCode = true
	return r
}

func (v *Visit) MayOperate() bool { return access.VisitorOf(v.Context).MayOperate() }
