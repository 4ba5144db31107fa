//case:ci
//case:key /1
//case:key /3
//case:key /5
//case:key /22
//case:key /1.5

import i18next from "i18next"

const translation = {
  files_one: "{{count}} plik",
  files_few: "{{count}} pliki",
  files_many: "{{count}} plików",
  files_other: "{{count}} pliku",
}

export default {
  async fetch(request) {
    const t = await i18next.createInstance().init({ lng: "pl", resources: { pl: { translation } } })
    return new Response(t("files", { count: Number(new URL(request.url).pathname.slice(1)) }))
  },
}
