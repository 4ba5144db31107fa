package sim

// miniredis builds a Lua interpreter for every call of a script, which took a third of a history's
// time. This file runs scripts in interpreters that are reused. miniredis still carries out their commands.

import (
	"bufio"
	"bytes"
	"crypto/sha1"
	"encoding/hex"
	"io"
	"strconv"
	"sync"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"
	lua "github.com/yuin/gopher-lua"
)

// interpreter runs one script at a time. Scripts cannot set globals, so they leave nothing behind.
type interpreter struct {
	*lua.LState
	compiled map[string]*lua.LFunction // by source
	server   *server.Server            // of the running script
	caller   *server.Peer              // sends the script's commands, and writes their replies to buffer
	buffer   bytes.Buffer
	replies  *bufio.Reader
}

var interpreters = sync.Pool{New: func() any { return newInterpreter() }}

// newRedis starts a server that uses scriptHook.
func newRedis() *miniredis.Miniredis {
	redis := miniredis.NewMiniRedis()
	redis.ClockTTL(true)
	conn, err := redis.Dial() // starts the server
	if err != nil {
		panic(err)
	}
	_ = conn.Close()
	redis.Server().SetPreHook(scriptHook(redis))
	return redis
}

// scriptHook returns a hook that serves EVAL and EVALSHA. It removes the server's current hook.
func scriptHook(redis *miniredis.Miniredis) server.Hook {
	srv, sources := redis.Server(), map[string]string{} // by digest; guarded by the lock of redis
	var inScript any                                    // the context in which a command does not take that lock
	srv.SetPreHook(func(peer *server.Peer, _ string, _ ...string) bool {
		inScript = peer.Ctx
		return false
	})
	srv.Dispatch(server.NewPeer(bufio.NewWriter(io.Discard)), []string{"EVAL", "redis.call('PING')", "0"})
	srv.SetPreHook(nil)
	return func(peer *server.Peer, command string, args ...string) bool {
		if command != "EVAL" && command != "EVALSHA" {
			return false
		}
		redis.Lock()
		defer redis.Unlock()
		source, known := sources[args[0]]
		if command == "EVAL" {
			source, known = args[0], true
			sources[digest(source)] = source
		}
		if !known {
			peer.WriteError("NOSCRIPT No matching script. Please use EVAL.")
			return true
		}
		in := interpreters.Get().(*interpreter)
		defer interpreters.Put(in)
		in.server, in.caller.Ctx = srv, inScript
		result, err := in.run(source, args[1:])
		if err != nil {
			peer.WriteError("ERR Error running script: " + err.Error())
		} else {
			writeReply(peer, result)
		}
		return true
	}
}

func digest(text string) string {
	sum := sha1.Sum([]byte(text))
	return hex.EncodeToString(sum[:])
}

func newInterpreter() *interpreter {
	in := &interpreter{LState: lua.NewState(), compiled: map[string]*lua.LFunction{}}
	in.caller, in.replies = server.NewPeer(bufio.NewWriter(&in.buffer)), bufio.NewReader(&in.buffer)
	in.SetGlobal("redis", in.SetFuncs(in.NewTable(), map[string]lua.LGFunction{
		"call":  func(*lua.LState) int { return in.command(false) },
		"pcall": func(*lua.LState) int { return in.command(true) },
		"sha1hex": func(*lua.LState) int {
			in.Push(lua.LString(digest(in.CheckString(1))))
			return 1
		},
	}))
	refuse := func(*lua.LState) int {
		in.RaiseError("the script uses the undefined global %v", in.Get(2))
		return 0
	}
	in.SetMetatable(in.G.Global, in.SetFuncs(in.NewTable(), map[string]lua.LGFunction{"__index": refuse, "__newindex": refuse}))
	return in
}

// run takes the arguments of EVAL that follow the script.
func (in *interpreter) run(source string, args []string) (lua.LValue, error) {
	keys, err := strconv.Atoi(args[0])
	if err != nil {
		return nil, err
	}
	if in.compiled[source] == nil {
		if in.compiled[source], err = in.LoadString(source); err != nil {
			return nil, err
		}
	}
	in.setStrings("KEYS", args[1:1+keys])
	in.setStrings("ARGV", args[1+keys:])
	defer in.SetTop(0)
	err = in.CallByParam(lua.P{Fn: in.compiled[source], NRet: 1, Protect: true})
	return in.Get(-1), err
}

func (in *interpreter) setStrings(global string, values []string) {
	list := in.CreateTable(len(values), 0)
	for _, value := range values {
		list.Append(lua.LString(value))
	}
	in.G.Global.RawSetString(global, list)
}

// command is redis.call, or redis.pcall if protected is set.
func (in *interpreter) command(protected bool) int {
	words := make([]string, in.GetTop())
	for i := range words {
		words[i] = in.CheckString(i + 1)
	}
	in.server.Dispatch(in.caller, words)
	in.caller.Flush()
	reply, err := server.ParseReply(in.replies)
	in.buffer.Reset()
	in.replies.Reset(&in.buffer)
	switch {
	case err == nil:
		in.Push(in.fromReply(reply))
	case protected:
		in.Push(in.fromReply(err))
	default:
		in.RaiseError("%v", err)
	}
	return 1
}

func (in *interpreter) fromReply(reply any) lua.LValue {
	field := func(name, text string) lua.LValue {
		table := in.CreateTable(0, 1)
		table.RawSetString(name, lua.LString(text))
		return table
	}
	switch reply := reply.(type) {
	case nil:
		return lua.LFalse
	case int:
		return lua.LNumber(reply)
	case string:
		return lua.LString(reply)
	case server.Simple:
		return field("ok", string(reply))
	case error:
		return field("err", reply.Error())
	}
	list := in.CreateTable(len(reply.([]any)), 0)
	for _, item := range reply.([]any) {
		list.Append(in.fromReply(item))
	}
	return list
}

func writeReply(peer *server.Peer, value lua.LValue) {
	switch value := value.(type) {
	case lua.LString:
		peer.WriteBulk(string(value))
	case lua.LNumber:
		peer.WriteInt(int(value))
	case *lua.LTable:
		writeTable(peer, value)
	default:
		if value == lua.LTrue {
			peer.WriteInt(1)
		} else {
			peer.WriteNull()
		}
	}
}

func writeTable(peer *server.Peer, table *lua.LTable) {
	if text := table.RawGetString("err"); text != lua.LNil {
		peer.WriteError(text.String())
		return
	}
	if text := table.RawGetString("ok"); text != lua.LNil {
		peer.WriteInline(text.String())
		return
	}
	length := 0
	for table.RawGetInt(length+1) != lua.LNil { // a reply ends at the first gap
		length++
	}
	peer.WriteLen(length)
	for i := range length {
		writeReply(peer, table.RawGetInt(i+1))
	}
}
