<?xml version="1.0" encoding="UTF-8"?>
<feed xmlns="http://www.w3.org/2005/Atom">
  <title>Releases</title>
  <entry>
    <id>urn:release:2</id>
    <title>Version 2 &#x1F363;</title>
    <link href="https://example.com/2"/>
    <updated>2024-03-05T09:07:09+01:00</updated>
  </entry>
</feed>
