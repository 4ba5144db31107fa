rule_files: [../../../../examples/deploy/alerts.yaml]
tests:
  - name: every series is healthy for 20 minutes and unhealthy for the next 20
    interval: 1m
    input_series:
      - { series: 'up{job="cocache"}', values: 1x20 0x20 }
      - { series: 'cocache_ready', values: 1x20 0x20 }
      - { series: 'cocache_redis_up', values: 1x20 0x20 }
      - { series: 'cocache_subscription_up{instance="b"}', values: 1x20 0x20 }
      - { series: 'cocache_redis_up{instance="b"}', values: 1x41 }
      - { series: 'cocache_invalidations_pending', values: 0x20 3x20 }
      - { series: 'cocache_invalidations_dropped_total', values: 0x20 1+1x20 }
      - { series: 'cocache_loads_total{outcome="value"}', values: 0+100x41 }
      - { series: 'cocache_loads_total{outcome="error"}', values: 0+1x20 40+20x20 }
      - { series: 'cocache_loads_total{outcome="rejected"}', values: 0x20 1+1x20 }
      - { series: 'cocache_reads_total{outcome="value"}', values: 0+100x41 }
      - { series: 'cocache_rate_limited_total', values: 0+1x20 40+20x20 }
      - { series: 'cocache_inflight_limited_total', values: 0x41 }
      - { series: 'cocache_config_last_reload_successful', values: 1x20 0x20 }
      - { series: 'cocache_replication_up', values: 1x20 0x20 }
      - { series: 'cocache_replication_lag_seconds', values: 0x20 60+60x20 }
      - { series: 'cocache_region_up{peer="eu"}', values: 1x20 0x20 }
      - { series: 'cocache_region_lag_seconds{peer="eu"}', values: 30x20 60+60x20 }
      - { series: 'cocache_region_sweeps_total{peer="eu"}', values: 0x10 1x9 2+1x20 }
      - { series: 'cocache_follower_lag_seconds{follower="us"}', values: 30x20 Inf Inf Inf 60+60x20 }
      - { series: 'cocache_follower_problems{follower="us",kind="plan"}', values: 0x10 1x5 0x4 1x20 }
      - { series: 'cocache_expired_reads_total{reason="stale-if-error"}', values: 0x20 1+1x20 }
      - { series: 'cocache_expired_reads_total{reason="stale-while-revalidate"}', values: 0+100x41 }
      - { series: 'cocache_degraded_reads_total{reason="redis-down"}', values: 0x20 1+1x20 }
      - { series: 'cocache_degraded_reads_total{reason="fill-refused"}', values: 0+100x41 }
      - { series: 'cocache_config_info{instance="a",digest="old"}', values: 1x41 }
      - { series: 'cocache_config_info{instance="b",digest="old"}', values: 1x20 stale }
      - { series: 'cocache_config_info{instance="b",digest="new"}', values: _x21 1x20 }
      - { series: 'cocache_tenant_sync_age_seconds', values: 2x20 60+60x20 }
      - { series: 'cocache_tenant_records_unreadable', values: 0x20 1x20 }
      - { series: 'cocache_disk_failing', values: 0x5 1x5 0x8 1x20 }
      - { series: 'cocache_deployments_behind', values: 0x20 1x20 }
      - { series: 'cocache_storage_bytes', values: 90x20 91x20 }
      - { series: 'cocache_storage_max_bytes', values: 100x41 }
      - { series: 'cocache_storage_refused_total', values: 7x20 8+1x20 }
      - { series: 'cocache_maxmemory_evicted_bytes_total', values: 0x20 1000x20 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 20m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="CocacheDown"}', value: 1 }
          - { labels: '{alertname="CocacheNotReady"}', value: 1 }
          - { labels: '{alertname="CocacheRedisUnavailable"}', value: 1 }
          - { labels: '{alertname="CocacheSubscriptionDown"}', value: 1 }
          - { labels: '{alertname="CocacheInvalidationsPending"}', value: 1 }
          - { labels: '{alertname="CocacheInvalidationsDropped"}', value: 1 }
          - { labels: '{alertname="CocacheLoaderFailing"}', value: 1 }
          - { labels: '{alertname="CocacheLoadsRejected"}', value: 1 }
          - { labels: '{alertname="CocacheRequestsRefused"}', value: 1 }
          - { labels: '{alertname="CocacheReloadFailed"}', value: 1 }
          - { labels: '{alertname="CocacheReplicationDown"}', value: 1 }
          - { labels: '{alertname="CocacheReplicationLagging"}', value: 1 }
          - { labels: '{alertname="CocacheRegionDown"}', value: 1 }
          - { labels: '{alertname="CocacheRegionLagging"}', value: 1 }
          - { labels: '{alertname="CocacheRegionSweeping"}', value: 1 }
          - { labels: '{alertname="CocacheFollowerBehind"}', value: 1 }
          - { labels: '{alertname="CocacheFollowerDiffers"}', value: 1 }
          - { labels: '{alertname="CocacheServingExpired"}', value: 1 }
          - { labels: '{alertname="CocacheReadsDegraded"}', value: 1 }
          - { labels: '{alertname="CocacheConfigurationsDiffer"}', value: 1 }
          - { labels: '{alertname="CocacheTenantsOutdated"}', value: 1 }
          - { labels: '{alertname="CocacheTenantsUnreadable"}', value: 1 }
          - { labels: '{alertname="CocacheDeploymentBehind"}', value: 1 }
          - { labels: '{alertname="CocacheQuotaAlmostFull"}', value: 1 }
          - { labels: '{alertname="CocacheQuotaFull"}', value: 1 }
          - { labels: '{alertname="CocacheRedisTooSmall"}', value: 1 }
          - { labels: '{alertname="CocacheDiskFailing"}', value: 1 }

  - name: a rollout, a slow poll and regions with their own configurations are no problem
    interval: 1m
    input_series:
      - { series: 'up{job="cocache"}', values: 1x30 }
      - { series: 'cocache_config_info{job="cocache-eu",instance="a",digest="old"}', values: 1x10 stale }
      - { series: 'cocache_config_info{job="cocache-eu",instance="b",digest="new"}', values: 1x30 }
      - { series: 'cocache_config_info{job="cocache-us",instance="c",digest="us"}', values: 1x30 }
      - { series: 'cocache_deployments_behind', values: 0x4 1 1 0x24 }
      - { series: 'cocache_tenant_sync_age_seconds', values: 1x4 8 1x25 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: [] }

  - name: a fleet disappears beside another
    interval: 1m
    input_series:
      - { series: 'up{job="cocache",instance="a"}', values: 1x10 stale }
      - { series: 'up{job="cocache-staging/cocache",instance="old"}', values: 1x10 stale }
      - { series: 'up{job="cocache-staging/cocache",instance="new"}', values: _x12 1x180 }
      - { series: 'up{job="node"}', values: 1x10 stale }
    promql_expr_test:
      - { expr: &missing 'count by (job) (ALERTS{alertname="CocacheFleetMissing",alertstate="firing"})', eval_time: 12m, exp_samples: [] }
      - { expr: *missing, eval_time: 14m, exp_samples: &production [{ labels: '{job="cocache"}', value: 1 }] }
      - { expr: *missing, eval_time: 3h, exp_samples: *production }

  - name: no fleet was ever found
    interval: 1m
    input_series:
      - { series: 'up{job="node"}', values: 1x5 }
    promql_expr_test:
      - { expr: *missing, eval_time: 5m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: the job of each region is watched, and no other
    interval: 1m
    input_series:
      - { series: 'up{job="cocache-eu"}', values: 0x5 }
      - { series: 'up{job="node"}', values: 0x5 }
    promql_expr_test:
      - { expr: 'count by (job) (ALERTS)', eval_time: 5m, exp_samples: [{ labels: '{job="cocache-eu"}', value: 1 }] }

  - name: all instances report the same storage, which is not added up
    interval: 1m
    input_series:
      - { series: 'up{job="cocache"}', values: 1x30 }
      - { series: 'cocache_storage_bytes{instance="a",cocache_namespace="half"}', values: 50x20 }
      - { series: 'cocache_storage_bytes{instance="b",cocache_namespace="half"}', values: 50x20 }
      - { series: 'cocache_storage_bytes{instance="a",cocache_namespace="shop/full"}', values: 95x20 }
      - { series: 'cocache_storage_bytes{instance="a",cocache_namespace="_other"}', values: 95x20 }
      - { series: 'cocache_storage_max_bytes{instance="a",cocache_namespace="half"}', values: 100x20 }
      - { series: 'cocache_storage_max_bytes{instance="b",cocache_namespace="half"}', values: 100x20 }
      - { series: 'cocache_storage_max_bytes{instance="a",cocache_namespace="shop/full"}', values: 100x20 }
      - { series: 'cocache_storage_max_bytes{instance="a",cocache_namespace="_other"}', values: 100x20 }
    promql_expr_test:
      - expr: count by (alertname, cocache_namespace) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="CocacheQuotaAlmostFull",cocache_namespace="shop/full"}', value: 1 }]

  - name: region alerts name only the peer with a lasting problem
    interval: 1m
    input_series:
      - { series: 'up{job="cocache"}', values: 1x30 }
      - { series: 'cocache_region_up{instance="a",peer="eu"}', values: 1x4 0x10 }
      - { series: 'cocache_region_up{instance="a",peer="us"}', values: 1x8 0 0 1x4 }
      - { series: 'cocache_region_lag_seconds{instance="a",peer="eu"}', values: 0x4 60x10 }
      - { series: 'cocache_region_lag_seconds{instance="b",peer="eu"}', values: 0x15 }
      - { series: 'cocache_region_lag_seconds{instance="a",peer="us"}', values: 0x8 60 60 0x4 }
      # The sweeps of a region's instances add up.
      - { series: 'cocache_region_sweeps_total{instance="a",peer="eu"}', values: 0x4 2x10 }
      - { series: 'cocache_region_sweeps_total{instance="b",peer="eu"}', values: 0x4 1x10 }
      - { series: 'cocache_region_sweeps_total{instance="a",peer="us"}', values: 0x4 1x10 }
    promql_expr_test:
      - expr: count by (alertname, peer) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="CocacheRegionDown",peer="eu"}', value: 1 }
          - { labels: '{alertname="CocacheRegionLagging",peer="eu"}', value: 1 }
          - { labels: '{alertname="CocacheRegionSweeping",peer="eu"}', value: 1 }

  - name: the route alert names only the namespace with lasting server errors
    interval: 1m
    input_series:
      - { series: 'up{job="cocache"}', values: 1x30 }
      - { series: 'cocache_route_responses_total{instance="a",cocache_namespace="fifth",class="2xx"}', values: 0+80x20 }
      - { series: 'cocache_route_responses_total{instance="b",cocache_namespace="fifth",class="5xx"}', values: 0+20x20 }
      - { series: 'cocache_route_responses_total{cocache_namespace="few",class="2xx"}', values: 0+99x20 }
      - { series: 'cocache_route_responses_total{cocache_namespace="few",class="5xx"}', values: 0+1x20 }
      - { series: 'cocache_route_responses_total{cocache_namespace="brief",class="2xx"}', values: 0+100x20 }
      - { series: 'cocache_route_responses_total{cocache_namespace="brief",class="5xx"}', values: 0x12 500x8 }
      - { series: 'cocache_route_responses_total{cocache_namespace="clients",class="4xx"}', values: 0+100x20 }
      - { series: 'cocache_route_responses_total{cocache_namespace="clients",class="5xx"}', values: 0x20 }
      - { series: 'cocache_route_responses_total{cocache_namespace="idle",class="5xx"}', values: 7x20 }
    promql_expr_test:
      - expr: count by (alertname, cocache_namespace) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="CocacheRouteFailing",cocache_namespace="fifth"}', value: 1 }]

  - name: a loader that cannot start fails the reads, also in a namespace without series of its own
    interval: 1m
    input_series:
      - { series: 'up{job="cocache"}', values: 1x30 }
      - { series: 'cocache_reads_total{cocache_namespace="broken",outcome="error"}', values: 0+100x20 }
      - { series: 'cocache_loads_total{cocache_namespace="broken",outcome="retry"}', values: 0+10x20 }
      - { series: 'cocache_failed_reads_ratio{cocache_namespace="broken"}', values: 1x20 }
      - { series: 'cocache_reads_total{instance="a",cocache_namespace="few",outcome="value"}', values: 0+99x20 }
      - { series: 'cocache_reads_total{instance="b",cocache_namespace="few",outcome="error"}', values: 0+1x20 }
      - { series: 'cocache_failed_reads_ratio{instance="b",cocache_namespace="few"}', values: 1x20 }
      - { series: 'cocache_reads_total{cocache_namespace="_other",outcome="value"}', values: 0+999x20 }
      - { series: 'cocache_reads_total{cocache_namespace="_other",outcome="error"}', values: 0+1x20 }
      - { series: 'cocache_failed_reads_ratio{cocache_namespace="shop/small"}', values: 1x20 }
      - { series: 'cocache_failed_reads_ratio{cocache_namespace="shop/brief"}', values: _x13 1x2 }
    promql_expr_test:
      - expr: count by (alertname, cocache_namespace) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="CocacheReadsFailing",cocache_namespace="broken"}', value: 1 }
          - { labels: '{alertname="CocacheLoaderFailing",cocache_namespace="broken"}', value: 1 }
          - { labels: '{alertname="CocacheReadsFailing",cocache_namespace="shop/small"}', value: 1 }

  - name: a revoked token, a few wrong requests and a short outage
    interval: 1m
    input_series:
      - { series: 'up{job="cocache"}', values: 1x30 }
      - { series: 'cocache_client_errors_ratio{cocache_tenant="shop",code="unauthorized"}', values: 1x20 }
      - { series: 'cocache_client_errors_ratio{cocache_tenant="bank",code="invalid-key"}', values: 0.01x20 }
      - { series: 'cocache_client_errors_ratio{cocache_tenant="blog",code="draining"}', values: _x13 1x2 }
    promql_expr_test:
      - expr: count by (alertname, cocache_tenant, code) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="CocacheClientsGetErrors",cocache_tenant="shop",code="unauthorized"}', value: 1 }]

  - name: a refusing origin and a slow Redis
    interval: 1m
    input_series:
      - { series: 'up{job="cocache"}', values: 1x30 }
      - { series: 'cocache_origin_refusals_ratio{cocache_namespace="expired"}', values: 1x20 }
      - { series: 'cocache_origin_refusals_ratio{cocache_namespace="visitors"}', values: 0.1x20 }
      - { series: 'cocache_origin_refusals_ratio{cocache_namespace="sign-ins"}', values: 1x20 }
      - { series: 'cocache_route_responses_total{cocache_namespace="sign-ins",class="2xx"}', values: 0+960x20 }
      - { series: 'cocache_route_responses_total{cocache_namespace="sign-ins",class="4xx"}', values: 0+40x20 }
      - { series: 'cocache_redis_script_duration_seconds_bucket{instance="far",le="0.1"}', values: 0x20 }
      - { series: 'cocache_redis_script_duration_seconds_bucket{instance="far",le="+Inf"}', values: 0+60x20 }
      - { series: 'cocache_redis_script_duration_seconds_bucket{instance="near",le="0.001"}', values: 0+59x20 }
      - { series: 'cocache_redis_script_duration_seconds_bucket{instance="near",le="+Inf"}', values: 0+60x20 }
    promql_expr_test:
      - expr: count by (alertname, cocache_namespace, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="CocacheOriginRefusing",cocache_namespace="expired"}', value: 1 }
          - { labels: '{alertname="CocacheRedisSlow",instance="far"}', value: 1 }

  - name: memory
    interval: 1m
    input_series:
      - { series: 'up{job="cocache"}', values: 1x30 }
      - { series: 'cocache_redis_memory_used_bytes{job="full"}', values: 95x20 }
      - { series: 'cocache_redis_memory_max_bytes{job="full"}', values: 100x20 }
      - { series: 'cocache_storage_bytes{job="full",instance="a",cocache_namespace="shop/a"}', values: 1024x20 }
      - { series: 'cocache_storage_bytes{job="full",instance="b",cocache_namespace="shop/a"}', values: 1024x20 }
      - { series: 'cocache_storage_bytes{job="full",instance="a",cocache_namespace="shop/b"}', values: 2048x20 }
      - { series: 'cocache_storage_bytes{job="full",instance="a",cocache_namespace="bank/a"}', values: 2048x20 }
      - { series: 'cocache_storage_bytes{job="unlimited",cocache_namespace="elsewhere/a"}', values: 9999x20 }
      - { series: 'cocache_redis_memory_used_bytes{job="unlimited"}', values: 95x20 }
      - { series: 'cocache_redis_memory_max_bytes{job="unlimited"}', values: 0x20 }
      - { series: 'cocache_redis_evicted_keys_total{job="unlimited"}', values: 7x20 }
      - { series: 'cocache_redis_memory_used_bytes{job="evicting"}', values: 99x20 }
      - { series: 'cocache_redis_memory_max_bytes{job="evicting"}', values: 100x20 }
      - { series: 'cocache_redis_evicted_keys_total{job="evicting"}', values: 0+60x20 }
      - { series: 'cocache_reads_total{job="small"}', values: 0+100x20 }
      - { series: 'cocache_l2_evictions_total{job="small"}', values: 0+80x20 }
      - { series: 'cocache_l2_budget_used_bytes{job="small"}', values: 99x20 }
      - { series: 'cocache_l2_budget_bytes{job="small"}', values: 100x20 }
      - { series: 'cocache_reads_total{job="usual"}', values: 0+100x20 }
      - { series: 'cocache_l2_evictions_total{job="usual"}', values: 0+10x20 }
      - { series: 'cocache_l2_budget_used_bytes{job="usual"}', values: 99x20 }
      - { series: 'cocache_l2_budget_bytes{job="usual"}', values: 100x20 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="CocacheRedisAlmostFull",job="full"}', value: 1 }
          - { labels: '{alertname="CocacheRedisEvicting",job="evicting"}', value: 1 }
          - { labels: '{alertname="CocacheMemoryEvicting",job="small"}', value: 1 }
    alert_rule_test:
      - alertname: CocacheRedisAlmostFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: full, severity: warning }
            exp_annotations:
              summary: Redis uses 95% of its maxmemory
              description: >-
                Raise maxmemory, or lower TTLs and storage quotas. cocache-run status ranks all tenants by stored bytes.
                The largest in the metrics: shop 3kiB, bank 2kiB

  - name: gone with a queue
    interval: 15s
    input_series:
      - { series: 'cocache_invalidations_pending{job="cocache",instance="a",cocache_namespace="n"}', values: 0x3 2 stale }
      - { series: 'process_start_time_seconds{job="cocache",instance="a"}', values: 1x4 stale }
    promql_expr_test:
      - { expr: &dropped 'count by (instance, cocache_namespace) (ALERTS{alertname="CocacheInvalidationsDropped"})', eval_time: 1m, exp_samples: [] }
      - { expr: *dropped, eval_time: 3m, exp_samples: &firing [{ labels: '{instance="a",cocache_namespace="n"}', value: 1 }] }
      - { expr: *dropped, eval_time: 10m, exp_samples: *firing }
      - { expr: *dropped, eval_time: 14m, exp_samples: [] }
  - name: restarted with a queue between two scrapes
    interval: 15s
    input_series:
      - { series: 'cocache_invalidations_pending{job="cocache",instance="a",cocache_namespace="n"}', values: 0x3 2 0x60 }
      - { series: 'process_start_time_seconds{job="cocache",instance="a"}', values: 1x4 70x60 }
    promql_expr_test:
      - { expr: *dropped, eval_time: 1m, exp_samples: [] }
      - { expr: *dropped, eval_time: 3m, exp_samples: *firing }
      - { expr: *dropped, eval_time: 10m, exp_samples: *firing }
      - { expr: *dropped, eval_time: 14m, exp_samples: [] }
  - name: restarted with a queue after failed scrapes
    interval: 15s
    input_series:
      - { series: 'cocache_invalidations_pending{job="cocache",instance="a",cocache_namespace="n"}', values: 0x3 2 stale _x2 0x60 }
      - { series: 'process_start_time_seconds{job="cocache",instance="a"}', values: 1x4 stale _x2 100x60 }
    promql_expr_test:
      - { expr: *dropped, eval_time: 1m, exp_samples: [] }
      - { expr: *dropped, eval_time: 3m, exp_samples: *firing }
      - { expr: *dropped, eval_time: 10m, exp_samples: *firing }
      - { expr: *dropped, eval_time: 14m, exp_samples: [] }
  - name: gone after the queue was delivered
    interval: 15s
    input_series:
      - { series: 'cocache_invalidations_pending{job="cocache",instance="a",cocache_namespace="n"}', values: 0x2 2 0 stale }
      - { series: 'process_start_time_seconds{job="cocache",instance="a"}', values: 1x4 stale }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertname="CocacheInvalidationsDropped"}[15m])', eval_time: 14m, exp_samples: [] }
  - name: restarted after the queue was delivered
    interval: 15s
    input_series:
      - { series: 'cocache_invalidations_pending{job="cocache",instance="a",cocache_namespace="n"}', values: 0x2 2 0 0x60 }
      - { series: 'process_start_time_seconds{job="cocache",instance="a"}', values: 1x4 70x60 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertname="CocacheInvalidationsDropped"}[15m])', eval_time: 14m, exp_samples: [] }
  - name: queue only after a restart
    interval: 15s
    input_series:
      - { series: 'cocache_invalidations_pending{job="cocache",instance="a",cocache_namespace="n"}', values: 0x4 2 0x60 }
      - { series: 'process_start_time_seconds{job="cocache",instance="a"}', values: 1x4 70x61 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertname="CocacheInvalidationsDropped"}[15m])', eval_time: 14m, exp_samples: [] }
