package httpvalue

// StoredKey returns the key under which a namespace stores a client's key. They differ only with an
// http loader, which normalizes URLs. It is for the operations that bypass that loader's reads.
func StoredKey(namespace any, key string) string {
	if urls, ok := namespace.(interface{ NormalKey(string) string }); ok {
		return urls.NormalKey(key)
	}
	return key
}
