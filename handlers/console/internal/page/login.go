package page

import (
	"net/http"

	"comanda/handlers/access"
)

// A page knows the login for which it was written, and login.mjs takes it away when the browser has another or none.

// loginHeader has the login for which a response was written.
const loginHeader = "Comanda-Login"

// loginOf names a visitor's role and user, which decide what a page shows.
func loginOf(you access.Visitor) string { return you.Role + ":" + you.Account }

// noteLogin ties a page to its visitor's login. A form that has itself ended that login may show a token once, and its
// page must stay.
func (v *Visit) noteLogin(status int, s *Sheet) {
	s.answersForm = v.Request().Method == http.MethodPost
	hasEndedLogin := s.answersForm && status == http.StatusOK && !access.StillWelcome(v.Context)
	if s.You.Role == "" || hasEndedLogin {
		return
	}
	s.login = loginOf(s.You)
	v.Response().Header().Set(loginHeader, s.login)
}

// currentLogin is GET /login/current.
func currentLogin(v *Visit) error {
	v.Response().Header().Set(loginHeader, loginOf(access.VisitorOf(v.Context)))
	return v.NoContent(http.StatusNoContent)
}
