// Connects argv[3] clients that poll to the URL argv[2], and one that upgrades to a WebSocket.
// It prints only failures.
import { io } from "socket.io-client"

function connect(name, transports) {
  io(process.argv[2], { transports, forceNew: true, reconnection: false, timeout: 60_000 })
    .on("roll-call", answer => answer(name))
    .on("connect_error", error => console.log(name, error.message, error.description))
    .on("disconnect", reason => console.log(name, reason))
}

for (let n = 0; n < Number(process.argv[3]); n++) connect(`client ${n}`, ["polling"])
connect("upgrading client", ["polling", "websocket"])
