package reports

import (
	"fmt"
	"strconv"
)

// chartView is a bar chart with two amounts for each step of time. Its geometry is in percent, so that the labels keep
// their size on a phone.
type chartView struct {
	Label  string // for screen readers
	Most   string // the amount at the top line
	Steps  []chartStep
	Legend []chartKey
}

type chartStep struct {
	Tick  *chartTick // nil unless the axis names this step
	Title string
	Bars  []chartBar // two, or none
}

// chartTick is a label of the axis, with a line from Top down to it.
type chartTick struct{ Label, X, Top string }

type chartBar struct{ Class, X, Y, Width, Height string }

type chartKey struct{ Class, Label string }

// The top line and the axis of the template "reportchart".
const (
	chartTop  = 14
	chartAxis = 86
)

// barWidth is the part of a step that one of its two bars takes.
const barWidth = 0.4

// chartScale places the bars of a chart.
type chartScale struct {
	steps int
	most  string // the amount at the top line
}

// drawnSize is an amount as exactly as a drawing needs it.
func drawnSize(amount string) float64 {
	size, _ := strconv.ParseFloat(amount, 64) // a step without money has ""
	return size
}

func drawnPercent(f float64) string { return fmt.Sprintf("%.2f%%", f) }

// across converts a distance in steps.
func (s chartScale) across(steps float64) string {
	return drawnPercent(steps * (100 / float64(s.steps)))
}

func (s chartScale) tick(step int, label string, top int) *chartTick {
	return &chartTick{Label: label, X: s.across(float64(step)), Top: strconv.Itoa(top) + "%"}
}

func (s chartScale) leftBar(step int, class, amount string) chartBar {
	return s.bar(float64(step), class, amount)
}

func (s chartScale) rightBar(step int, class, amount string) chartBar {
	return s.bar(float64(step)+barWidth, class, amount)
}

func (s chartScale) bar(place float64, class, amount string) chartBar {
	var height float64
	if drawnSize(amount) > 0 {
		height = max(1, drawnSize(amount)/drawnSize(s.most)*(chartAxis-chartTop))
	}
	return chartBar{
		Class:  class,
		X:      s.across(place),
		Y:      drawnPercent(chartAxis - height),
		Width:  s.across(barWidth),
		Height: drawnPercent(height),
	}
}
