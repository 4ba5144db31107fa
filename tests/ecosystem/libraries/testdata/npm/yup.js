//case:key /?email=ada@example.com&age=36&since=2024-03-05
//case:key /?email=ada&age=-1.5&since=never

import { date, number, object, string } from "yup"

const schema = object({ email: string().email().required(), age: number().integer().positive(), since: date() })

export default {
  async fetch(request) {
    const input = Object.fromEntries(new URL(request.url).searchParams)
    return Response.json(await schema.validate(input, { abortEarly: false }).catch((error) => error.errors))
  },
}
