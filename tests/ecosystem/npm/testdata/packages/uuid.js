import { v4, v5, v7, version } from "uuid"

export async function load(key) {
  return [version(v4()), version(v7()), v5(key, v5.URL)]
}
