//case:key /?text=hello
//case:key /?text=Za%C5%BC%C3%B3%C5%82%C4%87%20%26%20%F0%9F%8D%A3

import QRCode from "qrcode"

export default {
  async fetch(request) {
    const text = new URL(request.url).searchParams.get("text")
    return new Response(await QRCode.toString(text, { type: "svg" }))
  },
}
