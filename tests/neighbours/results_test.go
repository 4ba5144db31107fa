package neighbours

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"
)

const heading = `# Results

%s; %d cores; %s, %s/%s; Redis, service and clients on the same cores; %.0f min.

Other programs had %.0f %% of one core at most during the rounds that count; %d rounds were discarded and repeated.

`

const requestsHeading = `## Requests

Two tenants read 500 keys a second each, one from L2 and one from Redis. The table shows their p99 latency, counted from
the scheduled send time: min / median / max of %d rounds. Each round has three phases: no other traffic, a noisy client calling a
stub that refuses everything, and that client calling the service. The ratios compare the third phase with the first two, because
the client itself uses CPU.

| the noisy tenant asks for | is refused | others read | alone | client elsewhere | beside it | to alone | to elsewhere |
|---|---|---|---|---|---|---|---|
`

const loadsHeading = `
## Loads

One namespace loads 50 keys a second, for each of which its source takes 5 ms. Another, with the same kind of loader, is asked for 500 keys a
second that nobody has read; it may load %d at once, and its clients leave after a second.

| the other's loader | alone | beside it | ratio |
|---|---|---|---|
`

// page is what TestP99 prints.
type page struct {
	began           time.Time
	requests, loads strings.Builder
}

// add adds what came of a noise.
func (p *page) add(n noise, all []round) {
	for _, reads := range slices.Sorted(maps.Keys(n.others)) {
		var alone, elsewhere, beside, toAlone, toElsewhere []float64
		refused := 0.0
		for _, r := range all {
			a, e, b := ms(r.alone[reads]), ms(r.elsewhere[reads]), ms(r.beside[reads])
			alone, elsewhere, beside = append(alone, a), append(elsewhere, e), append(beside, b)
			toAlone, toElsewhere = append(toAlone, b/a), append(toElsewhere, b/e)
			refused += float64(r.noise.Refused) / r.noise.Took.Seconds() / float64(len(all))
		}
		if n.loads {
			fmt.Fprintf(&p.loads, "| %s | %s ms | %s ms | %s |\n", n.name, spread(alone), spread(beside), spread(toAlone))
		} else {
			fmt.Fprintf(&p.requests, "| %s | %.0f/s | %s | %s ms | %s ms | %s ms | %s | %s |\n",
				n.name, refused, reads, spread(alone), spread(elsewhere), spread(beside), spread(toAlone), spread(toElsewhere))
		}
	}
}

func ms(t Told) float64 { return t.P99.Seconds() * 1000 }

func spread(all []float64) string {
	slices.Sort(all)
	return fmt.Sprintf("%.2f / %.2f / %.2f", all[0], all[len(all)/2], all[len(all)-1])
}

func (p *page) text(m *machine) string {
	return fmt.Sprintf(heading, p.began.Format(time.DateOnly), runtime.NumCPU(), runtime.Version(), runtime.GOOS, runtime.GOARCH,
		time.Since(p.began).Minutes(), 100*m.most, m.thrown) +
		fmt.Sprintf(requestsHeading, *rounds) + p.requests.String() + fmt.Sprintf(loadsHeading, places) + p.loads.String()
}
