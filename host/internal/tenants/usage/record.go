package usage

import (
	_ "embed"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/runtime/l1"
)

var (
	//go:embed record.lua
	addSource string
	addScript = l1.NewRecordScript("usage-add", addSource)
	getRecord = records.Getter("usage-get")
)

// The positions of the counts in a record. New ones may only be appended.
const (
	reads = iota
	writes
	loads
	cpuMicroseconds // Lua's numbers are exact up to 2^53, which nanoseconds reach in 104 days
	sentBytes
	receivedBytes
	adminRequests
	hits         // a stored record may end before this count
	servedBytes  // or before this one
	evictedBytes // or before this one
	countsPerNamespace
)

type counts [countsPerNamespace]uint64

func (c counts) plus(other counts) counts {
	for i := range c {
		c[i] += other[i]
	}
	return c
}

func countsOf(f figures.Figures) (c counts) {
	t := figures.CountsOf(f)
	c[reads], c[writes], c[loads] = t.Reads, t.Writes, t.Loads
	c[hits] = t.MemoryHits + t.RedisHits
	c[evictedBytes] = t.EvictedBytes
	if l := f.Loader; l != nil {
		c[cpuMicroseconds], c[sentBytes], c[receivedBytes] = uint64(l.CPUTime/time.Microsecond), l.SentBytes, l.ReceivedBytes
	}
	return c
}

// encodeBatch returns the arguments of addScript.
func encodeBatch(instance string, number uint64, byNamespace map[string]counts, uses map[string]time.Time) []string {
	var lines []byte
	for namespace, c := range byNamespace {
		lines = append(lines, "n "+namespace...)
		for _, n := range c {
			lines = strconv.AppendUint(append(lines, ' '), n, 10)
		}
		lines = append(lines, '\n')
	}
	for token, minute := range uses {
		lines = fmt.Appendf(lines, "u %s %d\n", token, minute.Unix()/60)
	}
	return []string{instance, strconv.FormatUint(number, 10), string(lines)}
}

// record is a tenant's usage in Redis.
type record struct {
	since, updated time.Time
	byNamespace    map[string]counts
	uses           map[string]time.Time // by the token's ID
}

var errFormat = errors.New("the usage record is damaged, or was written by a newer release")

// parseRecord returns an empty record for an empty text.
func parseRecord(text string) (record, error) {
	r := record{byNamespace: map[string]counts{}, uses: map[string]time.Time{}}
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) < 3 || r.since.IsZero() != (fields[0] == "1") {
			return record{}, errFormat
		}
		var err error
		switch fields[0] {
		case "1":
			var ms counts
			ms, err = parseCounts(fields[1:])
			r.since, r.updated = time.UnixMilli(int64(ms[0])).UTC(), time.UnixMilli(int64(ms[1])).UTC()
		case "u":
			var minutes counts
			minutes, err = parseCounts(fields[2:])
			r.uses[fields[1]] = time.Unix(int64(minutes[0])*60, 0).UTC()
		case "n":
			r.byNamespace[fields[1]], err = parseCounts(fields[2:])
		}
		if err != nil {
			return record{}, errFormat
		}
	}
	return r, nil
}

// parseCounts ignores the counts that a later release has appended.
func parseCounts(fields []string) (c counts, err error) {
	for i := range min(len(fields), len(c)) {
		if c[i], err = strconv.ParseUint(fields[i], 10, 63); err != nil {
			return c, err
		}
	}
	return c, nil
}
