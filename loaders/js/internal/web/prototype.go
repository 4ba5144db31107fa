package web

import (
	"reflect"

	"github.com/dop251/goja"
)

// lazyPrototype returns an empty object that installs a part when a property
// lookup reaches it. The part's script then gives the object a prototype, where
// the lookup continues.
func (r *Realm) lazyPrototype(part string) *goja.Object {
	if r.prototypes == nil {
		r.prototypes = map[string]*goja.Object{}
	}
	if r.prototypes[part] == nil {
		r.prototypes[part] = r.rt.NewDynamicObject(&installer{r, part})
	}
	return r.prototypes[part]
}

type installer struct {
	realm *Realm
	part  string
}

func (i *installer) Get(name string) goja.Value {
	if name != "then" { // resolving a promise with an object always looks for it
		i.realm.require(i.part)
	}
	return nil
}

func (i *installer) Has(name string) bool      { return i.Get(name) != nil }
func (*installer) Set(string, goja.Value) bool { return false }
func (*installer) Delete(string) bool          { return true }
func (*installer) Keys() []string              { return nil }

// proxyHandler hears of each operation on a proxy before it happens.
type proxyHandler interface {
	// trap returns the trap of that name, or nil to let the operation reach the proxy's target.
	trap(name string) goja.Value
}

// trapFinder is the handler object of a proxyHandler. Scripts never get it.
type trapFinder struct {
	opaque
	proxyHandler
}

func (f *trapFinder) Get(name string) goja.Value { return f.trap(name) }

func (r *Realm) newProxy(target *goja.Object, handler proxyHandler) *goja.Object {
	return r.construct(r.builtin.Get("Proxy"), target, r.rt.NewDynamicObject(&trapFinder{proxyHandler: handler}))
}

// scriptProxyOf is not ok for the proxies of newProxy, which pass for ordinary objects.
func scriptProxyOf(v goja.Value) (proxy goja.Proxy, ok bool) {
	if proxy, ok = exported[goja.Proxy](v); !ok {
		return proxy, false
	}
	return proxy, proxy.Handler() == nil || proxy.Handler().ExportType() != reflect.TypeFor[*trapFinder]()
}
