//case:key /?text=hello
//case:key /?text=Za%C5%BC%C3%B3%C5%82%C4%87%20%26%20%F0%9F%8D%A3

import CryptoJS from "crypto-js"

export default {
  fetch(request) {
    const text = new URL(request.url).searchParams.get("text")
    const encrypted = CryptoJS.AES.encrypt(text, "passphrase").toString() // with a random salt
    return Response.json([
      CryptoJS.MD5(text).toString(),
      CryptoJS.HmacSHA512(text, "secret").toString(CryptoJS.enc.Base64),
      CryptoJS.AES.decrypt(encrypted, "passphrase").toString(CryptoJS.enc.Utf8),
    ])
  },
}
