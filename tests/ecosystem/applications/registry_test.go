package applications_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const manifestType = "application/vnd.oci.image.manifest.v1+json"

// image has one large layer.
type image struct {
	manifest []byte
	blobs    map[string][]byte // by digest
}

func (s *site) newImage() image {
	digestOf := func(blob []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(blob)) }
	i := image{blobs: map[string][]byte{}}
	add := func(kind string, blob []byte) string {
		i.blobs[digestOf(blob)] = blob
		return fmt.Sprintf(`{"mediaType": "application/vnd.oci.image.%s", "digest": %q, "size": %d}`, kind, digestOf(blob), len(blob))
	}
	files := s.tarOf(map[string][]byte{"large.bin": s.largeBytes()})
	config := fmt.Appendf(nil, `{"architecture": "amd64", "os": "linux", "rootfs": {"type": "layers", "diff_ids": [%q]}}`, digestOf(files))
	i.manifest = fmt.Appendf(nil, `{"schemaVersion": 2, "mediaType": %q, "config": %s, "layers": [%s]}`,
		manifestType, add("config.v1+json", config), add("layer.v1.tar+gzip", s.gzipped(files)))
	return i
}

// pull returns a client that pulls the image library/large:1, and checks its blobs.
func (s *site) pull(i image) func() {
	crane := prereq.Program(s, "crane", "install crane (conda-forge: crane)")
	return func() {
		layout := s.TempDir()
		s.run(crane, "pull", "--format", "oci", s.address+"/library/large:1", layout)
		for name, blob := range i.blobs {
			if servicetest.ReadFile(s, filepath.Join(layout, "blobs", strings.Replace(name, ":", "/", 1))) != string(blob) {
				s.Fatalf("the blob %s has other bytes than the registry's", name)
			}
		}
	}
}

func TestOpenRegistryMirror(t *testing.T) {
	t.Parallel()
	s, registry := newMirror(t)
	i := s.newImage()
	registry.Handle("/v2/{$}", registry.file("application/json", []byte("{}")))
	registry.Handle("/v2/library/large/manifests/1", registry.file(manifestType, i.manifest))
	for name, blob := range i.blobs {
		registry.Handle("/v2/library/large/blobs/"+name, registry.file("application/octet-stream", blob))
	}
	s.proxy()
	registry.expectMirrored(t, s.pull(i))
}

// registryMirrorConfig also caches the challenge and the token, which a client needs before it asks for an image.
const registryMirrorConfig = `version: 1
listen: { proxy: { address: %q }, admin: { address: %q } }
redis: { mode: embedded, command-timeout: 20s }
routes:
  - { path: /v2/, namespace: registry, ttl: { status: { 401: 1h } } }
  - { path: /token, namespace: registry, ttl: { override: 4m } }
  - { path: "/v2/{owner}/{image}/manifests/{tag}", namespace: registry, credentials: share }
  - { path: "/v2/{owner}/{image}/blobs/{digest}", namespace: registry, credentials: share, implied-vary: false, ttl: { status: { 200: 720h } } }
namespaces:
  registry: { loader: { http: { origin: %q, follow-redirects: [%q] } } }
`

// The registry works as the public ones do. It gives anybody a token, and redirects each blob to a signed URL.
func TestMirrorOfARegistryWithTokensAndRedirects(t *testing.T) {
	t.Parallel()
	s, registry := newMirror(t)
	i, storage := s.newImage(), startUpstream(t)
	var issued atomic.Int64 // no two tokens or signatures are the same
	registry.HandleFunc("/token", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"token": "anonymous-%d", "expires_in": 300}`, issued.Add(1))
	})
	withToken := func(serve http.HandlerFunc) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if strings.HasPrefix(r.Header.Get("Authorization"), "Bearer anonymous-") {
				serve(w, r)
				return
			}
			w.Header().Set("Www-Authenticate", fmt.Sprintf(`Bearer realm="%s/token",service="registry"`, s.url))
			w.WriteHeader(http.StatusUnauthorized)
		}
	}
	registry.Handle("/v2/{$}", withToken(func(http.ResponseWriter, *http.Request) {}))
	registry.Handle("/v2/library/large/manifests/1", withToken(registry.file(manifestType, i.manifest)))
	registry.Handle("/v2/library/large/blobs/{digest}", withToken(func(w http.ResponseWriter, r *http.Request) {
		signed := fmt.Sprintf("%s/%s?X-Amz-Signature=%d", storage.server.URL, r.PathValue("digest"), issued.Add(1))
		http.Redirect(w, r, signed, http.StatusTemporaryRedirect)
	}))
	for name, blob := range i.blobs {
		serve := storage.file("application/octet-stream", blob)
		storage.HandleFunc("/"+name, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "" || !r.URL.Query().Has("X-Amz-Signature") {
				t.Errorf("the storage got %s with %v", r.URL, r.Header)
			}
			serve(w, r)
		})
	}
	s.startProxy(func(admin string) []string {
		config := fmt.Sprintf(registryMirrorConfig, s.address, admin, registry.server.URL, storage.server.URL)
		return []string{servicetest.WriteFile(s, s.dir, "config.yaml", config)}
	})
	pull := s.pull(i)
	storage.expectSecondRunFromCache(t, pull)
	storage.server.Close()
	registry.server.Close()
	pull()
}
