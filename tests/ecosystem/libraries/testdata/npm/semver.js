//case:key /?range=%5E1.2
//case:key /?range=%3E%3D2.0.0-rc.1%20%3C3

import semver from "semver"

const versions = ["1.2.3", "1.10.0", "2.0.0-rc.2", "2.0.0-rc.10", "3.0.0"]

export default {
  fetch(request) {
    const range = new URL(request.url).searchParams.get("range")
    const best = semver.maxSatisfying(versions, range)
    return Response.json([semver.validRange(range), best, semver.inc(best, "minor")])
  },
}
