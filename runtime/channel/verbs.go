package channel

import "github.com/redis/rueidis"

// verbs are the commands and confirmations of a kind of channels.
type verbs struct {
	subscribe        func(b rueidis.Builder, channels []string) []rueidis.Completed
	unsubscribe      string // see guarded
	confirmed, ended string
}

// plain channels are heard on any server.
var plain = verbs{
	subscribe: func(b rueidis.Builder, channels []string) []rueidis.Completed {
		return []rueidis.Completed{b.Subscribe().Channel(channels...).Build()}
	},
	unsubscribe: "UNSUBSCRIBE",
	confirmed:   "subscribe",
}

// sharded channels are heard on the servers of their slot; one command names those of one
// slot.
var sharded = verbs{
	subscribe: func(b rueidis.Builder, channels []string) []rueidis.Completed {
		return each(channels, func(channel string) rueidis.Completed { return b.Ssubscribe().Channel(channel).Build() })
	},
	unsubscribe: "SUNSUBSCRIBE",
	confirmed:   "ssubscribe",
	ended:       "sunsubscribe",
}

func each(channels []string, command func(string) rueidis.Completed) []rueidis.Completed {
	commands := make([]rueidis.Completed, len(channels))
	for i, channel := range channels {
		commands[i] = command(channel)
	}
	return commands
}

// guardedLength is the number of commands that guarded returns.
const guardedLength = 3

// guarded returns a pipeline that sends a SUBSCRIBE's channels under the name unsubscribe. It has failed if its second
// result is an error, and the first is then the reason.
//
// An UNSUBSCRIBE has a reply only if it fails, so rueidis follows it with a PING. It then panics at two replies of Redis:
//
//   - It takes BUSY from the UNSUBSCRIBE for the PONG, and gets one reply too many. So the real command is built as a
//     SUBSCRIBE, and an unknown command poses as the UNSUBSCRIBE. That always has a reply, and it is never BUSY.
//   - If the PING gets an error such as MISCONF, it takes the next reply for the PONG, and accepts only an error that
//     quotes 'ping'. So an unknown command of that name follows. The pipeline then times out, and can be closed safely.
//
// With RESP2, only commands that are built as one of these two share the connection.
func guarded(b rueidis.Builder, subscribe rueidis.Completed, unsubscribe string) []rueidis.Completed {
	return []rueidis.Completed{
		renamed(subscribe, unsubscribe),
		renamed(b.Unsubscribe().Build(), "cocache-guard"),
		renamed(b.Subscribe().Channel("").Build(), "'ping'"),
	}
}

func renamed(command rueidis.Completed, name string) rueidis.Completed {
	command.Commands()[0] = name
	return command
}
