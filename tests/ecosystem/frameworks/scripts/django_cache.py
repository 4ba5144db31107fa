"""Usage: django_cache.py BACKEND URL PREFIX [URL PREFIX]...

Runs the ordinary operations of a Django cache backend against each server, and prints their results as JSON.
"""

import json
import sys
from concurrent.futures import ThreadPoolExecutor

import redis
from django.conf import settings
from django.utils.module_loading import import_string


def operations(cache, server):
    def dump():
        return sorted(f"{key.decode()} {round(server.ttl(key) / 60)}" for key in server.keys("*"))

    yield "set", [cache.set("a", {"n": 1}), cache.set("forever", "ü", None), cache.set("gone", 1, 0)]
    yield "get", [cache.get("a"), cache.get("gone", "default"), cache.has_key("forever"), cache.has_key("none")]
    yield "add", [cache.add("b", 1, 120), cache.add("b", 2), cache.get("b")]
    yield "get_or_set", [cache.get_or_set("c", lambda: 3), cache.get_or_set("c", lambda: 4)]
    yield "set_many", [cache.set_many({"d": 4, "e": [5]}, 180), cache.get_many(["d", "none", "e"])]
    yield "touch", [cache.touch("a", 600), cache.touch("d", None), cache.touch("none", 60)]
    yield "incr", [cache.incr("b"), cache.incr("b", 10), cache.decr("b", 20), cache.get("b")]
    yield "incr_version", [cache.incr_version("c"), cache.get("c"), cache.get("c", version=2)]
    yield "keys", dump()
    if hasattr(cache, "delete_pattern"):  # django-redis
        yield "expire", [cache.expire("a", 60), cache.pexpire("e", 120_000), cache.persist("b"), cache.ttl("b"), cache.ttl("none")]
        yield "set nx and xx", [cache.set("a", 1, nx=True), cache.set("none", 1, xx=True)]
        cache.set_many({"user_1": 1, "user_2": 2})
        yield "keys", [sorted(cache.keys("user_*")), sorted(cache.iter_keys("user_*"))]
        yield "delete_pattern", [cache.delete_pattern("user_*"), dump()]
    else:  # django-redis increments with a script, and its fallback is not atomic
        cache.set("counter", 0)
        with ThreadPoolExecutor(4) as threads:
            list(threads.map(lambda _: cache.incr("counter"), range(200)))
        yield "concurrent incr", cache.get("counter")
    yield "delete", [cache.delete("a"), cache.delete("a"), cache.delete_many(["b", "none"]), dump()]
    yield "clear", [cache.clear(), cache.get("d"), dump()]


settings.configure()
backend, args = import_string(sys.argv[1]), sys.argv[2:]
runs = []
for url, prefix in zip(args[::2], args[1::2]):
    results = operations(backend(url, {"KEY_PREFIX": prefix}), redis.from_url(url))
    runs.append([f"{name}: {result!r}" for name, result in results])
print(json.dumps(runs))
