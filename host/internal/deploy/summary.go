package deploy

// Live returns a namespace's live deployment as this instance knows it, and the reason if the instance
// cannot run it. It sends no command. Both are empty for a namespace that is not deployable.
func (m *Manager) Live(namespace string) (_ Deployment, problem string) {
	f, err := m.follower(namespace)
	if err != nil {
		return Deployment{}, ""
	}
	return f.known().live(), f.instance().Error
}
