package applications_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// startS3 serves one bucket. Its objects are old, so Last-Modified alone gives them a lifetime.
func startS3(s *site, flags ...string) {
	for _, name := range []string{"head", "range", "download", "condition", "presigned", "presigned-head", "a b+ü/c", "old"} {
		path := servicetest.WriteFile(s, s.dir, "s3/bucket/"+name, "the object "+name)
		s.check(os.Chtimes(path, time.Time{}, time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)))
	}
	s.env = append(s.env, "AWS_EC2_METADATA_DISABLED=true")
	s.start(installed(s, "bin/rclone"), append([]string{"serve", "s3", filepath.Join(s.dir, "s3"), "--addr", s.origin}, flags...)...)
}

// rclone completes the arguments of the client. A retry would hide a failure of the first request for a URL.
func rclone(s *site, args ...string) []string {
	return append(args, "--s3-provider=Rclone", "--s3-endpoint="+s.url, "--retries=1", "--low-level-retries=1")
}

func TestSignedS3(t *testing.T) {
	t.Parallel()
	python, program := installed(t, "bin/python"), installed(t, "bin/rclone")
	start := func(s *site, flags ...string) {
		startS3(s, "--auth-key", "test-id,test-secret")
		s.proxy(flags...)
		s.env = append(s.env, "RCLONE_S3_ACCESS_KEY_ID=test-id", "RCLONE_S3_SECRET_ACCESS_KEY=test-secret")
	}
	compare(t, func(s *site) {
		start(s, "--pass-host")
		results := servicetest.Decode[map[string]string](s, s.run(python, testdata(s, "s3_client.py"), s.url))
		for step, want := range map[string]string{
			"head": "15 bytes", "range": "bytes 4-9/16 object", "download": "the object download", "condition": "304", "missing": "404",
			"overwrite": "first second", "multipart": "intact", "delete": "404", "list": "a b+ü/c", "unsigned": "Error",
			"presigned": "200 the object presigned", "expired": "400", "presigned head": "200", "presigned put": "200 uploaded",
		} {
			s.expect(step, results[step], want)
		}

		for _, content := range []string{noise(1 << 20), noise(1000)} {
			s.run(program, rclone(s, "copyto", servicetest.WriteFile(s, s.dir, "upload", content), ":s3:bucket/a b+ü/copy")...)
			s.expect("rclone "+digest(content), s.run(program, rclone(s, "cat", ":s3:bucket/a b+ü/copy")...), content)
		}
		s.expectNoHits("/bucket/*")
	})
	withoutPassHost(t, func(s *site) {
		start(s)
		output, _ := s.command(program, rclone(s, "lsf", ":s3:bucket")...).CombinedOutput() // the output tells of the failure
		s.expect("list", string(output), "SignatureDoesNotMatch")
	})
}

func TestPublicS3(t *testing.T) {
	t.Parallel()
	program := installed(t, "bin/rclone")
	compare(t, func(s *site) {
		startS3(s)
		s.proxy("--pass-host")
		request := func(request string, headers ...string) func() string {
			return func() string {
				r := servicetest.Do(s, s.address, request, "", headers...)
				return strings.Join([]string{fmt.Sprint(r.Status), r.Header.Get("Content-Length"), r.Header.Get("Content-Range"), r.Body, r.Header.Get("ETag")}, "|")
			}
		}
		s.expectCached("head", "/bucket/head", request("HEAD /bucket/head"), "200|15|")
		// rclone sends a range with the status 200, which must not pass for the whole object. A hit has 206.
		s.expectCached("range", "/bucket/range", func() string {
			return s.find(`^20[06](.*)`, request("GET /bucket/range", "Range: bytes=4-9")())
		}, "|6|bytes 4-9/16|object|")
		s.expect("whole object after a range", request("GET /bucket/range")(), "200|16||the object range|")
		s.expectCached("get", "/bucket/old", request("GET /bucket/old"), "the object old")
		s.expect("overwrite", s.browser().send(http.MethodPut, "/bucket/old", "", "new content"), "200")
		s.expect("get after it", request("GET /bucket/old")(), "new content")

		// The AWS SDK adds a query to the URL of an upload. rclone then checks the object with HEAD, and deletes it if it differs.
		for _, object := range []string{"download", "new"} {
			request("GET /bucket/" + object)()
			s.run(program, rclone(s, "copyto", servicetest.WriteFile(s, s.dir, "upload", "uploaded"), ":s3:bucket/"+object)...)
			s.expect("get after rclone's upload of "+object, request("GET /bucket/"+object)(), "|uploaded|")
		}
	})
}
