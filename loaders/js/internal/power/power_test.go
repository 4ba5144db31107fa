package power_test

import (
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/cocache/cocache/loaders/js/internal/power"
)

// TestPowIsCorrectlyRounded takes exponents in quarters, for which math/big gives the result from products and square roots.
func TestPowIsCorrectlyRounded(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 3000 {
		x, quarters := math.Exp(random.NormFloat64()*math.Pow(10, -6*random.Float64())), random.IntN(1200)-600
		if random.IntN(3) == 0 {
			x = float64(1 + random.IntN(100))
		}
		factor := new(big.Float).SetPrec(400).SetFloat64(x)
		factor.Sqrt(factor.Sqrt(factor))
		exact := new(big.Float).SetPrec(400).SetInt64(1)
		for range max(quarters, -quarters) {
			exact.Mul(exact, factor)
		}
		if quarters < 0 {
			exact.Quo(big.NewFloat(1), exact)
		}
		want, _ := exact.SetPrec(300).Float64()
		if got := power.Pow(x, float64(quarters)/4); got != want {
			t.Errorf("%v ** %v is %v, want %v", x, float64(quarters)/4, got, want)
		}
	}
}

// The expected results are those of Node.js.
func TestPowAtItsLimits(t *testing.T) {
	inf, nan := math.Inf(1), math.NaN()
	for _, c := range [][3]float64{
		{1, inf, nan}, {-1, -inf, nan}, {1, nan, nan}, {nan, 0, 1}, {-8, 1.0 / 3, nan}, {-2, -3, -0.125}, {0, -1, inf}, {-inf, 0.5, inf},
		{2, 1024, inf}, {2, -1074, 5e-324}, {2, -1076, 0}, {5e-324, -0.25, 6.707394273891462e+80}, {-1, 1e308, 1}, {1.0000001, 1e300, inf},
		{1 + 0.05/365, 10950, 4.481228688522581},
	} {
		if got := power.Pow(c[0], c[1]); got != c[2] && (!math.IsNaN(got) || !math.IsNaN(c[2])) {
			t.Errorf("%v ** %v is %v, want %v", c[0], c[1], got, c[2])
		}
	}
}

func TestPowersOfTheBaseAreExact(t *testing.T) {
	for exponent := -307; exponent <= 308; exponent++ {
		x, err := strconv.ParseFloat("1e"+strconv.Itoa(exponent), 64)
		if e := float64(exponent); err != nil || power.Pow(10, e) != x || power.Log10(x) != e || power.Log2(math.Ldexp(1, exponent)) != e {
			t.Errorf("10 ** %d is %v, and its logarithm %v", exponent, power.Pow(10, e), power.Log10(x))
		}
	}
	if got := power.Ln(5e-324); got != -744.4400719213812 {
		t.Errorf("the logarithm of the smallest number is %v", got)
	}
}
