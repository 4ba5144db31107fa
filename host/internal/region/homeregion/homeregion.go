// Package homeregion keeps changes of tenants and deployments in the home region.
package homeregion

import (
	"fmt"
	"net/http"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/problem"
)

// Follows reports whether a region copies its tenants and deployments from another.
func Follows(r config.Region) bool { return r.Home != "" && r.Home != r.Name }

// Refuse returns the error for a change that is sent to a follower, or nil if the region may make it.
func Refuse(r config.Region) *problem.Problem {
	if !Follows(r) {
		return nil
	}
	var url string
	for _, peer := range r.Peers {
		if peer.Name == r.Home {
			url = peer.URL
		}
	}
	return &problem.Problem{Status: http.StatusConflict, Code: "not-home-region",
		Detail: fmt.Sprintf("region %s only follows; send this to the home region %s, whose HTTP listener is at %s", r.Name, r.Home, url)}
}
