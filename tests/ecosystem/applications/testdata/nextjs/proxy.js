// Guards /members, which is a static page. Next.js marks it with s-maxage all the same.
import { NextResponse } from "next/server"

export function proxy(request) {
  return request.cookies.has("session") ? NextResponse.next() : NextResponse.redirect(new URL("/login", request.url))
}

export const config = { matcher: "/members" }
