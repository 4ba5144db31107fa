export async function work(origin) {
  const parts = await Promise.all([1, 2, 3, 4, 5].map(async (n) => (await fetch(`${origin}/small?part=${n}`)).json()))
  return JSON.stringify({ parts })
}
