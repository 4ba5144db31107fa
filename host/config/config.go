// Package config reads a configuration file: strict YAML in, plain structs
// with every default filled in out.
//
// It owns the names of the fields, their kinds and defaults, and the relations
// between them. It finds every fault at once and says where each stands; what
// it returns is complete and sound, with the loaders' files read and their
// checksums compared. A field it does not know is a fault: one that is
// accepted and does nothing would be a lie. It opens no listener, speaks to no
// Redis and compiles no loader.
//
// The packages below this one parse documents and fields, and have plans, routes and tokens. This folder may
// import host/auth, and the folders before that in docs/internals/architecture.md.
package config

import (
	"context"
	"net/netip"
	"os"
	"time"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/plan"
	"github.com/cocache/cocache/host/config/routes"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/sqlloader"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// Error holds every Fault of a file.
type (
	Error = document.Error
	Fault = document.Fault
)

// Config is a sound configuration.
type Config struct {
	Listen     Listen
	Redis      Redis
	Auth       Auth
	Limits     Limits
	Shutdown   Shutdown
	Readiness  Readiness
	Metrics    Metrics
	Deploy     Deploy
	Disk       Disk
	Tenants    plan.Settings
	Region     Region
	Watch      bool          // read the files again when they change
	Databases  []Database    // by name
	Routes     []routes.Spec // of the proxy listener, in the order of the file
	Namespaces []Namespace   // by name; at least one
	// Files are all that it was made of, as absolute paths: those that were read, and the
	// folders in which include looks for more. Standard input is not among them.
	Files []string
	// Warnings are what is allowed and better done otherwise.
	Warnings []Fault

	written *document.Node // by the files, with what namespaces take from defaults
	digest  string
}

// Listen says where the service takes requests: at least by HTTP, RESP or routes. One without
// an address is not there.
type Listen struct {
	HTTP, RESP, Admin Listener
	Proxy             ProxyListener
	TenantAPI         bool // the HTTP listener also serves the admin API, to tenants' own tokens
}

// Listener is one address.
type Listener struct {
	Address        string      // host:port or unix:/path
	Mode           os.FileMode // of the socket's file; 0: as the process makes files
	Hosts          []string    // names that may stand in Host on a loopback address, beside localhost
	TLS            ListenerTLS
	H2C            bool // HTTP/2 without TLS, besides HTTP/1.1
	MaxConnections int  // 0: any number
}

// ListenerTLS names files, as absolute paths, that are read again when they change.
type ListenerTLS struct {
	CertFile, KeyFile string // empty: no TLS
	ClientCAFile      string // clients must show a certificate of these authorities
}

// Auth says who may ask. Without a token everybody may do everything, which Anonymous
// allows beyond this machine.
type Auth struct {
	Tokens    []auth.Token    // by name
	OIDC      []auth.Provider // by name
	Anonymous bool
}

// Metrics bounds their number.
type Metrics struct {
	MaxNamespaces int // with series of their own: the busiest; the others share one name
}

// Mode is how the nodes of Redis stand together.
type Mode string

const (
	Auto       Mode = "auto" // standalone or cluster, as the node says
	Standalone Mode = "standalone"
	Sentinel   Mode = "sentinel" // as sentinels say, whose the addresses are
	Cluster    Mode = "cluster"
	Embedded   Mode = "embedded" // in this process, gone with it
)

// Redis says where L1 is.
type Redis struct {
	Mode             Mode
	Addresses        []string // host:port; none when embedded
	DB               int
	Username         string
	Password         string
	Sentinels        Sentinels
	TLS              TLS
	KeyPrefix        string
	CommandTimeout   time.Duration
	Heartbeat        time.Duration // between two signs of life on the invalidation channel
	Broadcast        Broadcast
	EmbeddedMaxBytes int64 // 0: DefaultEmbeddedMaxBytes
	EvictionPolicy   Eviction
	AfterFailover    string // see l1.Options

	parsed []l1.URL     // the items of Addresses, with the settings of their URLs
	source *redisSource // nil: Refresh has nothing to read
}

// Broadcast is how instances are told of changes.
type Broadcast string

const (
	PubSub  Broadcast = "pubsub"  // every server passes on every message
	Sharded Broadcast = "sharded" // each of a cluster's only its own
)

// Eviction is what to do when a server may evict the only copy of some data.
type Eviction string

const (
	Refuse Eviction = "refuse" // to serve the namespace
	Warn   Eviction = "warn"
)

// EvictionOverride is the setting that lets Redis evict the only copy of data.
const EvictionOverride = "redis.eviction-policy: warn"

// IsImplicitlyEmbedded reports whether the embedded store is used only because there is no redis section.
func (c *Config) IsImplicitlyEmbedded() bool {
	return c.written != nil && c.written.Get("redis") == nil
}

// Embedded is true when the process brings its own Redis.
func (r Redis) Embedded() bool { return r.Mode == Embedded }

// Sentinels are asked for the master.
type Sentinels struct {
	Master             string // by which name they know the servers; empty in other modes
	Username, Password string // theirs
}

// TLS of the connection to Redis, and to its sentinels.
type TLS struct {
	Enabled           bool
	CAFile            string // as written; empty for the system's authorities
	CertFile, KeyFile string // as written; empty: no client certificate
	CA, Cert, Key     []byte // their contents, PEM; read when enabled
	ServerName        string
}

// Limits bound what requests may carry.
type Limits struct {
	policy.Limits
	MaxInflightBytes int64 // of all to a namespace that are under way
	MaxLoaderMemory  int64 // of all JS workers and Wasm instances; 0: a third of the available memory
	MaxLocalBytes    int64 // of all namespaces' L2; 0: a share of the available memory
	MaxBufferBytes   int64 // of the responses that the proxy holds; 0: a sixteenth of the available memory

	MaxScansPerMinute int // of each tenant, across all instances
}

// Shutdown is how the process ends.
type Shutdown struct {
	Delay   time.Duration // not ready, and still serving
	Timeout time.Duration // for requests under way
}

// Readiness says when the process asks for traffic.
type Readiness struct{ RequireRedis bool }

// Namespace is one set of keys with its policy and source.
type Namespace struct {
	Name         string
	Policy       policy.Policy // of a join: its codec and limits, nothing else
	CacheControl string        // of answers 200 and 304
	RateLimit    RateLimit
	Storage      Storage
	Tenant       string // empty: the namespace is a tenant of its own; see TenantName
	CPU          CPU
	RedisCompat  bool               // allows listing, FLUSHDB and MULTI
	Loader       *Loader            // nil: the source is outside, or there is none
	Join         *Join              // nil unless it is one
	InvalidateOn []InvalidationRule // nil without rules
	LagLimits    LagLimits

	crossRegion string // empty for the default; see Shared
}

// RateLimit bounds the keys that clients ask this process for; a zero one does not.
type RateLimit struct{ PerSecond, Burst int }

// Type is the namespace's type in the word of the file.
func (ns Namespace) Type() string {
	if ns.Join != nil {
		return typeJoin
	}
	return string(ns.Policy.Type)
}

// Code is what runs for the namespace: its loader, or the script of a join; nil for
// neither.
func (ns Namespace) Code() *Loader {
	if ns.Join != nil {
		return ns.Join.Script
	}
	return ns.Loader
}

// Join is a view: a value of one namespace, with the one that it names in another.
// Both are JSON, and neither is a join.
type Join struct {
	Left, Right string // namespaces of this configuration
	// Pointer is where the left value holds the key of the right one (RFC 6901);
	// empty for all of it.
	Pointer string
	// Script makes that key instead; nil for the pointer. It runs as a loader of
	// engine JS that may reach nothing.
	Script *Loader
}

// Engine is what runs a loader.
type Engine string

const (
	Wasm    Engine = "wasm"
	JS      Engine = "js"
	Process Engine = "process"
	SQL     Engine = "sql"
	HTTP    Engine = "http"
)

// Loader is a namespace's source.
type Loader struct {
	Engine Engine
	File   string // resolved, and absolute for a process; empty for an inline script
	// Name stands for the source in messages: the file as written, or a word
	// for an inline script.
	Name   string
	Source []byte // nil for a process, whose file is run and not read
	// SHA256 is Source's, or the one that a process's file must have: 64 hex
	// digits, or empty when any will do.
	SHA256    string
	ABI       string // wasm: auto, cocache or extism
	Entry     string // wasm: what an Extism plug-in loads a key with
	Isolation string // wasm: pooled, reset or fresh; js: process, shared or trusted
	State     string // js: pooled, or empty for fresh state
	MaxFuel   int64  // wasm: of one call; 0: time alone bounds it
	Args      []string
	AutoMTLS  bool // process: the connection to it is encrypted

	SQL *sqlloader.Spec // nil for other engines

	Settings        map[string]string
	Secrets         map[string]Secret
	AllowHTTP       []string // origins: scheme://host[:port]
	Origin          string   // one of them, for a fetch handler's requests to its own host; may be empty
	AllowNetworks   []netip.Prefix
	AllowNamespaces []string // others of this configuration
	AllowDatabases  []string
	Databases       []Database          // those that AllowDatabases names
	FetchTLS        capability.FetchTLS // with absolute paths
	FetchProxy      capability.FetchProxy
	Limits          LoaderLimits

	// WithheldSecrets exist, but are not among Secrets, because the loader cannot use them as they are.
	// MissingSecrets are named in a tenant's definition, but not stored.
	WithheldSecrets, MissingSecrets []string

	HTTP *HTTPLoader // nil unless Engine is HTTP
	// routes lead to the namespace of an http loader. They are nil unless one has rules for keys or entries.
	routes []routes.Spec
	// RouteHost is the first host that a route to a script names, or "". A fetch handler sees it when a key is read.
	RouteHost string
	// KeysArePaths reports that a script has routes, and that the keys of all of them are paths.
	KeysArePaths bool
	// OriginGranted lets the origin of an http loader have a private address without AllowNetworks.
	// It is set for the operator's files only.
	OriginGranted bool
	// RequiresJWT is set if the tenant's plan has code-from: jwt.
	RequiresJWT bool
	// DatabaseConnections and OriginConnections are the limits of the tenant's plan, which all of the
	// tenant's loaders share. They are 0 without a plan.
	DatabaseConnections, OriginConnections int

	// Deployable lets tenants replace the code. Engine is empty while there is none.
	Deployable bool
	Uploaded   bool // Source came from a tenant; see WithCode
	Lines      bool // a module's traps name source lines, for its author; Load does not set it
	// Version is the deployment that the code comes from, or 0 for the configured code.
	// Values that were loaded under a lower Generation are invalid. Load sets neither.
	Version, Generation uint64
	// ReadSource takes the place of Source if it is set; see WithStoredCode.
	ReadSource func(context.Context) ([]byte, error) `json:"-"`

	// At is where the file names the loader, without a message: a fault that
	// only its engine can find belongs there.
	At Fault

	source *engineSource // what the file says of the code
}

// Secret is a text for a loader's requests, or for the loader itself.
type Secret struct {
	Value   string
	Expose  bool     // to the loader itself
	Origins []string // that may be sent it; empty: all that the loader may reach
	Params  []string // see capability.FetchSecret
	// OAuth is set for an access token, which has no Value. The tag keeps the digests of definitions on disk valid.
	OAuth *capability.OAuth `json:",omitempty"`
	Mask  string            `json:",omitempty"` // see capability.FetchSecret
}

// LoaderLimits bound one call of a loader; 0 where its engine has no such limit.
type LoaderLimits struct {
	Timeout         time.Duration
	MaxMemory       int64 // bytes of one instance
	MaxInstances    int   // 0: not set
	MaxOutputBytes  int64
	MaxHTTPRequests int // or capability.NoRequests
	MaxHTTPBytes    int64
}
