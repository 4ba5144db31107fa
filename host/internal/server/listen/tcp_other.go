//go:build !linux

package listen

func (*conn) Acknowledged() int64   { return 0 }
func (*conn) Unacknowledged() int64 { return 0 }
func (*conn) LimitBuffering()       {}
func (*conn) UnlimitBuffering()     {}
