package main

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"iter"
	"unicode/utf8"

	"github.com/cocache/cocache/host/config/files"
)

// maxKeyLine is far above any useful limits.max-key-bytes.
const maxKeyLine = 1 << 20

// keyList holds keys in one block of memory, which is no larger than their file.
type keyList struct {
	text  []byte // the keys, separated by line feeds
	count int
	// firstPadded is the number of the first line that begins or ends with white space, or 0.
	firstPadded int
}

// split returns up to n keys from the start of the list, and the list of the others.
func (l keyList) split(n int) ([]string, keyList) {
	keys := make([]string, min(n, l.count))
	for i := range keys {
		key, rest, _ := bytes.Cut(l.text, []byte("\n"))
		keys[i], l = string(key), keyList{text: rest, count: l.count - 1}
	}
	return keys, l
}

func readKeyList(from io.Reader) (keyList, error) {
	data, err := readInput(from)
	if err != nil {
		return keyList{}, err
	}
	return parseKeyList(data)
}

// parseKeyList returns the distinct lines that are not blank, in their order. It keeps spaces, which
// can be part of a key. Text in an unknown encoding is an error, because it would name other keys.
// It overwrites data.
func parseKeyList(data []byte) (keyList, error) {
	if bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff")) {
		data = []byte(files.Text(data))
	}
	lines, firstPadded := 0, 0
	for number, line := range keyLines(data) {
		if bytes.IndexByte(line, 0) >= 0 || bytes.ContainsRune(line, utf8.RuneError) {
			return keyList{}, fmt.Errorf("line %d is not text in UTF-8, or in UTF-16 with a byte order mark", number)
		}
		if len(line) > maxKeyLine {
			return keyList{}, fmt.Errorf("line %d is longer than %d MiB; write one key per line", number, maxKeyLine>>20)
		}
		if firstPadded == 0 && len(bytes.TrimSpace(line)) < len(line) {
			firstPadded = number
		}
		lines++
	}
	if lines == 0 {
		return keyList{}, errors.New("it has no keys; write one key per line")
	}
	list := distinctKeys(data, lines)
	list.firstPadded = firstPadded
	return list, nil
}

// keyLines yields the lines that are not blank, with their numbers.
func keyLines(data []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for number, rest := 1, data; len(rest) > 0; number++ {
			line, next := rest, len(rest)
			if end := bytes.IndexAny(rest, "\r\n"); end >= 0 {
				line, next = rest[:end], end+1
				if bytes.HasPrefix(rest[end:], []byte("\r\n")) {
					next++
				}
			}
			rest = rest[next:]
			line = bytes.TrimLeft(line, "\ufeff") // also of files that were concatenated
			if len(bytes.TrimSpace(line)) > 0 && !yield(number, line) {
				return
			}
		}
	}
}

// distinctKeys moves the first occurrence of each line to the start of data. It finds repetitions with
// a hash table of offsets, which takes 6 bytes per line. A map would take ten times as much.
func distinctKeys(data []byte, lines int) keyList {
	list, seed := keyList{text: data[:0]}, maphash.MakeSeed()
	offsets := make([]uint32, lines+lines/2+1) // plus 1, so that 0 is a free slot
	isAt := func(offset uint32, key []byte) bool {
		after, found := bytes.CutPrefix(list.text[offset-1:], key)
		return found && (len(after) == 0 || after[0] == '\n')
	}
	for _, key := range keyLines(data) {
		slot := int(maphash.Bytes(seed, key) % uint64(len(offsets)))
		for offsets[slot] != 0 && !isAt(offsets[slot], key) {
			slot = (slot + 1) % len(offsets)
		}
		if offsets[slot] != 0 {
			continue
		}
		if list.count > 0 {
			list.text = append(list.text, '\n')
		}
		offsets[slot] = uint32(len(list.text)) + 1
		list.text, list.count = append(list.text, key...), list.count+1
	}
	return list
}
