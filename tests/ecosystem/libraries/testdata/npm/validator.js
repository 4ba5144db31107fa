//case:key /?text=Zo%C3%AB.Lin%2Bshop@GMail.com
//case:key /?text=DE89370400440532013000
//case:key /?text=https://example.com/a
//case:key /?text=2024-02-29

import validator from "validator"

export default {
  fetch(request) {
    const text = new URL(request.url).searchParams.get("text")
    const checks = ["isEmail", "isIBAN", "isURL", "isDate", "isISO8601", "isAlphanumeric"]
    const passed = checks.filter((name) => validator[name](text))
    return Response.json([passed, validator.escape(text), validator.isEmail(text) && validator.normalizeEmail(text)])
  },
}
