// dashboard_chart.js - the last five minutes: each node's load and CPU, and the events, on one time
// axis. The history is kept in the page, one sample for each document. Times are those of the
// serving node's clock, as in the list of events.
"use strict";

const chart = (() => {
  const SPAN_MS = 5 * 60_000, FIRST_SPAN_MS = 60_000; // the axis grows from one to the other
  const LATE_MS = 3000; // a sample that is later than this leaves a gap; a hung node delays it less
  const LEFT = 62, RIGHT = 22, LANE = 18, PLOT = 76, TITLE = 28, LINE = 11; // pixels
  const LANES = ["nodes", "elections", "moves"];
  const LANE_OF_KIND = { silence: 0, return: 0, election: 1, move: 2 };
  const PLOTS = [
    { field: "load", title: "Commands a second", least: 10, label: words.number },
    { field: "cpu_percent", title: "CPU, of one core", least: 10, label: (n) => `${n}%` },
  ];
  const plotTop = (index) => LANES.length * LANE + TITLE + index * (PLOT + TITLE);
  const BOTTOM = plotTop(PLOTS.length - 1) + PLOT;

  let samples = [];       // {ms, afterGap, nodes: id -> values}, without the nodes that were silent
  let events = new Map(); // kept here, because the node keeps only its newest hundred
  let openedMs = null, nowMs = 0, receivedAt = 0, servingNode = 0;
  let link = "live"; // or "refused" or "silent": how the last request ended

  // ---- the history ----

  function record(cluster, nodes) {
    nowMs = cluster.time_ms;
    receivedAt = Date.now();
    openedMs = Math.min(openedMs ?? nowMs, nowMs);
    servingNode = cluster.node;
    // Samples from the future are dropped too: the node's clock may have been set back.
    samples = samples.filter(({ ms }) => ms >= nowMs - SPAN_MS && ms < nowMs);
    const previousMs = samples.at(-1)?.ms ?? openedMs;
    samples.push({
      ms: nowMs,
      afterGap: link !== "live" || nowMs - previousMs > cluster.refresh_ms + LATE_MS,
      nodes: new Map(nodes.filter(({ answered }) => answered)
                          .map(({ id, load, cpu_percent }) => [id, { load, cpu_percent }])),
    });
    setLink("live");
    for (const event of cluster.events)
      if (event.kind in LANE_OF_KIND && event.after_ms >= openedMs) events.set(`${event.at_ms}-${event.id}`, event);
    events = new Map([...events].filter(([, { at_ms }]) => at_ms >= nowMs - SPAN_MS && at_ms <= nowMs));
    draw();
  }

  // No document reports that the serving node stopped answering, so the page records that itself.
  function setLink(next) {
    const kind = next === "silent" ? "silence" : "return";
    if (next !== link && [next, link].includes("silent"))
      events.set(`${nowMs}-${kind}`, { kind, node: servingNode, at_ms: nowMs, after_ms: nowMs });
    link = next;
  }

  // Time passes without a document.
  function recordFailure(isRefusal) {
    if (samples.length === 0) return;
    nowMs = samples.at(-1).ms + Date.now() - receivedAt;
    setLink(isRefusal ? "refused" : "silent");
    draw();
  }

  // ---- drawing; `x` maps a time to a pixel ----

  const text = (x, y, anchor, content) => svg("text", { x, y, "text-anchor": anchor }, content);
  const rule = (d) => svg("path", { class: "rule", d });

  // The next of 1, 2, 4, 6, 8, 10, 20, 40 and so on.
  function roundUp(value) {
    const power = 10 ** Math.floor(Math.log10(value));
    return power * [1, 2, 4, 6, 8, 10].find((factor) => factor * power >= value);
  }

  // Each piece begins with a stroke of no length, so that a lone sample shows as a dot.
  function line(id, field, visible, x, y) {
    const d = visible.map(({ ms, afterGap, nodes }, at) => {
      if (!nodes.has(id)) return "";
      const point = `${x(ms).toFixed(1)} ${y(nodes.get(id)[field]).toFixed(1)}`;
      return !afterGap && visible[at - 1]?.nodes.has(id) ? `L${point}` : `M${point}h0`;
    }).join("");
    return tinted(svg("path", { class: "series", "data-node": id, "data-field": field, d }), id);
  }

  // Node numbers at the ends of the lines, moved up where they would overlap, as many as fit.
  function lineLabels(field, right, top, y) {
    let below = Infinity;
    return [...samples.at(-1).nodes].sort(([, a], [, b]) => a[field] - b[field]).flatMap(([id, values]) => {
      below = Math.min(y(values[field]), below - LINE);
      if (link !== "live" || below < top - TITLE / 2) return [];
      return [tinted(svg("text", { class: "series", x: right + 5, y: below }, id), id)];
    });
  }

  function plot({ field, title, least, label }, top, visible, x) {
    const ids = new Set(visible.flatMap(({ nodes }) => [...nodes.keys()]));
    const peaks = visible.map(({ nodes }) => Math.max(0, ...[...nodes.values()].map((values) => values[field])));
    const most = roundUp(Math.max(least, ...peaks)), y = (value) => top + PLOT * (1 - value / most);
    return [
      svg("text", { class: "title", x: LEFT, y: top - 10 }, title),
      ...[0, most / 2, most].flatMap((value) =>
        [rule(`M${LEFT} ${y(value)}H${x(nowMs)}`), text(LEFT - 8, y(value), "end", label(value))]),
      ...[...ids].map((id) => line(id, field, visible, x, y)),
      ...lineLabels(field, x(nowMs), top, y),
    ];
  }

  function gaps(startMs, visible, x) {
    return [...visible, { ms: nowMs, afterGap: link !== "live" }].flatMap(({ ms, afterGap }, at) => {
      const from = x(visible[at - 1]?.ms ?? Math.max(startMs, openedMs)), width = x(ms) - from;
      if (!afterGap) return [];
      return [svg("rect", { class: "gap", x: from, width, height: BOTTOM }),
              text(from + width / 2, plotTop(0) + PLOT / 4, "middle", width > 50 ? "no data" : "")];
    });
  }

  function ticks(startMs, x) {
    const stepMs = [10_000, 30_000, 60_000].find((ms) => x(startMs + ms) - LEFT > 70) ?? 120_000, drawn = [];
    for (let ms = Math.ceil(startMs / stepMs) * stepMs; ms <= nowMs; ms += stepMs)
      drawn.push(rule(`M${x(ms)} ${BOTTOM}v5`), text(x(ms), BOTTOM + 14, "middle", words.clock(ms)));
    return drawn;
  }

  // One mark for the events of a kind that one document reported. It keeps its element, and so its
  // tooltip stays open.
  function drawMarks(startMs, x) {
    const marks = new Map();
    for (const event of [...events.values()].filter(({ at_ms }) => at_ms >= startMs)) {
      const id = `${event.at_ms}-${event.kind}`;
      if (!marks.has(id)) marks.set(id, { id, kind: event.kind, ms: event.at_ms, members: [] });
      marks.get(id).members.push(event);
    }
    reconcile(byId("chart-marks"), [...marks.values()], createMark, (mark, { ms }) =>
      mark.setAttribute("transform", `translate(${x(ms)})`));
  }

  function createMark({ kind, ms, members }) {
    const y = (LANE_OF_KIND[kind] + 0.5) * LANE, [sign] = words.event(members[0]);
    const sentences = members.map((event) => [words.event(event)[1], words.aside(event)].filter(Boolean).join(", "));
    const nodes = LANE_OF_KIND[kind] === 0 ? members.map(({ node }) => node).join(",") : "";
    return tinted(svg("g", { class: "mark", "data-mark": kind },
      svg("title", {}, [words.clock(ms), ...sentences].join("\n")),
      svg("path", { d: `M0 ${y + LANE / 2}V${BOTTOM}` }),
      text(0, y, "middle", sign), text(7, y, "start", nodes)), members[0].node);
  }

  function draw() {
    if (samples.length === 0) return;
    const width = byId("chart").clientWidth;
    const spanMs = Math.min(SPAN_MS, Math.max(FIRST_SPAN_MS, nowMs - openedMs)), startMs = nowMs - spanMs;
    const x = (ms) => LEFT + (ms - startMs) / spanMs * Math.max(1, width - LEFT - RIGHT);
    const visible = samples.filter(({ ms }) => ms >= startMs);
    byId("chart").setAttribute("height", BOTTOM + 22);
    byId("chart-plots").replaceChildren(
      ...gaps(startMs, visible, x),
      ...LANES.map((name, lane) => text(LEFT - 8, (lane + 0.5) * LANE, "end", name)),
      ...PLOTS.flatMap((one, index) => plot(one, plotTop(index), visible, x)),
      ...ticks(startMs, x));
    drawMarks(startMs, x);
  }

  addEventListener("resize", draw);
  return { record, recordFailure };
})();
