# Prometheus alerting rules. CocacheDown and CocacheFleetMissing expect the scrape job to be named cocache.
# Rules that compare or add up instances treat each job as one fleet. If one Prometheus scrapes
# several regions or environments, give each its own job, named cocache-NAME.
groups:
  - name: cocache
    rules:
      - alert: CocacheDown
        expr: up{job=~"cocache(-.+)?"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: Check that the process is running and that the scrape token has the observe scope.

      # A target that service discovery drops has no up series.
      - alert: CocacheFleetMissing
        expr: |
          (group by (job) (last_over_time(up{job=~"cocache(-.+)?"}[1d])) unless on (job) up)
            or on () absent(up{job=~"cocache(-.+)?"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Prometheus finds no instance of {{ or $labels.job "cocache" }}'
          description: This fires for a day after a job has lost its last target, and for as long as no job has any. Check that the instances exist, and that the scrape job selects them. If you removed or renamed the job, silence this alert for a day.

      - alert: CocacheNotReady
        expr: cocache_ready == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: GET /readyz on the instance reports the cause.

      - alert: CocacheRedisUnavailable
        expr: cocache_redis_up == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot use Redis"
          description: Cache misses go straight to the origin and writes fail. GET /readyz reports the cause.

      - alert: CocacheRedisSlow
        expr: |
          histogram_quantile(0.5, sum by (job, instance, le) (rate(cocache_redis_script_duration_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A round trip from {{ $labels.instance }} to Redis takes {{ $value | humanizeDuration }}"
          description: Writes, and reads that memory does not answer, wait that long. Check the network to Redis, its load and its SLOWLOG.

      # Every instance reports the same Redis. One that evicts is always nearly full, and has the next rule.
      - alert: CocacheRedisAlmostFull
        expr: |
          max by (job) (cocache_redis_memory_used_bytes / (cocache_redis_memory_max_bytes > 0)) > 0.9
            unless max by (job) (increase(cocache_redis_evicted_keys_total[1h])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Redis uses {{ $value | humanizePercentage }} of its maxmemory"
          description: &largest-tenants >-
            Raise maxmemory, or lower TTLs and storage quotas. cocache-run status ranks all tenants by stored bytes.
            {{- range $i, $tenant := printf `topk(3, sum by (tenant) (label_replace(max by (cocache_namespace)
            (cocache_storage_bytes{job="%s", cocache_namespace=~".+/.+"}), "tenant", "$1", "cocache_namespace", "(.+)/.+")))`
            $labels.job | query }}{{ if $i }},{{ else }} The largest in the metrics:{{ end }}
            {{ $tenant.Labels.tenant }} {{ $tenant.Value | humanize1024 }}B{{ end }}

      # Such evictions keep Redis below the mark of CocacheRedisAlmostFull.
      - alert: CocacheRedisTooSmall
        expr: sum by (job) (increase(cocache_maxmemory_evicted_bytes_total[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: "Caches have evicted {{ $value | humanize1024 }}B in an hour, because Redis has neared its maxmemory"
          description: *largest-tenants

      - alert: CocacheRedisEvicting
        expr: max by (job) (rate(cocache_redis_evicted_keys_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Redis is full, and evicts {{ $value | humanize }} keys per second"
          description: *largest-tenants

      # Some evictions are normal.
      - alert: CocacheMemoryEvicting
        expr: |
          sum by (job, instance) (rate(cocache_l2_evictions_total[5m])) / sum by (job, instance) (rate(cocache_reads_total[5m])) > 0.5
            and on (job, instance) cocache_l2_budget_used_bytes / cocache_l2_budget_bytes > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The memory tier of {{ $labels.instance }} is too small for the values in use"
          description: Its memory budget is used up, and it evicts an entry for every second read. More reads go to Redis. Give the instance more memory, or raise limits.max-local-bytes.

      - alert: CocacheDiskFailing
        expr: cocache_disk_failing == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write large responses to its disk"
          description: Each request for a new one goes to the origin. cocache-run status reports the cause. Free some space, or set disk.dir to a writable folder.

      # A refused fill is normal: an invalidation has overtaken the load.
      - alert: CocacheReadsDegraded
        expr: sum by (job, instance) (rate(cocache_degraded_reads_total{reason!="fill-refused"}[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Reads on {{ $labels.instance }} keep bypassing Redis"
          description: More reads reach the origin. The reason label of cocache_degraded_reads_total names the cause.

      - alert: CocacheSubscriptionDown
        expr: cocache_subscription_up == 0 and cocache_redis_up == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not receiving invalidations"
          description: Check the Redis user's channel permissions and any proxy in front of Redis.

      - alert: CocacheInvalidationsPending
        expr: cocache_invalidations_pending > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot deliver invalidations for {{ $labels.cocache_namespace }}"
          description: Other instances may serve old values. Fix Redis. A restart or a crash keeps the queue if deploy.dir persists.

      # An instance cannot be scraped after it has lost its queue in a crash or a shutdown.
      - alert: CocacheInvalidationsDropped
        expr: |
          increase(cocache_invalidations_dropped_total[10m]) > 0
            or (last_over_time(cocache_invalidations_pending[10m]) > 0 unless cocache_invalidations_pending)
            or max_over_time((
              last_over_time(cocache_invalidations_pending[10m] offset 10s) > 0
                and on (job, instance)
              process_start_time_seconds != last_over_time(process_start_time_seconds[10m] offset 10s)
            )[10m:10s])
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} may have lost invalidations for {{ $labels.cocache_namespace }}"
          description: >-
            Other instances may serve old values. This also fires for 10 minutes if the instance had pending invalidations at its last scrape,
            and then disappeared or restarted. It may have delivered or saved them since, and a queue that formed after that scrape goes unnoticed.
            Unless the log shows a shutdown without "invalidations dropped" and the instance has kept its directory, run cocache-run invalidate-all on the namespace once Redis is available.

      # Reads that have reached their namespace. The second condition finds the namespaces that are summed as _other.
      - alert: CocacheReadsFailing
        expr: |
          sum by (job, cocache_namespace) (rate(cocache_reads_total{outcome="error"}[5m]))
            / sum by (job, cocache_namespace) (rate(cocache_reads_total[5m])) > 0.05
            or max by (job, cocache_namespace) (
              cocache_failed_reads_ratio unless on (job, instance, cocache_namespace) cocache_reads_total
            ) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of reads fail in {{ $labels.cocache_namespace }}"
          description: Over 5% of the reads that reach the namespace fail. CocacheClientsGetErrors also covers the requests that are refused earlier. For a namespace in _other, that has held in each of five minutes on some instance. The admin page shows the namespace's last error, and its loader's log.

      # Every error that a tenant's clients get, on any listener. The tenant is empty for the configuration's own.
      - alert: CocacheClientsGetErrors
        expr: max by (job, cocache_tenant, code) (cocache_client_errors_ratio) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests of {{ or $labels.cocache_tenant "the configuration" }} get {{ $labels.code }}'
          description: On some instance, over 5% of a tenant's requests get one error code. That includes a revoked or expired token, and a namespace that cannot be opened. The command diagnose names the token, the limit or the instance.

      # A request that a limit refuses never becomes a read, so CocacheReadsFailing does not see it.
      - alert: CocacheRequestsRefused
        expr: |
          sum by (job, cocache_namespace) (rate(cocache_rate_limited_total[5m]) + rate(cocache_inflight_limited_total[5m]))
            > 0.05 * sum by (job, cocache_namespace) (rate(cocache_reads_total[5m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The limits of {{ $labels.cocache_namespace }} refuse {{ $value | humanize }} requests a second"
          description: They refuse more than one request for every 20 reads. Find the client, or raise rate-limit.per-second or limits.max-inflight-bytes. Each refusal names its limit.

      - alert: CocacheOriginRefusing
        # A proxy with many hits sends its origin little else than what it cannot cache, such as failed sign-ins.
        expr: |
          max by (job, cocache_namespace) (cocache_origin_refusals_ratio) > 0.5
            unless sum by (job, cocache_namespace) (rate(cocache_route_responses_total{class=~"2xx|3xx"}[5m]))
              > 0.9 * sum by (job, cocache_namespace) (rate(cocache_route_responses_total[5m]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "An origin of {{ $labels.cocache_namespace }} refuses {{ $value | humanizePercentage }} of its requests"
          description: Its credentials may have expired, or it limits their rate. The command diagnose names the origin and the status.

      - alert: CocacheLoaderFailing
        expr: |
          sum by (job, cocache_namespace) (rate(cocache_loads_total{outcome=~"error|limit|timeout|retry"}[5m]))
            / sum by (job, cocache_namespace) (rate(cocache_loads_total[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "More than 5% of loads fail in {{ $labels.cocache_namespace }}"
          description: Check the origin, and look for the loader's errors in the log.

      - alert: CocacheRouteFailing
        expr: |
          sum by (job, cocache_namespace) (rate(cocache_route_responses_total{class="5xx"}[5m]))
            / sum by (job, cocache_namespace) (rate(cocache_route_responses_total[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "More than 5% of the responses of {{ $labels.cocache_namespace }} have a 5xx status"
          description: The responses come from the origin or from cocache, and include requests that pass through without a load. Check the origin. The admin page shows the namespace's failures, and any limits that rejected requests.

      - alert: CocacheServingExpired
        expr: sum by (job, cocache_namespace) (rate(cocache_expired_reads_total{reason="stale-if-error"}[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cocache_namespace }} is serving expired values because its loads fail"
          description: Check the origin. Reads of these keys start to fail when stale-if-error runs out.

      - alert: CocacheLoadsRejected
        expr: sum by (job, cocache_namespace) (rate(cocache_loads_total{outcome="rejected"}[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cocache_namespace }} is rejecting loads because its loader is saturated"
          description: Check the latency of the origin, or raise loader.limits.max-instances and loads.max-concurrent.

      - alert: CocacheReloadFailed
        expr: cocache_config_last_reload_successful == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} rejected its new configuration"
          description: The previous configuration is still active. Run cocache-run reload --dry-run to see the errors.

      - alert: CocacheConfigurationsDiffer
        expr: count by (job) (count by (job, digest) (cocache_config_info)) > 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The instances run {{ $value }} different configurations"
          description: An instance that missed a reload accepts tokens that you have removed. cocache-run status marks the instances that differ.

      - alert: CocacheTenantsOutdated
        expr: cocache_tenant_sync_age_seconds > 5
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has not read the tenants' changes for {{ $value | humanizeDuration }}"
          description: The instance may accept a revoked token. Check its connection to Redis, and its log.

      - alert: CocacheTenantsUnreadable
        expr: cocache_tenant_records_unreadable > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} ignores the records of {{ $value }} tenants"
          description: Check that all instances have the same deploy.key and the same release.

      - alert: CocacheDeploymentBehind
        expr: cocache_deployments_behind > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not run the live version of {{ $value }} namespaces"
          description: The admin page names the namespaces, and shows each instance's error.

      # _other is a sum of namespaces, so its share says nothing about any of them.
      - alert: CocacheQuotaAlmostFull
        expr: max by (job, cocache_namespace) (cocache_storage_bytes{cocache_namespace!="_other"} / cocache_storage_max_bytes) > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cocache_namespace }} uses {{ $value | humanizePercentage }} of its storage quota"
          description: A store is about to refuse writes. A cache stays that full only with what it cannot evict, such as tombstones. Raise storage.max-bytes, or delete keys. This rule covers only namespaces that have their own series.

      - alert: CocacheQuotaFull
        expr: sum by (job, cocache_namespace) (rate(cocache_storage_refused_total[5m])) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The storage quota of {{ $labels.cocache_namespace }} refuses new data"
          description: A store is full, or a cache cannot evict enough and sends more reads to its origin. Raise storage.max-bytes, or delete keys.

      - alert: CocacheReplicationDown
        expr: cocache_replication_up == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reports that changes in database {{ $labels.database }} may not invalidate the cache"
          description: GET /readyz?verbose reports the cause, and cocache-run validate prints the SQL that fixes the database's setup.

      - alert: CocacheReplicationLagging
        expr: max by (job, database) (cocache_replication_lag_seconds) > 30
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Invalidations from database {{ $labels.database }} are {{ $value | humanizeDuration }} behind"
          description: Cached rows can be this stale, and PostgreSQL retains WAL. Check Redis, large transactions and the synchronous standbys.

      - alert: CocacheRegionDown
        expr: cocache_region_up == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reports that writes in region {{ $labels.peer }} do not invalidate the cache"
          description: cocache-run status reports the cause, and cocache-run validate checks the peer's URL, token and name.

      - alert: CocacheRegionLagging
        expr: max by (job, peer) (cocache_region_lag_seconds) > 30
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Invalidations from region {{ $labels.peer }} are {{ $value | humanizeDuration }} behind"
          description: Cached values can be this stale. Check the network between the regions, and the Redis of both.

      - alert: CocacheFollowerBehind
        expr: max by (job, follower) (cocache_follower_lag_seconds) > 30
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Region {{ $labels.follower }} does not copy the tenants of the home region"
          description: Revoked tokens and deleted tenants can still work there. cocache-run status reports the cause.

      - alert: CocacheFollowerDiffers
        expr: max by (job, follower, kind) (cocache_follower_problems) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Region {{ $labels.follower }} differs from the home region ({{ $labels.kind }})"
          description: cocache-run status lists each plan, tenant or namespace, and what to do.

      - alert: CocacheRegionSweeping
        expr: sum by (job, peer) (increase(cocache_region_sweeps_total[1h])) > 2
        labels: { severity: warning }
        annotations:
          summary: "Gaps in the log of region {{ $labels.peer }} keep emptying the cache"
          description: Raise region.log-length and region.log-max-bytes in that region, and check whether either Redis evicts keys or restarts.
