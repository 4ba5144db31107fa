package httploader

// The service does not use this file, but programs can reach it through loading.Source.HTTP.

import "net/http"

// NewRequest is RequestThrough for a route with these options, except for their tags.
func (l *Loader) NewRequest(client *http.Request, target string, trusted bool, o *Options) Request {
	untagged := *o
	untagged.Tags = nil
	return l.RequestThrough(client, target, trusted, NewRoute(untagged, nil))
}

// PathTag returns the tag that the entries for a path and query have on all hosts. It reports false
// if the key has a host itself, or if no key of the namespace has one.
func (l *Loader) PathTag(key string) (string, bool) {
	if !l.OnAllHosts(key) {
		return "", false
	}
	return pathTag(key), true
}
