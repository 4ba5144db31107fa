package gate

// Approximate bytes that the engine allocates for each instance.
const (
	bytesPerInstance   = 32 << 10
	bytesPerTableEntry = 8
	bytesPerElement    = 64
	bytesPerGlobal     = 96
	bytesPerSegment    = 24
)

// overhead estimates Module.Overhead. Tables that the code can grow count at
// their maximum size, because the host does not see them grow.
func (m *module) overhead() int64 {
	var entries int64
	for _, t := range m.tables {
		switch {
		case !m.growsTables:
			entries += int64(t.least)
		case t.bounded:
			entries += int64(t.most)
		default:
			entries += maxTableEntries
		}
	}
	return bytesPerInstance + bytesPerTableEntry*min(entries, maxTableEntries) +
		int64(bytesPerElement*m.entries+bytesPerGlobal*len(m.globals)+bytesPerSegment*(m.segments+m.writtenSegments))
}
