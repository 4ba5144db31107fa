package guest

import (
	"strconv"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/js/encode"
	"github.com/cocache/cocache/runtime/loader"
)

// tags reads the tags option of a result.
func (r *run) tags(options *goja.Object) []string {
	v := member(options, "tags")
	if v == nil {
		return nil
	}
	if !encode.IsArray(v) {
		panic(r.rt.NewTypeError(`tags: expected an array of strings such as ["org:7"], got %s`, encode.Describe(v)))
	}
	list := v.ToObject(r.rt)
	n := list.Get("length").ToInteger()
	if n > loader.MaxTags {
		panic(r.rt.NewTypeError("tags: %d tags exceed the limit of %d", n, loader.MaxTags))
	}
	var tags []string
	for i := range int(n) {
		item := list.Get(strconv.Itoa(i))
		if item == nil || !goja.IsString(item) {
			panic(r.rt.NewTypeError("tags[%d]: expected a string, got %s", i, encode.Describe(item)))
		}
		tag, ok := encode.Text(item)
		if !ok {
			panic(r.rt.NewTypeError("tags[%d]: the string has an unpaired surrogate and cannot be encoded as UTF-8", i))
		}
		if err := loader.CheckTags(tag); err != nil {
			panic(r.rt.NewTypeError("tags[%d]: %s", i, err.Error()))
		}
		tags = append(tags, tag)
	}
	return tags
}
