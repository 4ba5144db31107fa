<?xml version="1.0" encoding="UTF-8"?>
<rss version="2.0">
  <channel>
    <title>Tea &amp; news</title>
    <link>https://example.com/</link>
    <item>
      <title>Crème brûlée</title>
      <guid isPermaLink="false">1</guid>
      <pubDate>Tue, 05 Mar 2024 09:07:09 -0500</pubDate>
      <description><![CDATA[<p>Now <b>in stock</b></p>]]></description>
    </item>
  </channel>
</rss>
