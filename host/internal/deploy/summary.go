package deploy

import (
	"context"
	"slices"
	"strings"
)

// maxSurveyed limits the namespaces whose reports Reporters reads.
const maxSurveyed = 4

// Live returns a namespace's live deployment as this instance knows it, and the reason if the instance
// cannot run it. It sends no command. Both are empty for a namespace that is not deployable.
func (m *Manager) Live(namespace string) (_ Deployment, problem string) {
	f, err := m.follower(namespace)
	if err != nil {
		return Deployment{}, ""
	}
	return f.known().live(), f.instance().Error
}

// Reporters returns the instances that report on the first deployable namespaces of the configuration,
// with repetitions. Release 0.2.0 is not in the roster, so this is the only sign of its instances.
func (m *Manager) Reporters(ctx context.Context) (all []Instance) {
	followers := slices.DeleteFunc(m.allFollowers(), func(f *Follower) bool { return f.tenant != "" })
	slices.SortFunc(followers, func(a, b *Follower) int { return strings.Compare(a.name, b.name) })
	for _, f := range followers[:min(len(followers), maxSurveyed)] {
		reports, _ := f.store.reports().Read(ctx) // only a hint
		for _, r := range reports {
			all = append(all, r.Instance)
		}
	}
	return all
}
