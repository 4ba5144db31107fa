//case:key /en-NZ
//case:key /zh-HK
//case:key /es-AR,en
//case:key /pt-AO
//case:key /xx,de-CH

import { match } from "@formatjs/intl-localematcher"

const offered = ["en-US", "en-GB", "de", "es", "es-419", "pt-BR", "pt-PT", "zh-Hans", "zh-Hant"]

export default {
  fetch: (request) => new Response(match(new URL(request.url).pathname.slice(1).split(","), offered, "en-US")),
}
