package resp

import "github.com/cocache/cocache/internal/stack"

// stretch is the commands between two waits.
type stretch struct {
	users   int // the connection, and commands under way
	release func()
}

func (s *stretch) drop() {
	if s.users--; s.users == 0 {
		s.release()
	}
}

// rest ends a stretch.
func (c *Conn) rest() {
	if c.stretch != nil {
		c.session.Rest()
		c.stretch.drop()
		c.stretch = nil
	}
}

// task is a command under way.
type task struct {
	stretch *stretch
	weight  int
	done    chan struct{} // closed once answer is set
	answer  Answer
}

// begin begins a command; false when it must wait for those before it.
func (c *Conn) begin(words [][]byte) bool {
	step := c.session.Begin(words, c.weight)
	switch {
	case step.Later:
		return false
	case step.Run != nil:
		t := c.queue(step.Weight)
		go func() {
			defer close(t.done)
			stack.Grow()
			t.answer = step.Run()
		}()
	case step.Answer == nil: // written
	case len(c.tasks) == 0:
		step.Answer(c.Out)
	default:
		t := c.queue(1)
		t.answer = step.Answer
		close(t.done)
	}
	return true
}

func (c *Conn) queue(weight int) *task {
	t := &task{stretch: c.stretch, weight: weight, done: make(chan struct{})}
	c.stretch.users++
	c.weight += weight
	c.tasks = append(c.tasks, t)
	return t
}

// finish answers the first command under way, which is done.
func (c *Conn) finish() {
	t := c.tasks[0]
	c.tasks[0] = nil
	c.tasks = c.tasks[1:]
	c.weight -= t.weight
	t.answer(c.Out)
	t.stretch.drop()
}
