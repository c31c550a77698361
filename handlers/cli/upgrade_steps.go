package cli

import (
	"fmt"
	"strings"

	"comanda/handlers/ops/changelog"
)

// printSteps prints each needed step whole, and of the others only the case.
func (s *session) printSteps(steps []changelog.Step) {
	var needed, possible []changelog.Step
	for _, step := range steps {
		if step.IsNeeded {
			needed = append(needed, step)
		} else {
			possible = append(possible, step)
		}
	}

	if len(needed) > 0 {
		s.printf("\nsteps that this installation needs (%d):\n", len(needed))
	}
	for _, step := range needed {
		s.printf("\n  %s (%s)\n", step.Name, strings.ToLower(step.Section))
		for _, subject := range step.Subjects {
			s.printf("    - %s\n", s.show(subject))
		}
		s.printParagraph("If " + step.If + ":")
		s.printParagraph(step.Do)
		if step.Otherwise != "" {
			s.printParagraph("Without it: " + step.Otherwise)
		}
	}

	var page string
	for _, step := range possible {
		if step.Page != page {
			page = step.Page
			s.printf("\ncheck yourself whether these apply; `comanda help %s` has their steps:\n", page)
		}
		s.printf("  %s: if %s%s\n", step.Name, withoutLinks(step.If), s.someOf(step.Subjects))
	}
}

func (s *session) printParagraph(markdown string) {
	s.printf("%s", wrap(withHelpLinks(markdown), "    ", helpWidth))
}

func withoutLinks(markdown string) string {
	return headingLink.ReplaceAllString(pageLink.ReplaceAllString(markdown, "$1"), "$1")
}

// someOf keeps a line short. --json has all subjects.
func (s *session) someOf(subjects []string) string {
	const most = 5
	if len(subjects) == 0 {
		return ""
	}
	shown := s.show(strings.Join(subjects[:min(len(subjects), most)], ", "))
	if len(subjects) > most {
		shown += fmt.Sprintf(" and %d more", len(subjects)-most)
	}
	return " [" + shown + "]"
}
