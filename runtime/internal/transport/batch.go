package transport

// The limits of one round trip, which has a command timeout to itself.
const (
	BatchCommands = 512
	batchBytes    = 1 << 20 // of values
)

// Batch splits a long request into round trips. The zero value is empty.
type Batch[T any] struct {
	Items   []T
	Indexes []int // of each item in the whole request
	Bytes   int
}

// Add appends an item. If the item does not fit, Add flushes the batch first.
func (b *Batch[T]) Add(item T, index, bytes int, send func(Batch[T])) {
	if len(b.Items) == BatchCommands || b.Bytes+bytes > batchBytes {
		b.Flush(send)
	}
	b.Items, b.Indexes, b.Bytes = append(b.Items, item), append(b.Indexes, index), b.Bytes+bytes
}

// Flush passes the items, if any, to send and empties the batch.
func (b *Batch[T]) Flush(send func(Batch[T])) {
	if len(b.Items) > 0 {
		send(*b)
	}
	*b = Batch[T]{}
}

// Length returns the total number of bytes in texts.
func Length(texts []string) (bytes int) {
	for _, text := range texts {
		bytes += len(text)
	}
	return bytes
}
