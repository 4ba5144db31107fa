package request

// StoredKey returns the key under which a reader's namespace stores a client's key. They differ only
// with an http loader. It is for leases and updates, which do not go through the reader.
func StoredKey(reader Reader, key string) string {
	if urls, ok := reader.(interface{ NormalKey(string) string }); ok {
		return urls.NormalKey(key)
	}
	return key
}
