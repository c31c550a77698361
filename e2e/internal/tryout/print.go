package tryout

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"unicode"

	"comanda/handlers/cli"
	"comanda/schema/workflow"
)

// page is text whose tabs align its columns.
type page struct {
	*tabwriter.Writer
	text bytes.Buffer
}

// line writes cells. A value's control characters are spelled out, so that it can't break a line or a column.
func (p *page) line(cells ...string) {
	for i, cell := range cells {
		if strings.ContainsFunc(cell, unicode.IsControl) {
			cells[i] = strconv.Quote(cell)
		}
	}
	fmt.Fprintln(p, strings.Join(cells, "\t"))
}

// unescapedControl matches the control characters that encoding/json leaves as they are. A terminal obeys some of them.
var unescapedControl = regexp.MustCompile(`[\x{7f}-\x{9f}]`)

func (r *report) printJSON(w io.Writer) error {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	err := encoder.Encode(r)
	if err != nil {
		return err
	}
	escape := func(control string) string { return fmt.Sprintf(`\u%04x`, []rune(control)[0]) }
	_, err = io.WriteString(w, unescapedControl.ReplaceAllStringFunc(text.String(), escape))
	return err
}

func (r *report) print(w io.Writer, c cli.TryConfig) error {
	if c.Show != "" { // the good path was played only to find that row
		r = r.withLastRowOnly()
	}
	if c.JSON {
		return r.printJSON(w)
	}
	p := &page{}
	p.Writer = tabwriter.NewWriter(&p.text, 0, 0, 2, ' ', 0)
	p.requests(r.Rows[0].Requests, c.Show != "")
	p.rows(r.Rows)
	if c.Show == "" {
		p.notes(r)
	}
	p.sources(r.Sources)
	p.findings("Not checked for absent members (--responses replaces invented responses):", r.ofLevel(levelUnchecked))
	p.findings("Warnings:", r.ofLevel(levelWarning))
	p.findings("Faults:", r.ofLevel(levelError))
	_ = p.Flush() // into a buffer
	var trimmed strings.Builder
	for line := range strings.Lines(p.text.String()) {
		trimmed.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	_, err := io.WriteString(w, strings.TrimLeft(trimmed.String(), "\n"))
	return err
}

func (r *report) withLastRowOnly() *report {
	one := *r
	one.Rows = r.Rows[len(r.Rows)-1:]
	return &one
}

func (r request) name() string {
	if r.IsUndo {
		return "undo " + r.Step
	}
	return r.Step
}

// bodyLines has JSON without its white space, which an input from a file brings along, or one line for each field of a form.
func (r request) bodyLines() []string {
	if r.isForm {
		fields := strings.Split(r.Body, "&")
		for i, field := range fields {
			fields[i], _ = url.QueryUnescape(field) // comanda has escaped it
		}
		return fields
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, []byte(r.Body)); err != nil {
		return []string{r.Body}
	}
	return []string{compact.String()}
}

func (p *page) requests(all []request, withStatus bool) {
	for _, r := range all {
		cells := []string{r.name(), r.Method + " " + r.URL}
		if withStatus {
			cells = append(cells, "got "+strconv.Itoa(r.Status))
		}
		for _, line := range r.bodyLines() {
			p.line(append(cells, line)...)
			cells = make([]string, len(cells))
		}
	}
}

func (p *page) rows(all []row) {
	p.line()
	p.line("if", "ends as", "undone", "stays done")
	isAnyMarked := false
	for _, r := range all {
		stays := strings.Join(shortList(r.StaysDone), ", ")
		if r.IsMarked {
			stays += " (!)"
			isAnyMarked = true
		}
		p.line(r.If, r.ending(), strings.Join(shortList(r.Undone), ", "), stays)
	}
	first := all[0]
	if first.Detail != "" && first.State != workflow.Completed {
		p.line()
		p.line("If " + first.If + ": " + first.Detail)
	}
	for _, r := range all {
		if r.IsMisread {
			p.line()
			p.line("If " + r.If + ": its effect does not read the 422 of this play as a rejection, so a real one may end otherwise.")
		}
	}
	if isAnyMarked {
		p.line()
		p.line("(!) The run or a step has failed or was cancelled, and these steps stay done.")
	}
}

func (r row) ending() string {
	switch {
	case r.Operator == "" && r.State.Ended():
		return string(r.State)
	case r.Operator == "":
		return "never ends"
	case r.State.Ended():
		return fmt.Sprintf("%s, operator: %s", r.State, r.Operator)
	case r.IsAtUndo:
		return fmt.Sprintf("operator: %s at the undo of %s", r.Operator, r.At)
	}
	return "operator: " + r.Operator
}

func (p *page) notes(r *report) {
	p.line()
	p.line("Each row has one mishap. Combinations were not played, and parallel steps were played in one order.")
	if slices.ContainsFunc(r.Rows, func(one row) bool { return elementIndex.MatchString(one.If) }) {
		p.line("Of an each, the first and the last element got mishaps. STEP[0] is the first, and STEP (3) stands for three.")
	}
	if r.HasChain {
		p.line("A chain was followed for two runs, and then counts as completed. #2 marks the steps of its second run.")
	}
	if len(r.NeverReached) > 0 {
		p.line("This input never reached: " + strings.Join(r.NeverReached, ", ") + ".")
	}
	if len(r.OnlyAfterMishap) > 0 {
		p.line("Only a mishap reached these, so they got none of their own: " + strings.Join(r.OnlyAfterMishap, ", ") + ".")
	}
	if len(r.NotPlayed) > 0 {
		p.line(fmt.Sprintf("It stopped at %d requests. These rows were not played, and --show plays one alone:", mostRequests))
	}
	for _, title := range r.NotPlayed {
		p.line("  " + title)
	}
}

func (p *page) sources(names []string) {
	if len(names) == 0 {
		return
	}
	p.line()
	p.line("comanda try plays no source, so it has not checked: " + strings.Join(names, ", ") + ". Use comanda source test for that.")
}

func (p *page) findings(heading string, all []finding) {
	if len(all) == 0 {
		return
	}
	p.line()
	p.line(heading)
	for _, f := range all {
		p.line(fmt.Sprintf("  line %d: %s: %s", f.Line, f.Where, f.Says))
	}
}
