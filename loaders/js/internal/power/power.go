// Package power computes powers and logarithms with about 90 bits, and rounds them once. Go's functions can be
// off by many units in the last place, so that 64 ** 1.5 is below 512.
package power

import "math"

// Pow returns x ** y as JavaScript defines it.
func Pow(x, y float64) float64 {
	if math.Abs(x) == 1 && (math.IsInf(y, 0) || math.IsNaN(y)) {
		return math.NaN()
	}
	estimate := math.Pow(x, y)
	size := math.Abs(estimate)
	isSpecial := x == 0 || math.IsNaN(estimate) || math.IsInf(x, 0) || math.IsInf(y, 0) || y == 0
	isOutOfRange := math.Abs(y*math.Log2(math.Abs(x))) > 1100
	isExact := y == 0.5 || x == math.Trunc(x) && y == math.Trunc(y) && y > 0 && size < 1<<53
	if isSpecial || isOutOfRange || isExact {
		return estimate
	}
	if y == math.Trunc(y) && y > 0 && y <= 64 && size > 1e-200 && size < 1e200 {
		return wholePower(x, int(y))
	}
	return math.Copysign(exp(log(math.Abs(x)).times(wide{y, 0})), estimate)
}

// wholePower is exact before it rounds, for any result that lies halfway between two numbers, such as 10 ** 23.
func wholePower(x float64, n int) float64 {
	result, square := wide{1, 0}, wide{x, 0}
	for ; n > 1; n /= 2 {
		if n%2 == 1 {
			result = result.times(square)
		}
		square = square.times(square)
	}
	return result.times(square).high
}

// Log2 is math.Log2.
func Log2(x float64) float64 { return logarithm(x, ln2) }

// Log10 is math.Log10.
func Log10(x float64) float64 { return logarithm(x, ln10) }

func logarithm(x float64, ofBase wide) float64 {
	if !(x > 0) || math.IsInf(x, 1) {
		return math.Log(x)
	}
	return log(x).over(ofBase).high
}

// Ln is math.Log, which on amd64 is far off for subnormal numbers.
func Ln(x float64) float64 {
	if x > 0 && x < 0x1p-1022 {
		return log(x).high
	}
	return math.Log(x)
}

var (
	ln2  = wide{math.Ln2, 2.3190468138462996e-17}
	ln10 = wide{math.Ln10, -2.1707562233822494e-16}
)

// log improves Go's logarithm by one step of Newton's method. x must be positive and finite.
func log(x float64) wide {
	fraction, exponent := math.Frexp(x)
	if fraction < math.Sqrt2/2 {
		fraction, exponent = 2*fraction, exponent-1
	}
	estimate := math.Log(fraction)
	correction := expm1(wide{-estimate, 0}).times(wide{fraction, 0}).plus(wide{fraction - 1, 0})
	return ln2.times(wide{float64(exponent), 0}).plus(correction.plus(wide{estimate, 0}))
}

func exp(x wide) float64 {
	exponent := math.Round(x.high / math.Ln2)
	rest := x.plus(ln2.times(wide{-exponent, 0}))
	return math.Ldexp(expm1(rest).plus(wide{1, 0}).high, int(exponent))
}

// expm1 returns e ** x - 1 for a magnitude below 0.35. It sums the series for x / 64, and squares that six times.
func expm1(x wide) wide {
	x = wide{x.high / 64, x.low / 64}
	var sum wide
	for n := 10.0; n > 4; n-- { // these terms are too small to need more bits
		sum.high = (sum.high + 1) * x.high / n
	}
	for n := 4.0; n > 0; n-- {
		sum = sum.plus(wide{1, 0}).times(x).over(wide{n, 0})
	}
	for range 6 {
		sum = sum.times(sum.plus(wide{2, 0}))
	}
	return sum
}

// wide is a double-double number: high is the nearest float64, and low is the rest.
type wide struct{ high, low float64 }

func exactSum(a, b float64) wide {
	sum := a + b
	ofB := sum - a
	return wide{sum, (a - (sum - ofB)) + (b - ofB)}
}

func (a wide) plus(b wide) wide {
	sum := exactSum(a.high, b.high)
	return exactSum(sum.high, sum.low+a.low+b.low)
}

func (a wide) times(b wide) wide {
	product := float64(a.high * b.high) // the conversion keeps the compiler from fusing it with a later addition
	return exactSum(product, math.FMA(a.high, b.high, -product)+a.high*b.low+a.low*b.high)
}

func (a wide) over(b wide) wide {
	quotient := a.high / b.high
	return exactSum(quotient, a.plus(b.times(wide{-quotient, 0})).high/b.high)
}
