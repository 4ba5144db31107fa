// A Socket.IO server that listens on argv[2], and reports on its clients.
import { createServer } from "node:http"
import { Server } from "socket.io"

const server = createServer(async (request, response) => {
  if (request.url === "/state") {
    const transports = [...io.sockets.sockets.values()].map(socket => socket.conn.transport)
    const polls = transports.filter(transport => transport.name === "polling" && transport.writable)
    const upgraded = transports.filter(transport => transport.name === "websocket")
    response.end(`${transports.length} connected, ${polls.length} polls, ${upgraded.length} upgraded`)
  } else if (request.url === "/roll-call") {
    const answers = await io.timeout(50_000).emitWithAck("roll-call")
    response.end(`${new Set(answers).size} different answers`)
  } else {
    response.writeHead(200, { "Content-Type": "text/plain", "Cache-Control": "max-age=600" }).end("a cacheable page")
  }
})
// A ping would end the polls, which must stay open while the test requests the page.
// The default timeouts are too short for a busy machine.
const io = new Server(server, { pingInterval: 100_000, pingTimeout: 100_000, upgradeTimeout: 100_000, connectTimeout: 100_000 })
const [host, port] = process.argv[2].split(":")
server.listen(Number(port), host)
