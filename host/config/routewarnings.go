package config

// This file warns about the rules of routes that cannot have their effect.

import (
	"slices"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/internal/keytemplate"
	"github.com/cocache/cocache/runtime/policy"
)

func (r *reader) warnIneffectiveRules(item *document.Node, o *httploader.Options, ns Namespace) {
	if limit := ns.Policy.MaxTTL; limit > 0 && o.TTL.Override > limit {
		r.Warn(item.Get("ttl", "override"), "exceeds the max-ttl of namespace %s, so responses are cached for %s", ns.Name, policy.Text(limit))
	}
	for i, name := range o.Query.Ignore {
		if o.IsCredentialParameter(name) {
			r.Warn(item.Get("query", "ignore").Items[i], "never applies, because a query with this parameter has credentials, and is left as it is")
		}
	}
}

// warnUnmatchedRouteTags looks for misspelled tags in the namespaces whose routes have tags.
// n is the list of routes.
func (r *reader) warnUnmatchedRouteTags(n *document.Node, c *Config) {
	const message = "matches none of the tags of the routes to namespace %s, so it has an effect only if the origin sends such a tag"
	tags := map[string][]keytemplate.Template{}
	for _, ns := range c.Namespaces {
		if ns.Loader == nil {
			continue
		}
		tags[ns.Name] = routeTags(ns.Loader.routes)
		rules := r.namespaces.Get(ns.Name, "invalidate-on")
		if ns.InvalidateOn == nil || rules == nil || len(rules.Items) != len(ns.InvalidateOn.Rules) {
			continue
		}
		for i, rule := range ns.InvalidateOn.Rules {
			if unmatchedTag(tags[ns.Name], rule.Tag) {
				r.Warn(rules.Items[i].Get("tag"), message, ns.Name)
			}
		}
	}
	for i, route := range c.Routes {
		for j, tag := range route.HTTP.Invalidates {
			if unmatchedTag(tags[route.Namespace], tag) {
				r.Warn(n.Items[i].Get("invalidates").Items[j], message, route.Namespace)
			}
		}
	}
}

// routeTags returns the distinct tags of routes, or nil if there are too many to compare.
func routeTags(list []Route) (tags []keytemplate.Template) {
	var texts []string
	for _, route := range list {
		texts = append(texts, route.HTTP.Tags...)
	}
	slices.Sort(texts)
	for _, text := range slices.Compact(texts) {
		tag, err := keytemplate.Parse(text)
		if err != nil || len(tags) == maxComparedTags { // an invalid template has an error of its own
			return nil
		}
		tags = append(tags, tag)
	}
	return tags
}
