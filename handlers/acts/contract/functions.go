package contract

// FunctionCheck says whether the application has a function for one of its effects.
type FunctionCheck struct {
	Effect    string `json:"effect"`
	Fault     string `json:"fault,omitempty"`
	WasListed bool   `json:"-"` // the application has responded with its functions
}
