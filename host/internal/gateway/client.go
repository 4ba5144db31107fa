package gateway

import (
	"net/netip"
	"slices"
	"strings"
)

// FromTrustedProxy reports whether the request's forwarding headers can be believed.
func (x *exchange) FromTrustedProxy() bool {
	if len(x.TrustedProxies) == 0 && !x.TrustUnixSocket {
		return false
	}
	peer, _ := netip.ParseAddrPort(x.Request.RemoteAddr) // invalid on a Unix socket
	return x.trusts(peer.Addr())
}

func (g *gateway) trusts(addr netip.Addr) bool {
	if !addr.IsValid() {
		return g.TrustUnixSocket
	}
	return slices.ContainsFunc(g.TrustedProxies, func(network netip.Prefix) bool { return network.Contains(addr.Unmap()) })
}

// clientAddress returns the nearest address in the forwarding chain that is not a trusted proxy.
// Whatever precedes it was written by the client.
func (x *exchange) clientAddress() string {
	peer, _ := netip.ParseAddrPort(x.Request.RemoteAddr)
	client := peer.Addr()
	for _, hop := range slices.Backward(strings.Split(strings.Join(x.Request.Header["X-Forwarded-For"], ","), ",")) {
		previous := parseHop(strings.TrimSpace(hop))
		if !previous.IsValid() || !x.trusts(client) {
			break
		}
		client = previous
	}
	if !client.IsValid() {
		return x.Request.RemoteAddr
	}
	return client.Unmap().WithZone("").String()
}

// parseHop reads a member of X-Forwarded-For, to which some load balancers add the port. The result may be invalid.
func parseHop(hop string) netip.Addr {
	if withPort, err := netip.ParseAddrPort(hop); err == nil {
		return withPort.Addr()
	}
	addr, _ := netip.ParseAddr(strings.Trim(hop, "[]"))
	return addr
}
