//go:build linux

package fullcache

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	quota      = 64 << 20
	workingSet = 4 * quota

	// Sizes are log-normal, with a mean of about 25 kB, and independent of popularity.
	medianSize = 10_000
	sizeSigma  = 1.35
	minSize    = 200
	maxSize    = 2 << 20

	zipfExponent = 0.8
	// After each shiftPeriod, every file is replaced by a new one with the probability shiftShare.
	shiftPeriod = 45 * time.Second
	shiftShare  = 0.25

	perSecond = 150
	warmUp    = time.Minute
	measured  = 3 * time.Minute
)

// requestsIn returns how many requests the trace has in that time.
func requestsIn(d time.Duration) int { return int(d.Seconds() * perSecond) }

// trace is the same in every run.
type trace struct {
	bodies   [][]byte // by file
	requests []int    // the file of each
	files    int      // in the working set
}

func newTrace() *trace {
	source := rand.NewChaCha8([32]byte{1})
	random := rand.New(source)
	noise := make([]byte, 2*maxSize) // which no cache can compress
	_, _ = source.Read(noise)        // it never fails

	tr := new(trace)
	newFile := func() int {
		size := min(max(int(medianSize*math.Exp(sizeSigma*random.NormFloat64())), minSize), maxSize)
		tr.bodies = append(tr.bodies, noise[random.IntN(maxSize):][:size])
		return len(tr.bodies) - 1
	}
	var byRank []int
	var cumulative []float64
	var weights float64
	for bytes := 0; bytes < workingSet; {
		file := newFile()
		bytes += len(tr.bodies[file])
		byRank = append(byRank, file)
		weights += math.Pow(float64(len(byRank)), -zipfExponent)
		cumulative = append(cumulative, weights)
	}
	tr.files = len(byRank)

	for n := range requestsIn(warmUp + measured) {
		if n > 0 && n%requestsIn(shiftPeriod) == 0 {
			for rank := range byRank {
				if random.Float64() < shiftShare {
					byRank[rank] = newFile()
				}
			}
		}
		rank, _ := slices.BinarySearch(cumulative, weights*random.Float64())
		tr.requests = append(tr.requests, byRank[rank])
	}
	return tr
}
