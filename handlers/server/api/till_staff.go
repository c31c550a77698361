package api

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/problem"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/login"
	"comanda/store/outbox"
)

// cashierOf names the visitor whose rights an act is held against. It is the zero value for the role operate.
func cashierOf(v access.Visitor) till.Cashier {
	switch {
	case v.MayOperate():
		return till.Cashier{}
	case v.ByToken():
		return till.Cashier{Name: strings.TrimPrefix(v.Name(), "token "), IsToken: true}
	}
	return till.Cashier{Name: v.Account}
}

func (s *Service) sellers(c echo.Context) (all []login.Seller, err error) {
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		all, err = login.In(tx).Sellers()
		return err
	})
	return all, err
}

// pinHolder is a user whom the till offers for a switch, or as an approver.
type pinHolder struct {
	Name     string `json:"name"`
	IsOwner  bool   `json:"owner"`
	IsLocked bool   `json:"locked"`
}

// listPINHolders is GET /api/till/staff.
func (s *Service) listPINHolders(c echo.Context) error {
	sellers, err := s.sellers(c)
	answer := found[pinHolder]{[]pinHolder{}}
	for _, one := range sellers {
		if one.HasPIN {
			answer.Items = append(answer.Items, pinHolder{Name: one.Name, IsOwner: one.IsOwner, IsLocked: one.PINLocked})
		}
	}
	return ok(c, answer, err)
}

// acceptedPIN is the response to a right PIN.
type acceptedPIN struct {
	Name string `json:"name"`
}

// postSwitch is POST /api/till/switch.
func (s *Service) postSwitch(c echo.Context) error {
	var asked struct {
		Name string `json:"name"`
		PIN  string `json:"pin"`
	}
	if err := readRequest(c, &asked); err != nil {
		return err
	}
	err := s.Gate.Switch(c, asked.Name, asked.PIN)
	return ok(c, acceptedPIN{asked.Name}, busyProblem(err))
}

var digestForm = regexp.MustCompile(`^[0-9a-f]{32}$`)

// postApproval is POST /api/till/approvals. The act is then sent again as it was, so it never holds a PIN.
func (s *Service) postApproval(c echo.Context) error {
	var asked struct {
		Kind   till.Kind `json:"kind"`
		ID     string    `json:"id"`
		Digest string    `json:"digest"`
		Name   string    `json:"name"`
		PIN    string    `json:"pin"`
	}
	if err := readRequest(c, &asked); err != nil {
		return err
	}
	if !slices.Contains(till.Kinds(), asked.Kind) || !digestForm.MatchString(asked.Digest) {
		return problem.BadRequest("name the kind of the act, and the digest that its refusal has given")
	}
	if err := (till.Request{ID: asked.ID}).Check(); err != nil {
		return err
	}
	err := s.Gate.Approve(c, asked.Name, asked.PIN, login.Approval{Kind: asked.Kind, ActID: asked.ID, Digest: asked.Digest})
	return ok(c, acceptedPIN{asked.Name}, busyProblem(err))
}

func busyProblem(err error) error {
	if errors.Is(err, access.ErrBusy) {
		return problem.NotNow("busy", 5, "too many passwords and PINs are being checked; this try was not counted", nil)
	}
	return err
}

// cashierRights has either User or Token.
type cashierRights struct {
	User  string `json:"user,omitempty"`
	Token string `json:"token,omitempty"`
	till.Rights
}

// listRights is GET /api/till/rights.
func (s *Service) listRights(c echo.Context) error {
	sellers, err := s.sellers(c)
	answer := found[cashierRights]{[]cashierRights{}}
	for _, one := range sellers {
		if one.IsToken {
			answer.Items = append(answer.Items, cashierRights{Token: one.Name, Rights: one.Rights})
		} else if !one.IsOwner {
			answer.Items = append(answer.Items, cashierRights{User: one.Name, Rights: one.Rights})
		}
	}
	return ok(c, answer, err)
}

// putRights is PUT /api/till/rights. It replaces all rights of one user or token.
func (s *Service) putRights(c echo.Context) error {
	var asked struct {
		User        string     `json:"user"`
		Token       string     `json:"token"`
		MaxDiscount till.Typed `json:"max_discount"`
		Granted     []string   `json:"granted"`
	}
	if err := readRequest(c, &asked); err != nil {
		return err
	}
	cashier := till.Cashier{Name: asked.User + asked.Token, IsToken: asked.Token != ""}
	namesBoth := asked.User != "" && asked.Token != ""
	if namesBoth || access.CheckName(cashier.Name) != "" {
		return problem.BadRequest("name either a user or a token")
	}
	rights, err := till.ReadRights(asked.MaxDiscount, asked.Granted)
	if err != nil {
		return err
	}
	var exists bool
	err = s.DB.Update(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		exists, err = login.In(tx).SetRights(cashier, rights, who(c))
		return err
	})
	if err != nil {
		return err
	}
	if !exists {
		return problem.NotFound("no user or token of the role cashier has this name")
	}
	return ok(c, cashierRights{User: asked.User, Token: asked.Token, Rights: rights}, nil)
}

// postGoods is POST /api/till/deliveries.
func (s *Service) postGoods(c echo.Context) error {
	var goods till.Goods
	preview, err := readTillAct(c, &goods, &goods.Request)
	if err != nil {
		return err
	}
	return s.book(c, preview, func(tx *outbox.Tx) (journal.Outcome, error) { return journal.In(tx).ReceiveGoods(goods, preview) })
}
