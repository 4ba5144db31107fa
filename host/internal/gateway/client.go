package gateway

import (
	"net/netip"
	"slices"
	"strings"
)

// FromTrustedProxy reports whether the request's forwarding headers can be believed.
func (x *exchange) FromTrustedProxy() bool {
	if len(x.TrustedProxies) == 0 {
		return false
	}
	peer, _ := netip.ParseAddrPort(x.Request.RemoteAddr) // invalid on a Unix socket, and then in no network
	return x.trusts(peer.Addr())
}

func (g *gateway) trusts(addr netip.Addr) bool {
	return slices.ContainsFunc(g.TrustedProxies, func(network netip.Prefix) bool { return network.Contains(addr.Unmap()) })
}

// clientAddress returns the nearest address in the forwarding chain that is not a trusted proxy.
// Whatever precedes it was written by the client.
func (x *exchange) clientAddress() string {
	peer, err := netip.ParseAddrPort(x.Request.RemoteAddr)
	if err != nil {
		return x.Request.RemoteAddr
	}
	client := peer.Addr()
	for _, hop := range slices.Backward(strings.Split(strings.Join(x.Request.Header["X-Forwarded-For"], ","), ",")) {
		previous, err := netip.ParseAddr(strings.TrimSpace(hop))
		if err != nil || !x.trusts(client) {
			break
		}
		client = previous
	}
	return client.Unmap().WithZone("").String()
}
