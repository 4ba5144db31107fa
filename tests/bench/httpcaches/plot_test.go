//go:build linux

package httpcaches

import (
	"bytes"
	"fmt"
	"html"
	"math"
	"slices"
)

// plot shows throughput ratios on a linear scale: a bar for the median and a dot for each round.
type plot []plotRow

type plotRow struct {
	name   string
	ratios series
}

func (p plot) svg() []byte {
	const left, right, top, rowHeight, tick = 250.0, 640.0, 60.0, 36.0, 0.2
	limit := 1.0
	for _, row := range p {
		limit = max(limit, slices.Max(row.ratios))
	}
	ticks, bottom := math.Ceil(limit/tick), top+rowHeight*float64(len(p))
	x := func(ratio float64) float64 { return left + (right-left)*ratio/(ticks*tick) }

	var b bytes.Buffer
	text := func(x, y float64, anchor, color, words string) {
		fmt.Fprintf(&b, `<text x="%.0f" y="%.0f" text-anchor=%q fill=%q>%s</text>`+"\n", x, y, anchor, color, html.EscapeString(words))
	}
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="760" height="%.0f" font-family="sans-serif" font-size="13">`+
		`<rect width="100%%" height="100%%" fill="white"/>`+"\n", bottom+35)
	text(left, 22, "start", "black", "Throughput of cocache divided by the peer's (higher is better)")
	text(left, 42, "start", "#555", "Bar: median. Dots: rounds.")
	for i := 0.0; i <= ticks; i++ {
		fmt.Fprintf(&b, `<path d="M%.0f %.0f V%.0f" stroke="#ddd"/>`+"\n", x(i*tick), top, bottom)
		text(x(i*tick), bottom+18, "middle", "#555", fmt.Sprintf("%.1f", i*tick))
	}
	for i, row := range p {
		y, median := top+rowHeight*(float64(i)+0.5), row.ratios.median()
		text(left-10, y+4, "end", "black", row.name)
		fmt.Fprintf(&b, `<path d="M%.0f %.0f H%.0f" stroke="#9ecae9" stroke-width="18"/>`+"\n", left, y, x(median))
		for _, ratio := range row.ratios {
			fmt.Fprintf(&b, `<circle cx="%.0f" cy="%.0f" r="3" fill="#0072b2"/>`+"\n", x(ratio), y)
		}
		text(right+15, y+4, "start", "black", fmt.Sprintf("%.2f", median))
	}
	b.WriteString("</svg>\n")
	return b.Bytes()
}
