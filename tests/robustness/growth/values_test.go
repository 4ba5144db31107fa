//go:build linux

package growth_test

import "testing"

func TestValues(t *testing.T) {
	var inputs []input
	for _, g := range jsonGrowths(`{"a": [1]}`) {
		inputs = append(inputs, input{"json" + g.name, 8 * mib, func(_ *testing.T, s *service, size int) (int, error) {
			if err := s.define(`namespaces: { values: {} }`); err != nil {
				return 0, err
			}
			value := g.text(size)
			_, err := s.do("PUT values/keys/a", value)
			return len(value), err
		}})
	}
	family{inputs: inputs, sample: 3}.run(t, newService(t, "", ""))
}
