import { latestTitle } from "./title.js"

export default async function Home() {
  return <h1>{`Latest: ${await latestTitle()}`}</h1>
}
