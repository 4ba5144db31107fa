package bench

import (
	"bytes"
	"fmt"
	"math"
	"slices"
)

// plot is times over some steps, on a logarithmic scale.
type plot struct {
	title, what string
	unit        string // of the values, if they are not times
	steps       []int
	lines       []line
}

type line struct {
	name  string
	times []float64 // ns, by step
}

// add gives a line its time at the next step.
func (p *plot) add(name string, ns float64) {
	at := slices.IndexFunc(p.lines, func(l line) bool { return l.name == name })
	if at < 0 {
		at, p.lines = len(p.lines), append(p.lines, line{name: name})
	}
	p.lines[at].times = append(p.lines[at].times, ns)
}

func (p *plot) svg() []byte {
	const left, right, top, bottom = 80.0, 500.0, 45.0, 270.0
	colours := []string{"#0072b2", "#d55e00", "#009e73", "#cc79a7"}
	low, high := math.Inf(1), math.Inf(-1) // powers of ten
	for _, l := range p.lines {
		low, high = min(low, math.Floor(math.Log10(slices.Min(l.times)))), max(high, math.Ceil(math.Log10(slices.Max(l.times))))
	}
	x := func(step int) float64 { return left + (right-left)*float64(step)/float64(len(p.steps)-1) }
	y := func(power float64) float64 { return bottom - (bottom-top)*(power-low)/(high-low) }

	var b bytes.Buffer
	text := func(x, y float64, anchor, colour string, words any) {
		fmt.Fprintf(&b, `<text x="%.0f" y="%.0f" text-anchor=%q fill=%q>%v</text>`+"\n", x, y, anchor, colour, words)
	}
	b.WriteString(`<svg xmlns="http://www.w3.org/2000/svg" width="760" height="325" font-family="sans-serif" font-size="13">` +
		`<rect width="100%" height="100%" fill="white"/>` + "\n")
	unit, label := "time of one", duration
	if p.unit != "" {
		unit, label = p.unit, func(n float64) string { return fmt.Sprint(n) }
	}
	text(left, 22, "start", "black", p.title+": "+unit)
	text((left+right)/2, bottom+42, "middle", "black", p.what)
	for power := low; power <= high; power++ {
		fmt.Fprintf(&b, `<path d="M%.0f %.0f H%.0f" stroke="#ddd"/>`+"\n", left, y(power), right)
		text(left-8, y(power)+4, "end", "#555", label(math.Pow(10, power)))
	}
	for i, step := range p.steps {
		text(x(i), bottom+20, "middle", "#555", step)
	}
	for i, l := range p.lines {
		fmt.Fprintf(&b, `<polyline fill="none" stroke=%q stroke-width="2" points="`, colours[i])
		for step, ns := range l.times {
			fmt.Fprintf(&b, "%.0f,%.0f ", x(step), y(math.Log10(ns)))
		}
		b.WriteString(`"/>` + "\n")
		text(right+20, top+20*float64(i)+4, "start", colours[i], l.name)
	}
	b.WriteString("</svg>\n")
	return b.Bytes()
}
