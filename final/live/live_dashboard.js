/* live_dashboard.js - takes the place of the dashboard's dashboard_watch.js in the book. There the dashboard lies in a
 * frame, and its documents come from the simulated cluster of the page around it (live.js). */
"use strict";

document.querySelector(".masthead").hidden = true;
document.body.style.paddingBlock = "1rem";

addEventListener("message", ({ source, data }) => {
  if (source !== parent) return;
  if (!data.trouble) view.show(data);
  view.showLink(data.trouble ? "lost" : "live", "");
  view.showAlarm(data.trouble ? `Cluster status is unavailable: ${data.trouble}.` : "");
});

/* The frame grows with what is in it. */
new ResizeObserver(() => parent.postMessage({ height: document.body.offsetHeight }, "*")).observe(document.body);
