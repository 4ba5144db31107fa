package deploy

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/cocache/cocache/runtime/l1"
)

// Instance is what one instance reports about a namespace.
type Instance struct {
	ID      string    `json:"id"`
	Host    string    `json:"host"`
	Version uint64    `json:"version"` // 0 is the configured loader, or none
	SHA256  string    `json:"sha256,omitempty"`
	Current bool      `json:"current"`         // it runs the live version; set by the reader
	Error   string    `json:"error,omitempty"` // why it does not, or cannot follow the record
	Seen    time.Time `json:"seen"`
}

// reportScript replaces one instance's line, drops expired lines and returns all reports. A line is
// "v1 EXPIRY ID JSON", in a plain string because the documented ACL has no hash commands. The
// arguments are the ID, the TTL in milliseconds, and the JSON or "" to withdraw. An empty ID only reads.
var reportScript = l1.NewRecordScript("deploy-report", `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local lines, reports, last = {}, {}, now
local function add(expiry, id, report)
  lines[#lines + 1] = 'v1 ' .. expiry .. ' ' .. id .. ' ' .. report
  reports[#reports + 1] = report
  last = math.max(last, tonumber(expiry))
end
for expiry, id, report in string.gmatch(redis.call('GET', KEYS[1]) or '', 'v1 (%d+) (%w+) ([^\n]+)') do
  if tonumber(expiry) > now and id ~= ARGV[1] then add(expiry, id, report) end
end
if ARGV[1] == '' then return reports end
if ARGV[3] ~= '' then add(string.format('%.0f', now + ARGV[2]), ARGV[1], ARGV[3]) end
redis.call('SET', KEYS[1], table.concat(lines, '\n'), 'PX', string.format('%.0f', last - now + 1))
return {}`)

func (s store) reportsKey() string { return "!deploy-reports:" + s.namespace }

func (s store) report(ctx context.Context, i Instance, ttl time.Duration) error {
	report, err := json.Marshal(i)
	if err == nil {
		_, err = s.redis.Eval(ctx, reportScript, s.reportsKey(), i.ID, strconv.FormatInt(ttl.Milliseconds(), 10), string(report))
	}
	return err
}

func (s store) withdraw(ctx context.Context, id string) error {
	_, err := s.redis.Eval(ctx, reportScript, s.reportsKey(), id, "0", "")
	return err
}

// instances returns the unexpired reports, with own in place of this instance's stored one.
func (s store) instances(ctx context.Context, own Instance) ([]Instance, error) {
	reports, err := s.redis.Eval(ctx, reportScript, s.reportsKey(), "", "0", "")
	if err != nil {
		return nil, err
	}
	all := []Instance{own}
	for _, report := range reports {
		var i Instance
		if json.Unmarshal([]byte(report), &i) == nil && i.ID != own.ID {
			all = append(all, i)
		}
	}
	slices.SortFunc(all, func(a, b Instance) int { return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.ID, b.ID)) })
	return all, nil
}
