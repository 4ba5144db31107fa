package failover

import (
	"strconv"
	"strings"

	"github.com/cocache/cocache/runtime/internal/rediserr"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// server is what a primary's reply to INFO says about its data.
type server struct {
	address, key string // see transport.Info

	available bool // it answered as a primary that has loaded its data
	replica   bool

	// id names the server's history of writes, and offset is its length. The id is empty if the
	// server does not report them, or is not available.
	id     string
	offset int64
	// parent is the history that this one continues, up to and including forkOffset. It is empty
	// unless the server was promoted, or restarted from a snapshot that names its history.
	parent     string
	forkOffset int64

	// These are not in the replication section.
	runID string // new for each process
	empty bool   // it inherited no data
}

func parseServer(reply transport.Info) server {
	s := server{address: reply.Address, key: reply.Key}
	if reply.Err != nil {
		class := rediserr.Classify(reply.Err)
		s.available = class.Replied && !class.Outage && !class.AuthFailed // only INFO is refused
		return s
	}
	fields, hasKeys := map[string]string{}, false
	for line := range strings.Lines(reply.Text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
		hasKeys = hasKeys || strings.HasPrefix(name, "db") && strings.HasPrefix(value, "keys=")
	}
	s.replica = fields["role"] == "slave"
	if s.available = !s.replica && fields["loading"] != "1"; !s.available {
		return s
	}
	if offset, err := strconv.ParseInt(fields["master_repl_offset"], 10, 64); err == nil {
		s.id, s.offset = fields["master_replid"], offset
	}
	// second_repl_offset is the first byte that the two histories do not share, or -1.
	if next, err := strconv.ParseInt(fields["second_repl_offset"], 10, 64); err == nil && next > 0 {
		s.parent, s.forkOffset = fields["master_replid2"], next-1
	}
	s.runID = fields["run_id"]
	_, listsKeys := fields["# Keyspace"]
	// Other clients may have written since the start. Redis 7 tells what it loaded, except from an AOF.
	loadedNothing := fields["rdb_last_load_keys_loaded"] == "0" && fields["aof_enabled"] == "0" && s.parent == ""
	s.empty = listsKeys && !hasKeys || loadedNothing
	return s
}
