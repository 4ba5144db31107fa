import { XMLBuilder, XMLParser } from "fast-xml-parser"

export async function load() {
  const value = new XMLParser({ ignoreAttributes: false }).parse('<feed><item id="1">a &amp; b</item><item><![CDATA[<c>]]></item><n>1.5</n></feed>')
  return [value, new XMLBuilder({ ignoreAttributes: false }).build(value)]
}
