package httpvalue

// StoredKey returns the key under which a namespace stores a client's key. They differ only with an
// http loader or a fetch handler, which normalize URLs. It is for the operations that bypass their reads.
func StoredKey(namespace any, key string) string {
	if urls, ok := namespace.(interface{ NormalKey(string) string }); ok {
		return urls.NormalKey(key)
	}
	return key
}
