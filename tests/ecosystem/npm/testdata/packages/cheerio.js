import * as cheerio from "cheerio"

export async function load() {
  const $ = cheerio.load("<ul><li class=a>One &amp; <b>two</b><li><a href=/x>Zo&euml;</a></ul>")
  return [$("li.a").text(), $("li:last-child a").attr("href"), $.html()]
}
