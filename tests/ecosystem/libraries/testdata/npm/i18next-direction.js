//case:key /en
//case:key /he
//case:key /pa-PK
//case:key /ff-Adlm
//case:key /de-informal

import i18next from "i18next"

export default {
  fetch: (request) => new Response(i18next.dir(new URL(request.url).pathname.slice(1))),
}
