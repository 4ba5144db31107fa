export async function work(origin) {
  const products = await (await fetch(`${origin}/products`)).json()
  return JSON.stringify(products
    .filter((p) => p.inStock && p.price >= 20)
    .map((p) => ({ id: p.id, name: p.name, price: p.price, tags: p.tags.join(","), vendor: p.vendor.name })))
}
