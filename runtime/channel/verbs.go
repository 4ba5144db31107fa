package channel

import "github.com/redis/rueidis"

// verbs are the commands and confirmations of a kind of channels.
type verbs struct {
	subscribe, unsubscribe func(b rueidis.Builder, channels []string) []rueidis.Completed
	confirmed, ended       string
}

// plain channels are heard on any server.
var plain = verbs{
	subscribe: func(b rueidis.Builder, channels []string) []rueidis.Completed {
		return []rueidis.Completed{b.Subscribe().Channel(channels...).Build()}
	},
	unsubscribe: func(b rueidis.Builder, channels []string) []rueidis.Completed {
		return []rueidis.Completed{b.Unsubscribe().Channel(channels...).Build()}
	},
	confirmed: "subscribe",
}

// sharded channels are heard on the servers of their slot; one command names those of one
// slot.
var sharded = verbs{
	subscribe: func(b rueidis.Builder, channels []string) []rueidis.Completed {
		return each(channels, func(channel string) rueidis.Completed { return b.Ssubscribe().Channel(channel).Build() })
	},
	unsubscribe: func(b rueidis.Builder, channels []string) []rueidis.Completed {
		return each(channels, func(channel string) rueidis.Completed { return b.Sunsubscribe().Channel(channel).Build() })
	},
	confirmed: "ssubscribe",
	ended:     "sunsubscribe",
}

func each(channels []string, command func(string) rueidis.Completed) []rueidis.Completed {
	commands := make([]rueidis.Completed, len(channels))
	for i, channel := range channels {
		commands[i] = command(channel)
	}
	return commands
}

// unsubscribeGuard returns the command that must follow UNSUBSCRIBE in its pipeline. Its result is
// meaningless.
//
// rueidis follows each UNSUBSCRIBE with a PING. If that gets an unexpected error, such as MISCONF,
// rueidis keeps waiting for the PONG and panics at the next reply, even the one to its own PING in
// Close. It accepts an error that quotes 'ping' instead, so the guard is an unknown command of that
// name. Its reply is then swallowed, the pipeline times out, and the connection can be closed
// safely. It is built as a SUBSCRIBE, because with RESP2 only those share the connection.
func unsubscribeGuard(b rueidis.Builder) rueidis.Completed {
	guard := b.Subscribe().Channel("").Build()
	guard.Commands()[0] = "'ping'"
	return guard
}
