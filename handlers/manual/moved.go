package manual

import (
	_ "embed" // for moved.txt
	"html"
	"html/template"
	"strings"
)

//go:embed moved.txt
var movedTable string

// move leads an address of an earlier release to its place. Both are TOPIC or TOPIC#ANCHOR, and to has an English anchor.
type move struct{ from, to string }

func moves() (all []move) {
	for line := range strings.Lines(movedTable) {
		addresses := strings.Fields(line)
		if len(addresses) == 0 || addresses[0] == "#" {
			continue
		}
		for _, from := range addresses[1:] {
			all = append(all, move{from: from, to: addresses[0]})
		}
	}
	return all
}

// successor returns the topic that has taken the place of one that is gone, and any other topic as it is.
func successor(topic string) string {
	for _, m := range moves() {
		if m.from == topic {
			return topicOf(m.to)
		}
	}
	return topic
}

func topicOf(address string) string {
	topic, _, _ := strings.Cut(address, "#")
	return topic
}

// WayFrom links to the section of the page that has taken a former topic's place. It is empty if there is no such section.
func (p Page) WayFrom(topic string) template.HTML {
	says := "The page that you asked for is now a section of this one."
	if p.Lang == "es" {
		says = "La página que usted buscaba ahora es una sección de esta."
	}
	for _, m := range moves() {
		if m.from == topic && strings.Contains(m.to, "#") {
			return template.HTML(`<p><a href="` + Address(m.to, p.Lang) + `">` + says + "</a></p>\n") // all of it is the program's
		}
	}
	return ""
}

// withOtherAnchors adds the anchors by which the page can be reached besides its own: the English ones, since a link
// does not know its reader's language, and those of earlier releases. A browser does not send the anchor, so no
// redirect could do this.
func (p Page) withOtherAnchors(page string) string {
	english, _ := Find(p.Topic, "en")
	for _, anchor := range english.Anchors() {
		page = p.withAnchor(page, anchor, p.Topic+"#"+anchor)
	}
	all := moves()
	shownFor := map[string]bool{p.Topic: true} // the topics at whose addresses this page is shown
	for _, m := range all {
		if topicOf(m.to) == p.Topic {
			shownFor[m.from] = true
		}
	}
	for _, m := range all {
		topic, anchor, within := strings.Cut(m.from, "#")
		if within && shownFor[topic] {
			page = p.withAnchor(page, anchor, m.to)
		}
	}
	return page
}

// withAnchor makes anchor lead to a section, unless the page has that anchor already.
func (p Page) withAnchor(page, anchor, section string) string {
	if strings.Contains(page, ` id="`+anchor+`"`) {
		return page
	}
	topic, english, within := strings.Cut(section, "#")
	if topic != p.Topic {
		return p.signpost(anchor, section) + page
	}
	own := p.Anchors()[0]
	if within {
		own = p.anchor(english)
	}
	heading := ` id="` + own + `">`
	return strings.Replace(page, heading, heading+`<span id="`+anchor+`"></span>`, 1)
}

// signpost links to a section that has gone to another page. The console's style shows it only if the address ends in
// its anchor.
func (p Page) signpost(anchor, section string) string {
	says := "This section is now on another page:"
	if p.Lang == "es" {
		says = "Esta sección ahora está en otra página:"
	}
	other, _ := Find(topicOf(section), p.Lang)
	link := `<a href="` + Address(section, p.Lang) + `">` + html.EscapeString(other.Title) + `</a>`
	return `<p class="moved" id="` + anchor + `">` + says + " " + link + "</p>\n"
}
