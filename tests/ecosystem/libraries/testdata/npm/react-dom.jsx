//case:key /?text=hello
//case:key /?text=Za%C5%BC%C3%B3%C5%82%C4%87%20%26%20%F0%9F%8D%A3

/** @jsxRuntime automatic */
import { renderToReadableStream } from "react-dom/server"

function Item({ name, price, inStock }) {
  return <li className={inStock ? "available" : "sold-out"} style={{ marginTop: 4 }}>{name}: {price}</li>
}

export default {
  async fetch(request, env) {
    const text = new URL(request.url).searchParams.get("text")
    const items = await (await fetch(`${env.origin}/files/items.json`)).json()
    const page = <main><h1>{text}</h1><ul>{items.map((item) => <Item key={item.name} {...item} />)}</ul></main>
    return new Response(await renderToReadableStream(page))
  },
}
