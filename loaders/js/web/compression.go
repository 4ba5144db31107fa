package web

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"io"

	"github.com/dop251/goja"
)

// decompressedChunk limits the output of one read, so that a script can be
// interrupted while it expands a decompression bomb.
const decompressedChunk = 32 << 10

func compressionNatives(r *Realm) members {
	return members{"newCompressor": r.newCompressor, "newDecompressor": r.newDecompressor}
}

type compressionFormat struct {
	writer func(io.Writer) (io.WriteCloser, error)
	reader func(io.Reader) (io.Reader, error)
}

func (r *Realm) compressionFormat(name string) compressionFormat {
	switch name {
	case "gzip":
		return compressionFormat{
			func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil },
			func(in io.Reader) (io.Reader, error) { return gzip.NewReader(in) },
		}
	case "deflate":
		return compressionFormat{
			func(w io.Writer) (io.WriteCloser, error) { return zlib.NewWriter(w), nil },
			func(in io.Reader) (io.Reader, error) { return zlib.NewReader(in) },
		}
	case "deflate-raw":
		return compressionFormat{
			func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, flate.DefaultCompression) },
			func(in io.Reader) (io.Reader, error) { return flate.NewReader(in), nil },
		}
	}
	panic(r.rt.NewTypeError(`the compression format %.40q is not supported; use "gzip", "deflate" or "deflate-raw"`, name))
}

func (r *Realm) newCompressor(c goja.FunctionCall) goja.Value {
	var output bytes.Buffer
	w, err := r.compressionFormat(c.Argument(0).String()).writer(&output)
	r.must(err)
	drain := func() goja.Value { return r.vs.NewBytes(bytes.Clone(output.Next(output.Len()))) }
	return r.newObject(members{
		"write": func(c goja.FunctionCall) goja.Value {
			_, err := w.Write(r.byteArgument(c, 0))
			r.must(err)
			return drain()
		},
		"close": func(goja.FunctionCall) goja.Value {
			r.must(w.Close())
			return drain()
		},
	})
}

func (r *Realm) newDecompressor(c goja.FunctionCall) goja.Value {
	name := c.Argument(0).String()
	d := decompressor{format: r.compressionFormat(name)}
	return r.newObject(members{
		"write": func(c goja.FunctionCall) goja.Value {
			d.input.Write(r.byteArgument(c, 0))
			return goja.Undefined()
		},
		"read": func(goja.FunctionCall) goja.Value {
			chunk, err := d.next()
			if err != nil {
				panic(r.rt.NewTypeError("DecompressionStream: invalid %s data: %s", name, err))
			}
			if len(chunk) == 0 {
				return goja.Null()
			}
			return r.vs.NewBytes(chunk)
		},
	})
}

type decompressor struct {
	format compressionFormat
	input  bytes.Buffer
	output io.Reader
}

// next returns a chunk of output, which is empty at the end. The input must be complete.
func (d *decompressor) next() ([]byte, error) {
	if d.output == nil {
		output, err := d.format.reader(&d.input)
		if err != nil {
			return nil, err
		}
		d.output = output
	}
	chunk, err := io.ReadAll(io.LimitReader(d.output, decompressedChunk))
	if err == nil && len(chunk) == 0 && d.input.Len() > 0 {
		err = errors.New("unexpected bytes after the end of the stream")
	}
	return chunk, err
}
