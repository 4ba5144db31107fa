//case:key /?number=(213)%20373-4253
//case:key /?number=%2B48%20512%20345%20678

import { parsePhoneNumberWithError } from "libphonenumber-js"

export default {
  fetch(request) {
    const number = new URL(request.url).searchParams.get("number")
    const phone = parsePhoneNumberWithError(number, "US")
    return Response.json([phone.country, phone.isValid(), phone.formatInternational(), phone.formatNational()])
  },
}
