# Usage: ruby rails_cache.rb URL PREFIX [URL PREFIX]...
# Runs the ordinary operations of Rails' cache store against each server, and prints their results as JSON.
require "json"
require "redis"
require "active_support"
require "active_support/cache"
require "active_support/cache/redis_cache_store"

runs = ARGV.each_slice(2).map do |url, prefix|
  results = []
  record = ->(name, *result) { results << "#{name}: #{result.inspect}" }
  server = Redis.new(url: url, timeout: 60)
  dump = -> { server.keys("*").sort.map { |key| "#{key} #{(server.ttl(key) / 60.0).round}" } }
  cache = ActiveSupport::Cache::RedisCacheStore.new(
    url: url, namespace: prefix.presence, timeout: 60, read_timeout: 60, write_timeout: 60,
    error_handler: ->(method:, returning:, exception:) { record["error in #{method}", exception.message, returning] }
  )
  loads = 0

  record["write", cache.write("a", { n: 1 }), cache.write("b", "x" * 5000, expires_in: 120)]
  record["read", cache.read("a"), cache.read("b").size, cache.read("none"), cache.exist?("a"), cache.exist?("none")]
  record["fetch", cache.fetch("c", expires_in: 180) { loads += 1 }, cache.fetch("c") { loads += 1 }]
  record["unless_exist", cache.write("d", 1, unless_exist: true), cache.write("d", 2, unless_exist: true), cache.read("d")]
  record["write_multi", cache.write_multi({ "user/1" => 1, "user/2" => 2 }), cache.read_multi("user/1", "none", "user/2")]
  record["fetch_multi", cache.fetch_multi("user/2", "user/3") { loads += 1 }, cache.read("user/3")]
  record["increment", cache.increment("n", 5, expires_in: 240), cache.increment("n"), cache.decrement("n", 2), cache.read("n", raw: true)]
  record["keys", dump.call]
  record["delete", cache.delete("a"), cache.delete("a"), cache.delete_multi(%w[b none])]
  cache.delete_matched("user/*")
  record["delete_matched", dump.call]
  cache.clear
  record["clear", cache.read("c"), dump.call]
  results
end
puts JSON.generate(runs)
