// The node puts styles and scripts into the page. This loads them as files if the browser has refused them there, which happens behind a
// proxy that adds a content security policy of its own, or that rewrites pages.
if (!document.querySelector("style")?.sheet?.cssRules.length) {
  await Promise.all(["style.css", "home.css", "cluster.css", "grains.css"].map(href => new Promise((onload, onerror) =>
    document.head.append(Object.assign(document.createElement("link"), { rel: "stylesheet", href, onload, onerror })))));
}

if (document.getElementById("loading")) await import("./app.js");
