package httpfield

// Writer takes header fields for a response that has not begun, at a fraction of the cost of an
// http.Header. They are sent before those of the response's header map, and do not appear in that map.
// The server guesses no Content-Type for a response with such fields.
type Writer interface {
	// WriteField adds a field. The caller guarantees that its name is canonical and its value is valid.
	// It must not be hop-by-hop, and the response's final status must follow.
	WriteField(name, value string)
}

// WriterOf returns the Writer of an http.ResponseWriter, or nil. A wrapper has none unless it offers
// one itself, because it may need to see all headers.
func WriterOf(response any) Writer {
	if w, ok := response.(interface{ FieldWriter() Writer }); ok {
		return w.FieldWriter()
	}
	return nil
}
