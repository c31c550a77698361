package prove

import "strings"

// Failures returns one line for each failed check: the check, the expected answer and the one found.
func (w words) Failures(steps []Step) (lines []string) {
	for _, s := range steps {
		if !s.OK {
			check := strings.Join(strings.Fields(s.table+" "+s.Text+" "+s.SQL), " ")
			lines = append(lines, w.text("proof.failure", "Check", check, "Want", oneLine(w.answer(s.Want)), "Found", oneLine(w.answer(s.Answer))))
		}
	}
	return lines
}

// longestAnswer bounds an answer within a line, in characters: a broken invariant may have thousands of rows.
const longestAnswer = 600

// oneLine joins the rows of an answer by " / ".
func oneLine(answer string) string {
	text := []rune(strings.ReplaceAll(answer, "\n", " / "))
	if len(text) > longestAnswer {
		return string(text[:longestAnswer]) + "…"
	}
	return string(text)
}

// failuresShown is how many failed checks of a proof the summary repeats. Later ones mostly follow from the first.
const failuresShown = 3

// firstFailures returns the first failed checks of every proof, each after the proof's name.
func (w words) firstFailures(results []Result) (lines []string) {
	for _, r := range results {
		for _, f := range r.Failed[:min(len(r.Failed), failuresShown)] {
			lines = append(lines, "✗ "+r.Name+": "+f)
		}
		if more := len(r.Failed) - failuresShown; more > 0 {
			lines[len(lines)-1] += " " + w.text("proof.more", "More", more)
		}
	}
	return lines
}
