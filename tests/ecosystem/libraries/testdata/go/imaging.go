//case:key thumbnail.png
//case:key thumbnail.jpg

package main

import (
	"bytes"
	"image"
	"image/color"

	"github.com/disintegration/imaging"
)

func load(key string) ([]byte, error) {
	format, err := imaging.FormatFromFilename(key)
	if err != nil {
		return nil, err
	}
	picture := image.NewNRGBA(image.Rect(0, 0, 160, 120))
	for y := range 120 {
		for x := range 160 {
			picture.SetNRGBA(x, y, color.NRGBA{R: uint8(x), G: uint8(2 * y), B: uint8(x ^ y), A: 255})
		}
	}
	var out bytes.Buffer
	err = imaging.Encode(&out, imaging.Thumbnail(picture, 48, 48, imaging.Lanczos), format)
	return out.Bytes(), err
}
