package neighbours

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// machine is the one that times are taken on. Only what is measured while nobody else
// works there counts.
type machine struct {
	*testing.T
	ours []int // processes, beside this one and its children

	thrown int     // away, rounds
	most   float64 // that others had of one processor in a round that counts
}

// tolerated is how much of one processor others may have.
const tolerated = 0.06

// undisturbed measures until nobody else works meanwhile.
func (m *machine) undisturbed(measure func()) {
	for {
		for m.othersDuring(func() { time.Sleep(time.Second) }) > tolerated {
			time.Sleep(time.Second)
		}
		others := m.othersDuring(measure)
		if others <= tolerated {
			m.most = max(m.most, others)
			return
		}
		m.thrown++
	}
}

// othersDuring is how many processors others had meanwhile.
func (m *machine) othersDuring(do func()) float64 {
	all, ours, began := m.all(), m.own(), time.Now()
	do()
	return ((m.all() - all) - (m.own() - ours)).Seconds() / time.Since(began).Seconds()
}

// tick is the unit of time in /proc.
const tick = time.Second / 100

// all is how long the processors have worked since the machine started.
func (m *machine) all() time.Duration {
	var user, nice, system, idle, wait, irq, softirq, steal int
	if _, err := fmt.Sscanf(m.read("stat"), "cpu %d %d %d %d %d %d %d %d", &user, &nice, &system, &idle, &wait, &irq, &softirq, &steal); err != nil {
		m.Fatal(err)
	}
	return time.Duration(user+nice+system+steal) * tick
}

// own is the part of this test in that.
func (m *machine) own() (all time.Duration) {
	for _, pid := range append(m.withWorkers(), os.Getpid()) {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil { // a worker has just ended
			continue
		}
		text := string(stat)
		fields := strings.Fields(text[strings.LastIndexByte(text, ')')+1:]) // a name may hold anything
		for _, field := range fields[11:15] {                               // in programs and the kernel, its own and of its children that have ended
			var ticks int
			if _, err := fmt.Sscan(field, &ticks); err != nil {
				m.Fatal(err)
			}
			all += time.Duration(ticks) * tick
		}
	}
	return all
}

// withWorkers returns our processes and their running children, whose time a parent gets only when they end.
func (m *machine) withWorkers() []int {
	all := slices.Clone(m.ours)
	for _, pid := range m.ours {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid)) // the pattern is valid
		for _, file := range threads {
			children, _ := os.ReadFile(file) // empty if the thread has ended
			for field := range strings.FieldsSeq(string(children)) {
				if child, err := strconv.Atoi(field); err == nil {
					all = append(all, child)
				}
			}
		}
	}
	return all
}

func (m *machine) read(name string) string {
	text, err := os.ReadFile("/proc/" + name)
	if err != nil {
		m.Fatal(err)
	}
	return string(text)
}
