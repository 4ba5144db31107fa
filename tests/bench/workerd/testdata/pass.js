export const work = async (origin) => (await fetch(`${origin}/small`)).text()
