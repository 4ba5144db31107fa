package capability

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	defaultMaxRequests = 64
	defaultMaxBytes    = 8 << 20
	maxRedirects       = 20 // as in the Fetch Standard
	maxHeaderBytes     = 256 << 10
)

// ErrBadRequest: the guest asked for something that is no HTTP request, such
// as a relative URL or a header that is the host's to set.
var ErrBadRequest = errors.New("bad request")

// FetchConfig is what a namespace's loader may fetch. Its zero value allows
// nothing.
type FetchConfig struct {
	// Origins are scheme://host[:port]; the whole first label of a host may be
	// `*`, which stands for exactly one label.
	Origins []string
	// HandlerOrigin gets a fetch handler's requests for its own host, if Origins has it too. It may be empty.
	HandlerOrigin string
	// Networks are the addresses that may be dialled although they are not
	// public. Link-local and metadata addresses stay refused.
	Networks []netip.Prefix
	// MaxRequests bounds the requests of one load, each redirect that is
	// followed being one; 0 is 16, NoRequests none.
	MaxRequests int
	// MaxBytes bounds the bodies of one load's responses together, after
	// decompression; 0 is 8MiB.
	MaxBytes int64
	// Secrets may be named as {{secret:name}} in header values, Basic credentials,
	// query values and the values of a form body.
	Secrets map[string]FetchSecret
	// OtherSecrets names the secrets that are configured but cannot be sent. It may repeat those of Secrets.
	OtherSecrets []string
	// SharesState says that one call of the loader can keep a response for the next. See CheckResult.
	SharesState bool
	// TokenOrigins are allowed in addition to Origins, but only for the token URLs of OAuth secrets.
	TokenOrigins []string
	// ForwardHeaders replace those of a request to Forward. Their secrets are masked in its response.
	ForwardHeaders map[string]string
	// Redirects are those that Forward follows.
	Redirects Redirects
	// TLS adds a private certificate authority or a client certificate.
	TLS FetchTLS
	// Proxy is the egress proxy. Proxy environment variables are ignored.
	Proxy FetchProxy
	// H2C makes requests use HTTP/2 without TLS. All Origins must then have the scheme http.
	H2C bool
	// Log receives warnings. Nil discards them.
	Log *slog.Logger
	// GuestLog receives the warnings that the loader's author can act on. Nil means Log.
	GuestLog *slog.Logger
	// UnderPlan makes errors name the remedies of a tenant that is managed through the admin API.
	// They then have no IP addresses, which only Log gets.
	UnderPlan bool
	// Stub, if set, answers every request in place of the network, whatever its origin.
	Stub http.RoundTripper
	// Namespace, if set, lets the Fetcher share OAuth tokens with others that have the same Namespace and Tenant.
	Namespace string
	// Tenant limits the connections of several Fetchers together.
	Tenant Tenant
	// Reloads, if set, counts the service's reloads. After each, an OAuth token is renewed at its next use.
	Reloads *atomic.Uint64
}

// NoRequests is a MaxRequests of nothing.
const NoRequests = -1

// FetchSecret is a text that the host puts into a guest's request, so that
// the guest need not know it.
type FetchSecret struct {
	Value string
	// Origins are those that may get it, of the form of FetchConfig.Origins;
	// empty stands for every origin that may be fetched.
	Origins []string
	// Params names the query and form parameters in which the secret is
	// substituted. Nil or "*" means all; an empty list restricts it to headers.
	Params []string
	// Exposed reports that the guest can read the secret, which is then not masked in the bodies of responses.
	Exposed bool
	// OAuth, if set, gives the secret its value. Such a secret can be sent only in headers.
	OAuth *OAuth
	// Mask is MaskAuto, MaskEverywhere or MaskOff. Empty means MaskAuto.
	Mask string
}

// The values of FetchSecret.Mask say where responses are masked.
const (
	// MaskAuto masks the echoes of a request, and every occurrence of what it has sent as a credential.
	MaskAuto = "auto"
	// MaskEverywhere masks every occurrence in every response, even if the secret is exposed or was not sent.
	MaskEverywhere = "everywhere"
	// MaskOff leaves responses unchanged, and lets values have the secret.
	MaskOff = "off"
)

// Fetcher performs the HTTP requests of one namespace's loader. It keeps
// connections of its own, uses no cookies, and judges each origin,
// also those it is redirected to, and each address that it dials. The zero
// value and nil deny everything.
type Fetcher struct {
	origins     origins
	listed      map[string]origin // those without a wildcard, by their normal form
	networks    []netip.Prefix
	maxRequests int
	maxBytes    int64
	secrets     map[string]secret
	tokenClient *Fetcher // nil without OAuth secrets
	underPlan   bool
	namesHosts  bool // the operator has written each host that may be fetched
	pool        *pool
	warnings    warnings
	counts      fetchCounts
	decoders    decoderTurns

	secretNames     []string  // also of the secrets that cannot be sent
	sharedSentNames *sync.Map // what any call has sent; nil unless calls share state
	tokenOwner      tokenOwner
	known           atomic.Pointer[knownSecrets]

	tlsSecrets    []string // which are not among secrets
	isTokenClient bool

	forwardTemplates http.Header // see FetchConfig.ForwardHeaders
	forwarded        atomic.Pointer[forwardedHeaders]
	redirectClient   *Fetcher // nil without FetchConfig.Redirects

	handlerOrigin string
	lastOwn       atomic.Pointer[parsedOrigin] // see ownHostOf
}

// NewFetcher checks the configuration. Close the Fetcher to let go of its
// idle connections.
func NewFetcher(c FetchConfig) (*Fetcher, error) {
	if c.MaxRequests < NoRequests || c.MaxBytes < 0 {
		return nil, errors.New("create fetcher: MaxRequests and MaxBytes must not be negative")
	}
	allowed, err := parseOrigins(c.Origins)
	if err != nil {
		return nil, fmt.Errorf("read loader.allow.http: %w", err)
	}
	secrets, err := parseSecrets(c.Secrets)
	if err != nil {
		return nil, err
	}
	f := &Fetcher{origins: allowed, secrets: secrets, maxRequests: c.MaxRequests, maxBytes: c.MaxBytes, underPlan: c.UnderPlan}
	f.namesHosts = !c.UnderPlan && !slices.ContainsFunc(c.Origins, func(o string) bool { return strings.Contains(o, "*") })
	f.handlerOrigin = c.HandlerOrigin
	f.decoders = newDecoderTurns()
	f.tokenOwner = tokenOwner{c.Tenant.Name, cmp.Or(c.Namespace, rand.Text())}
	f.listed = allowed.byText()
	for _, p := range c.Networks {
		f.networks = append(f.networks, unmapPrefix(p))
	}
	if f.maxRequests == 0 {
		f.maxRequests = defaultMaxRequests
	}
	if f.maxBytes == 0 {
		f.maxBytes = defaultMaxBytes
	}
	f.forwardTemplates = http.Header{}
	for name, template := range c.ForwardHeaders {
		f.forwardTemplates.Set(name, template)
	}
	f.warnings.log = cmp.Or(c.GuestLog, c.Log)
	f.pool = &pool{dial: f.newDialer().DialContext, stub: c.Stub, h2c: c.H2C, tenant: c.Tenant}
	if f.pool.tls, err = openTLSFiles(c); err != nil {
		return nil, fmt.Errorf("read loader.fetch.tls: %w", err)
	}
	f.tlsSecrets = c.TLS.Secrets.Names()
	for _, name := range f.tlsSecrets {
		delete(f.secrets, name) // a placeholder must not send the private key
	}
	if f.pool.proxy, err = newProxy(c.Proxy, f.judge); err != nil {
		return nil, fmt.Errorf("read loader.fetch.proxy: %w", err)
	}
	if c.UnderPlan {
		f.pool.filter = &addressFilter{log: c.Log}
	}
	if f.pool.proxy != nil {
		f.pool.proxy.filter = f.pool.filter
	}
	if err := f.openTokenSources(c); err != nil {
		return nil, err
	}
	if err := f.openRedirectClient(c); err != nil {
		return nil, err
	}
	f.secretNames = slices.Compact(slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Keys(f.secrets)), f.tlsSecrets, c.OtherSecrets))))
	if c.SharesState {
		f.sharedSentNames = new(sync.Map)
	}
	if c.Tenant.OriginConnections > 0 {
		c.Tenant.updateAccount(func(a *originAccount) { a.pools[f.pool] = true })
	}
	return f, nil
}

// newDialer judges each address: Control runs after names were resolved and before
// the connection is made, so a name cannot change its address in between.
func (f *Fetcher) newDialer() *net.Dialer {
	return &net.Dialer{Timeout: dialTimeout, Control: func(_, address string, _ syscall.RawConn) error {
		ap, err := netip.ParseAddrPort(address)
		if err != nil {
			return fmt.Errorf("read address %s: %w", address, err)
		}
		return f.judge(ap.Addr())
	}}
}

// Close closes idle connections. Requests under way are not touched; their
// contexts end them.
func (f *Fetcher) Close() error {
	if f == nil || f.pool == nil {
		return nil
	}
	for _, s := range f.secrets {
		if s.tokens != nil {
			s.tokens.close()
		}
	}
	f.pool.close()
	return errors.Join(f.tokenClient.Close(), f.redirectClient.Close())
}

// Begin is the budget of one load.
func (f *Fetcher) Begin() *FetchBudget { return f.BeginReserving(nil) }

// MemoryReserver accounts for the memory that response bodies occupy.
type MemoryReserver interface {
	// Reserve may block until the bytes are available. An error fails the request.
	Reserve(ctx context.Context, bytes int64) error
}

// BeginReserving is like Begin, and also reserves response bodies from m as they
// are read and decoded, or all at once if they are large and of known size.
// The caller releases them when the load ends.
func (f *Fetcher) BeginReserving(m MemoryReserver) *FetchBudget {
	b := &FetchBudget{f: f, memory: m}
	if f != nil && len(f.secretNames) > 0 {
		b.echoes, b.inputs = &echoes{fetcher: f}, new(Inputs)
	}
	return b
}

// FetchBudget counts the requests of one load and the bytes that they bring. It
// may be used by several goroutines at once.
type FetchBudget struct {
	// Log, if set before the first use, gets the failures of Do, Read and Query.
	Log *Log

	f          *Fetcher
	memory     MemoryReserver // may be nil
	preparing  sync.Mutex     // see prepare
	decoding   sync.Mutex     // see decodeInTurns
	echoes     *echoes        // nil if the loader has no secrets
	inputs     *Inputs        // likewise
	restricted atomic.Bool    // see WasRestricted
	mu         sync.Mutex
	requests   int   // guarded by mu
	bytes      int64 // guarded by mu
	encoded    int64 // guarded by mu; bytes before decompression
	prepaid    int64 // guarded by mu; see mayPrepay
}

func (b *FetchBudget) takeRequest() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if most := max(b.f.maxRequests, 0); b.requests >= most {
		return loader.Limitf(loader.LimitHTTPRequests, strconv.Itoa(most), "too many HTTP requests in one call")
	}
	b.requests++
	return nil
}

// takeBytes admits n more bytes of bodies. Encoded bytes are counted separately,
// because they may decode to nothing, and with an allowance for framing.
func (b *FetchBudget) takeBytes(n int64, encoded bool) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	total, allowance := &b.bytes, int64(0)
	if encoded {
		total, allowance = &b.encoded, b.f.maxBytes/64+4<<10
	}
	if *total+n-allowance > b.f.maxBytes {
		return b.overBytes()
	}
	*total += n
	return nil
}

func (b *FetchBudget) overBytes() error {
	return loader.Limitf(loader.LimitHTTPBytes, units.SizeText(b.f.maxBytes), "the response bodies of one call are too large")
}
