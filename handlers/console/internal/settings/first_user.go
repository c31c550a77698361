package settings

import (
	"errors"
	"net/http"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/store/login"
	"comanda/store/outbox"
)

// firstUserView is the page of the link that a closed start prints.
type firstUserView struct {
	Code  string // "" if the link does not work
	Name  string // as it was typed
	Error string // of the last try, or ""

	NeedsTLS bool // no password is taken from this visitor
}

func showFirstUser(v *page.Visit, status int, view firstUserView) error {
	view.NeedsTLS = !access.TakesPassword(v.Request())
	return v.Show(status, "first_user", page.Sheet{Path: access.FirstUserPath + "?code=" + view.Code, Body: view})
}

// firstUserForm is GET /first-user?code=CODE.
func (c *Pages) firstUserForm(v *page.Visit) error {
	code := v.QueryParam("code")
	err := v.View(func(tx *outbox.Tx) error { return c.Gate.CheckLink(tx, code) })
	if errors.Is(err, access.ErrLinkEnded) {
		return showFirstUser(v, http.StatusGone, firstUserView{})
	}
	if err != nil {
		return err
	}
	return showFirstUser(v, http.StatusOK, firstUserView{Code: code})
}

// addFirstUser is POST /first-user. It makes a user who may act, and logs that user in.
func (c *Pages) addFirstUser(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	code := f.Get("code")
	checkLink := func(tx *outbox.Tx) error { return c.Gate.CheckLink(tx, code) }
	var user AccountChange
	err = v.View(checkLink) // before the password is hashed, which a stranger must not cause
	if err == nil {
		f.Set("do", "add")
		f.Set("role", login.RoleOperate)
		user, err = c.ReadAccountChange(v, f)
	}
	if err == nil {
		err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error {
			if err := checkLink(tx); err != nil {
				return err
			}
			return login.In(tx).SetAccount(user.Name, login.RoleOperate, user.Password, "with the start's link")
		})
	}
	if errors.Is(err, access.ErrLinkEnded) {
		return showFirstUser(v, http.StatusGone, firstUserView{})
	}
	if fault, isFault := errors.AsType[page.AccessFault](err); isFault {
		return showFirstUser(v, http.StatusUnprocessableEntity, firstUserView{Code: code, Name: f.Get("name"), Error: v.Lang.Say(string(fault))})
	}
	if err != nil {
		return err
	}
	c.Gate.EndLink()
	said := &page.Flash{Text: v.Lang.Say("access.done.add", "Name", user.Name)}
	c.stayLoggedIn(v, user.Name, f.Get("password"), said)
	return v.Tell("/", said)
}
