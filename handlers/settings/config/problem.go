package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/translate"
)

// Problem is one thing in the file that can't stay as it is.
type Problem struct {
	Line int    `json:"line"` // from 1 on; 0 is the file as a whole
	Says string `json:"says"` // with what to do
	Why  error  `json:"-"`    // Says, for translate.In; may be nil
}

func (p Problem) String() string { return p.In("en") }

// In says the problem in a language, or else in English.
func (p Problem) In(lang string) string {
	why := errors.New(p.Says)
	if p.Why != nil && lang != "en" {
		why = p.Why
	}
	if p.Line > 0 {
		why = translate.Errorf("line %d: %s", p.Line, why)
	}
	return translate.In(why, lang)
}

// Problems are all those of a file, in the order of their lines.
type Problems struct {
	Path string
	List []Problem
}

// mostTold keeps a message readable when the file is of another kind altogether.
const mostTold = 20

func (p *Problems) Error() string {
	var all []string
	for _, one := range p.List[:min(len(p.List), mostTold)] {
		all = append(all, one.String())
	}
	if more := len(p.List) - mostTold; more > 0 {
		all = append(all, fmt.Sprintf("and %d more", more))
	}
	return p.Path + " " + strings.Join(all, "; ")
}

func (p *Problems) add(line int, says string, args ...any) {
	why := translate.Errorf(says, args...)
	p.List = append(p.List, Problem{line, why.Error(), why})
}

// In says the problems in a language, one a line.
func (p *Problems) In(lang string) string {
	var all []string
	for _, one := range p.List {
		all = append(all, one.In(lang))
	}
	return strings.Join(all, "\n")
}

// sorted is nil without problems.
func (p *Problems) sorted() error {
	if len(p.List) == 0 {
		return nil
	}
	slices.SortStableFunc(p.List, func(a, b Problem) int { return a.Line - b.Line })
	return p
}
