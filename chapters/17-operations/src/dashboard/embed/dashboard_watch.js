// dashboard_watch.js - asks the node that served the page for /cluster.json, again and again, and
// gives it to the view. One request at a time, and none once the page has been hidden for as long
// as the chart shows: a user who switches to a terminal to kill a node must not miss the failover.
"use strict";

(() => {
  const LATE_MS = 4000; // longer than a node waits for the others
  const RETRY_MS = 1000;
  const HIDDEN_MS = 5 * 60_000, SIGN_IN_MS = 5 * 60_000;
  let paused = false;
  let seenAt = Date.now();
  let others = [];    // the other nodes in the last document, first those that answered
  let freshUntil = 0; // by this machine's clock
  let farewell = "";  // why the node has left the cluster; it stops soon after saying so

  function showSilence(reason) {
    document.title = "No answer · Cairn";
    view.showLink("lost", "Trying again…");
    view.showAlarm(reason, others);
  }

  // The refusals of secure mode are plain text.
  async function explain(refusal) {
    const isJson = refusal.headers.get("Content-Type")?.includes("json"), body = await refusal.text();
    const { trouble, expelled } = isJson ? JSON.parse(body) : { trouble: body.trim() };
    if (expelled) return farewell = `This node has left the cluster: ${trouble}.`;
    const hint = refusal.status === 401 || refusal.status === 403 ? " Reload the page to sign in." : "";
    return `Cluster status is unavailable: ${trouble}.${hint}`;
  }

  // A request also waits while the browser asks for a password. So a late one is given up only if
  // the node does not answer a request that needs none.
  async function abortIfSilent(request) {
    try {
      await fetch("health/live", { signal: AbortSignal.timeout(LATE_MS / 2) });
    } catch {
      request.abort();
    }
  }

  // {cluster} or {trouble, status}; without a status, the node has not answered.
  async function ask() {
    const request = new AbortController();
    const probe = setInterval(abortIfSilent, LATE_MS, request), limit = setTimeout(() => request.abort(), SIGN_IN_MS);
    try {
      const answer = await fetch("cluster.json", { signal: request.signal });
      if (answer.ok) return { cluster: await answer.json() };
      return { trouble: await explain(answer), status: answer.status };
    } catch {
      return { trouble: farewell || `The node at ${location.host} is not answering. Any other node has this page too.` };
    } finally {
      clearInterval(probe);
      clearTimeout(limit);
    }
  }

  // Returns how long to wait before the next time.
  async function refresh() {
    const { cluster, trouble, status } = await ask();
    if (paused) return RETRY_MS;
    if (trouble) {
      showSilence(trouble);
      chart.recordFailure(Boolean(status));
      if (status === 401) setPaused(true); // the user has closed the browser's prompt; do not reopen it
      return RETRY_MS;
    }
    view.show(cluster);
    freshUntil = Date.now() + cluster.refresh_ms + LATE_MS;
    farewell = "";
    others = cluster.nodes.filter(({ id }) => id !== cluster.node).sort((a, b) => b.answered - a.answered);
    view.showLink("live", `Live from node ${cluster.node}`);
    if (words.outage(cluster)) view.showAlarm(`This page shows only what node ${cluster.node} can see.`, others);
    else view.showAlarm("");
    return cluster.refresh_ms;
  }

  async function watch() {
    let waitMs = RETRY_MS / 4;
    try {
      if (!document.hidden) seenAt = Date.now();
      if (!paused && Date.now() - seenAt < HIDDEN_MS) waitMs = await refresh();
    } finally {
      setTimeout(watch, waitMs);
    }
  }

  // A request may hang, the tab may have been hidden, or the machine asleep.
  function checkFreshness() {
    if (document.body.dataset.link === "live" && Date.now() > freshUntil) view.showLink("waiting", "Waiting…");
  }

  function setPaused(isPaused) {
    paused = isPaused;
    byId("pause").setAttribute("aria-pressed", paused);
    view.showLink(paused ? "paused" : "waiting", paused ? `Paused at ${words.clock(Date.now())}` : "Connecting…");
  }

  byId("pause").addEventListener("click", () => setPaused(!paused));
  setInterval(checkFreshness, RETRY_MS / 4);
  watch();
})();
