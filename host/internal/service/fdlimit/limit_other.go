//go:build !unix

package fdlimit

// OpenFiles returns 0: this system has no limit on open files to query.
func OpenFiles() int { return 0 }
