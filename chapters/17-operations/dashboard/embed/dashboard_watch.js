// dashboard_watch.js - asks the node that served the page for /cluster.json, again and again, and
// gives it to the view. One request at a time, and none while nobody can see the page.
"use strict";

(() => {
  const PATIENCE_MS = 6000; // longer than a node waits for the others
  const RETRY_MS = 1000;
  let paused = false;
  let shownAt = null; // by this machine's clock

  // What is on the page stays, but must not pass for the present.
  function showSilence(reason) {
    const age = shownAt ? ` Last updated at ${words.clock(shownAt)}.` : "";
    document.title = "No answer · Cairn";
    view.showLink("lost", "Trying again…", reason + age);
  }

  // {cluster} or {trouble}.
  async function ask() {
    try {
      const answer = await fetch("cluster.json", { signal: AbortSignal.timeout(PATIENCE_MS) });
      const body = await answer.json();
      return answer.ok ? { cluster: body } : { trouble: `Cluster status is unavailable: ${body.trouble}.` };
    } catch {
      return { trouble: `The node at ${location.host} is not answering. Any other node has this page too.` };
    }
  }

  // Returns how long to wait before the next time.
  async function refresh() {
    const { cluster, trouble } = await ask();
    if (paused) return RETRY_MS;
    if (trouble) {
      showSilence(trouble);
      return RETRY_MS;
    }
    view.show(cluster);
    shownAt = Date.now();
    view.showLink("live", `Live from node ${cluster.node}`);
    return cluster.refresh_ms;
  }

  async function watch() {
    let waitMs = RETRY_MS / 4;
    try {
      if (!paused && !document.hidden) waitMs = await refresh();
    } finally {
      setTimeout(watch, waitMs);
    }
  }

  byId("pause").addEventListener("click", () => {
    paused = !paused;
    byId("pause").setAttribute("aria-pressed", paused);
    if (paused) view.showLink("paused", shownAt ? `As of ${words.clock(shownAt)}` : "Paused");
    else view.showLink("waiting", "Connecting…");
  });
  watch();
})();
