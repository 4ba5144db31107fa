//case:key article.md
//case:key items.json

package main

import "github.com/klauspost/compress/zstd"

func load(key string) ([]byte, error) {
	source, err := get("/files/" + key)
	if err != nil {
		return nil, err
	}
	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		return nil, err
	}
	decoder, err := zstd.NewReader(nil)
	if err != nil {
		return nil, err
	}
	defer decoder.Close()
	compressed := encoder.EncodeAll(source, nil)
	restored, err := decoder.DecodeAll(compressed, nil)
	return append(compressed, restored...), err
}
