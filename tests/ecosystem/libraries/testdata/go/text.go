//case:key de
//case:key sv

package main

import (
	"golang.org/x/text/cases"
	"golang.org/x/text/collate"
	"golang.org/x/text/language"
	"golang.org/x/text/language/display"
	"golang.org/x/text/message"
	"golang.org/x/text/unicode/norm"
)

func load(key string) ([]byte, error) {
	tag, err := language.Parse(key)
	if err != nil {
		return nil, err
	}
	words := []string{"zebra", "Äpfel", "straße", "Öl", "apple", norm.NFC.String("e\u0301clair")}
	collate.New(tag).SortStrings(words)
	upper := cases.Upper(tag).String("straße")
	french := display.Tags(tag).Name(language.French)
	return []byte(message.NewPrinter(tag).Sprintf("%v %s %s %.2f", words, upper, french, 1234567.891)), nil
}
