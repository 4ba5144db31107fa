import Papa from "papaparse"

export async function load() {
  const { data } = Papa.parse('id,name\n1,"a, ""b"""\n2,Zoë', { header: true, dynamicTyping: true })
  return [data, Papa.unparse(data)]
}
