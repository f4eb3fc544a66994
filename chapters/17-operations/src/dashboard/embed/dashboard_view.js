// dashboard_view.js - draws the cluster's document (cluster_json.h): `view.show(cluster)`. It does
// not know where documents come from. The ranges' tiles are in dashboard_tiles.js, and the history
// is in dashboard_chart.js.
//
// Keys, addresses and localities are written by strangers. They reach the page as text nodes only:
// nothing here parses HTML, and the page's policy would not let it.
"use strict";

// ---- elements ----

const byId = (id) => document.getElementById(id);

// el("p.note", "text", child): children that are false or "" are left out.
function el(name, ...children) {
  const [tag, ...classes] = name.split(".");
  const element = document.createElement(tag);
  element.classList.add(...classes);
  element.append(...children.filter((child) => child !== false && child !== ""));
  return element;
}

function svg(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

// A screen reader repeats a live region whenever it is written to, even with the same words.
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

// Like replaceChildren, but keeps the nodes that have not changed, and any selection in them.
function setChildren(parent, ...children) {
  const old = [...parent.childNodes];
  children.forEach((child, at) => {
    if (!old[at]) parent.append(child);
    else if (!old[at].cloneNode().isEqualNode(child.cloneNode())) old[at].replaceWith(child);
    else if (child.nodeType === Node.ELEMENT_NODE) setChildren(old[at], ...child.childNodes);
  });
  for (const child of old.slice(children.length)) child.remove();
}

// What is read as one phrase: a comment's text, a string, a quoted name, or words that are not ASCII.
const PHRASE = /((?<=--).*|(?<=\/\*)[^]*?(?=\*\/)|(?<=\b[eE])'(?:\\.|[^'\\])*'?|(?:'[^']*'?)+|"[^"]*"?|[^\0-\x7f]+(?: +[^\0-\x7f]+)*)/;

// Keeps a statement or a name in the order in which it was written. Right-to-left phrases are
// isolated, and the characters that change the direction are shown as code points.
function setUserText(element, text) {
  text = text.replace(/[\p{Bidi_Control}\x1c-\x1e\x85\u2029]/gu, (control) =>
    `<U+${control.codePointAt(0).toString(16).toUpperCase().padStart(4, "0")}>`);
  if (element.textContent === text) return element;
  element.replaceChildren(...text.split(PHRASE).map((part) => /[^\0-\x7f]/.test(part) ? el("bdi", part) : part));
  return element;
}

// Gives `parent` one child for each item, in order. An item keeps its element from one document to
// the next, and with it the focus and any animation under way.
function reconcile(parent, items, create, update = () => {}) {
  const wanted = new Set(items.map((item) => String(item.id))), known = new Map();
  for (const child of [...parent.children]) {
    if (wanted.has(child.dataset.id)) known.set(child.dataset.id, child);
    else child.remove();
  }
  let next = parent.firstElementChild;
  for (const item of items) {
    let element = known.get(String(item.id));
    if (!element) (element = create(item)).dataset.id = item.id;
    if (element === next) next = next.nextElementSibling;
    else parent.insertBefore(element, next);
    update(element, item);
  }
}

// Neighbours in this list are far apart in hue. Red and amber are kept for trouble.
const HUES = [255, 158, 315, 208, 118, 285, 345, 183, 138, 232];

function tinted(element, nodeId) {
  element.style.setProperty("--hue", HUES[(nodeId + HUES.length - 1) % HUES.length]);
  return element;
}

const facts = (pairs) => pairs.map(([name, value]) => el("div", el("dt", name), el("dd", value)));
const sum = (items, of) => items.reduce((total, item) => total + of(item), 0);

// ---- the view ----

const view = (() => {
  const STONES = 7, MANY_NODES = 12, MAP_ROW = 30;
  let shown = null, shownAt = 0, isOutage = false; // of the last document; the time is this machine's

  function showVerdict({ mood, headline, remedy, remarks }) {
    document.body.dataset.mood = mood;
    document.title = mood === "well" ? "Cairn" : `${headline} · Cairn`;
    setText(byId("verdict"), headline);
    setText(byId("remedy"), remedy);
    setText(byId("remarks"), remarks);
  }

  function showSummary(cluster) {
    const up = (nodes) => `${nodes.filter((node) => node.answered).length} of ${nodes.length}`;
    const gateways = cluster.nodes.filter((node) => node.gateway);
    const measured = cluster.ranges.filter((range) => !range.size_is_guess);
    const unmeasured = cluster.ranges.length - measured.length;
    showVerdict(words.verdict(cluster));
    setChildren(byId("totals"), ...facts([
      [isOutage ? "nodes answer" : "nodes up", up(cluster.nodes.filter((node) => !node.gateway))],
      ...(gateways.length > 0 ? [["gateways up", up(gateways)]] : []),
      ["more may fail", isOutage ? "?" : words.number(cluster.may_fail)],
      ["ranges", words.number(cluster.ranges.length)],
      [unmeasured > 0 ? `of data, plus ${words.count(unmeasured, "unmeasured range")}` : "of data",
       measured.every(({ clock }) => clock) ? "?" : words.bytes(sum(measured, (range) => range.size_bytes))],
      ["commands", words.rate(sum(cluster.ranges, (range) => range.commands_per_s))],
    ]));
  }

  // Each node with what the ranges say of it. `columns` are places in the order of keys.
  function withHoldings(cluster) {
    const nodes = new Map(cluster.nodes.map((node) => [node.id, {
      ...node, replicas: 0, leads: 0, load: 0, outvoted: 0, disputed: 0,
      columns: { follower: [], learner: [], leader: [] },
    }]));
    cluster.ranges.forEach((range, column) => {
      for (const replica of range.replicas) {
        const node = nodes.get(replica.node);
        if (!node) continue;
        node.columns[words.role(range, replica)].push(column);
        if (node.id === range.leader) node.load += range.commands_per_s;
        node.replicas++;
        if (replica.verdict) node[replica.verdict]++;
        if (node.id === range.leader) node.leads++;
      }
    });
    return [...nodes.values()];
  }

  // Every pile is crooked in its own way, and always in the same.
  function pile(nodeId) {
    const stones = [];
    for (let level = 0, ground = 108; level < STONES; level++) {
      const wobble = (salt) => Math.sin(nodeId * 12.9 + level * 7.7 + salt);
      const w = 35 - level * 4.1 + wobble(1) * 2.2, h = 9.2 - level * 0.55 + wobble(2) * 0.7;
      const x = 40 + wobble(3) * 2.6, y = ground - h, peak = x + wobble(4) * w * 0.3;
      stones.push(svg("path", { class: "stone", d:
        `M${x - w} ${y + 1}C${x - w} ${y - h * 0.6} ${peak - w / 2} ${y - h} ${peak} ${y - h}` +
        `S${x + w} ${y - h * 0.7} ${x + w} ${y + wobble(5) * 2}S${x + w * 0.6} ${y + h} ${x} ${y + h}` +
        `S${x - w} ${y + h * 0.9} ${x - w} ${y + 1}z` }));
      ground -= h * 2 - 1;
    }
    return svg("svg", { viewBox: "0 0 80 112", "aria-hidden": true },
               svg("ellipse", { class: "ground", cx: 40, cy: 107, rx: 39, ry: 4 }), ...stones);
  }

  function createNode(node) {
    const pick = el("button", `Node ${node.id}`);
    pick.addEventListener("click", () => tiles.pickNode(node.id));
    pick.setAttribute("aria-pressed", false);
    return tinted(el("li.node", pile(node.id), el("h3", pick), el("p.badges"), el("p.where"), el("dl")),
                  node.id);
  }

  function updateNode(card, node, mostReplicas) {
    const height = Math.ceil(node.replicas / mostReplicas * Math.min(STONES, mostReplicas));
    card.querySelectorAll(".stone").forEach((stone, level) =>
      stone.classList.toggle("laid", level < height));
    const isDrain = ["draining", "drained"].includes(node.state);
    const badges = [
      node.gateway && "gateway",
      node.state === "draining" && `${words.count(node.clients, "client")} left`,
      isDrain && node.storage,
      words.awaitsResume(node) && "awaits resume",
      node.standing === "draining" && !node.answered && "drained",
      node.standing === "leaving" && "leaving",
    ];
    const differences = [
      node.outvoted > 0 && `differs in ${words.count(node.outvoted, "range")}`,
      node.disputed > 0 && `disputed in ${words.count(node.disputed, "range")}`,
    ].filter(Boolean);
    card.classList.toggle("differs", differences.length > 0);
    card.classList.toggle("down", words.isImpaired(node));
    card.classList.toggle("drain", isDrain);
    setChildren(card.querySelector(".badges"),
      el("span.badge.health", words.health(node, isOutage),
         node.uptime_ms !== null && words.health(node) === "up" && ` ${words.duration(node.uptime_ms)}`),
      ...differences.map((text) => el("span.badge.difference", text)),
      ...badges.filter(Boolean).map((text) => el("span.badge.standing", text)));
    setChildren(card.querySelector(".where"),
      el("bdi.address", node.address),
      el("bdi.release", `release ${node.version || "unknown"}`),
      ...node.locality.split(",").filter(Boolean).map((tier) => el("bdi.tier", tier)));
    setChildren(card.querySelector("dl"), ...facts([
      ["replicas", words.number(node.replicas)],
      ["leads", words.number(node.leads)],
      ["load", node.answered ? words.rate(node.load) : "–"],
      ["CPU", node.answered ? `${node.cpu_percent}%` : "–"],
      ["disk free", node.answered && node.capacity_bytes ? words.bytes(node.capacity_bytes - node.used_bytes) : "–"],
    ]));
  }

  function showNodes(nodes) {
    const most = Math.max(1, ...nodes.map((node) => node.replicas));
    document.body.classList.toggle("many-nodes", nodes.length > MANY_NODES);
    reconcile(byId("nodes"), nodes, createNode, (card, node) => updateNode(card, node, most));
  }

  // A region is needed if some range has a majority of live voters, but none without the region.
  function isNeeded(ids, ranges) {
    return ranges.some((range) => {
      const voters = range.replicas.filter(({ learner }) => !learner), live = voters.filter(({ up }) => up);
      return 2 * live.length > voters.length &&
             2 * live.filter(({ node }) => !ids.includes(node)).length <= voters.length;
    });
  }

  function updateRegion(card, { id: name, members }, ranges) {
    const ids = members.map(({ id }) => id), up = members.filter(({ answered }) => answered).length;
    const leads = sum(members, (node) => node.columns.leader.length);
    const badges = [
      ranges.some(({ clock, leader }) => clock && ids.includes(leader)) && "leads the clock",
      members.every(({ standing }) => standing !== "active") && (leads ? "evacuating" : "evacuated"),
      isNeeded(ids, ranges) && "needed for quorum",
    ];
    card.classList.toggle("down", up === 0);
    setChildren(card,
      el("h3", el("bdi", name)),
      el("p.badges", el("span.badge.health", up ? `${up} of ${members.length} up` : isOutage ? "unreachable" : "down"),
         ...badges.map((text) => text && el("span.badge.standing", text))),
      el("dl", ...facts([
        ["node IDs", ids.join(", ")],
        ["replicas", words.number(sum(members, (node) => node.replicas))],
        ["leads", words.number(sum(members, (node) => node.leads))],
        ["load", words.rate(sum(members, (node) => node.load))],
      ])));
  }

  function showRegions(nodes, ranges) {
    const regionOf = (node) => /^region=([^,]+)/.exec(node.locality)?.[1];
    const regions = [...new Set(nodes.map(regionOf))].filter(Boolean).map((id) =>
      ({ id, members: nodes.filter((node) => regionOf(node) === id) }));
    byId("of-regions").hidden = regions.length < 2;
    reconcile(byId("regions"), regions, () => el("li.panel.region"),
              (card, region) => updateRegion(card, region, ranges));
  }

  // A replica on the map, as a piece of a path: `pitch` pixels are its range's.
  function mapMark(column, pitch, height) {
    const gap = pitch < 4 ? 0 : Math.min(4, pitch / 5), width = Math.max(0.6, pitch - gap);
    const x = (column * pitch + gap / 2).toFixed(1), top = (MAP_ROW - height) / 2;
    if (gap === 0) return `M${x} ${top}h${width}v${height}h${-width}z`;
    const r = Math.min(6, width / 2, height / 2), across = width - 2 * r, down = height - 2 * r;
    const corner = (dx, dy) => `a${r} ${r} 0 0 1 ${dx} ${dy}`;
    return `M${x} ${top + r}${corner(r, -r)}h${across}${corner(r, r)}v${down}` +
           `${corner(-r, r)}h${-across}${corner(-r, -r)}z`;
  }

  // A row is three paths, however many ranges there are.
  function showMap(nodes, columnCount, width) {
    const create = (node) => tinted(el("div.row", el("b", String(node.id)), svg("svg",
      { preserveAspectRatio: "none" },
      ...Object.keys(node.columns).map((role) => svg("path", { class: role })))), node.id);
    reconcile(byId("map"), nodes, create, (row, node) => {
      row.classList.toggle("down", !node.answered);
      row.lastChild.setAttribute("viewBox", `0 0 ${width} ${MAP_ROW}`);
      for (const [role, columns] of Object.entries(node.columns)) {
        const mark = (column) => mapMark(column, width / columnCount, role === "follower" ? 8 : 22);
        const path = row.querySelector(`.${role}`), outline = columns.map(mark).join("");
        if (path.getAttribute("d") !== outline) path.setAttribute("d", outline);
      }
    });
  }

  function createEvent(event) {
    const [sign, sentence] = words.event(event), aside = words.aside(event);
    const mark = el("span.sign", sign);
    mark.setAttribute("aria-hidden", true);
    const item = el("li", mark, el("p", el("bdi", sentence), aside && el("small", aside)),
                    el("time", words.clock(event.at_ms)));
    item.dataset.kind = event.kind;
    return event.node ? tinted(item, event.node) : item;
  }

  function showEvents(cluster) {
    // A node that was restarted counts from 1 again.
    const keyed = cluster.events.map((event) => ({ ...event, id: `${event.at_ms}-${event.id}` }));
    setText(byId("events-note"), words.eventsNote(cluster));
    reconcile(byId("events"), keyed, createEvent);
  }

  // Cells are updated in place, so that a selection survives.
  const fillRow = (row, texts) => texts.forEach((text, at) => setUserText(row.cells[at] ?? row.insertCell(), text));

  function showStatements() {
    const statements = byId("by-slowest").ariaPressed === "true" ? shown.slowest : shown.statements;
    reconcile(byId("statements"), statements ?? [], () => el("tr"), (row, { query, calls, rows, retries, total_us, max_us }) =>
      fillRow(row, [...[total_us, total_us / (calls || 1), max_us].map(words.elapsed),
                    ...[calls, rows, retries].map(words.number), query]));
  }

  // The sessions that block others without waiting themselves come first: they are the cause.
  function showSessions(cluster) {
    const sessions = (cluster.sessions ?? []).map((session) => {
      const blocked = cluster.sessions.filter(({ blockers }) => blockers.includes(session.id)).length;
      return { ...session, blocked, isCause: blocked > 0 && !session.awaits_lock };
    }).sort((a, b) => b.isCause - a.isCause);
    setText(byId("sessions-note"), words.sessions(cluster));
    reconcile(byId("sessions"), sessions, () => el("tr"), (row, session) => {
      const { id, node, user, database, query, truncated, elapsed_us: us } = session;
      row.className = session.isCause ? "blocks" : session.awaits_lock ? "waits" : "";
      fillRow(row, [us < 60e6 ? words.elapsed(us) : words.duration(us / 1000),
                    words.session(session, session.blocked, cluster.sessions_omitted > 0),
                    String(id), String(node), user, database, truncated ? `${query} ...` : query]);
    });
  }

  // A leader that hands over leaves a gap of milliseconds, and a rebalance has hundreds of them. So
  // while all its replicas answer, a range is only "electing" until a second look finds no leader.
  let ledBefore = new Set();
  function excuseHandOvers(cluster) {
    const leaderless = new Set();
    for (const range of cluster.ranges.filter(({ state }) => state === "leaderless")) {
      if (ledBefore.has(range.id) && range.replicas.every(({ up }) => up)) range.state = "electing";
      else leaderless.add(range.id);
    }
    ledBefore = new Set(cluster.ranges.filter(({ leader }) => leader).map(({ id }) => id));
    const answering = new Set(cluster.nodes.filter(({ answered }) => answered).map(({ id }) => id));
    cluster.events = cluster.events.filter(({ kind, range, other }) =>
      kind !== "leaderless" || leaderless.has(range) || !answering.has(other));
  }

  function show(cluster) {
    excuseHandOvers(cluster);
    [shown, shownAt, isOutage] = [cluster, Date.now(), Boolean(words.outage(cluster))];
    const nodes = withHoldings(cluster);
    document.querySelector("main").hidden = false;
    const mapWidth = byId("map").clientWidth; // now, while that needs no new layout
    showSummary(cluster);
    chart.record(cluster, nodes);
    showRegions(nodes, cluster.ranges);
    showNodes(nodes);
    showMap(nodes, cluster.ranges.length, mapWidth);
    showEvents(cluster);
    showSessions(cluster);
    showStatements();
    tiles.show(cluster);
  }

  function createOther({ address }) {
    const link = el("a");
    link.href = `//${address}/`;
    return el("li", link);
  }

  // How fresh the picture is: "waiting", "live", "paused" or "lost". Unless it is live, what is on
  // the page stays, but must not pass for the present. A pause keeps the headline, for reading.
  function showLink(link, text) {
    document.body.dataset.link = link;
    setText(byId("link"), text);
    if (link === "paused") document.title = "Paused · Cairn";
    if (link === "live" || link === "paused" || !shown) return;
    showVerdict({ mood: "unknown", headline: "The state of the cluster is unknown.", remedy: "",
                  remarks: `The rest of this page is as of ${words.clock(shownAt)}.` });
  }

  // `others` are nodes to link to; one whose address is more than a host and a port gets no link.
  function showAlarm(alarm, others = []) {
    setText(byId("silence"), alarm);
    reconcile(byId("others"), others.filter(({ address }) => /^([\w.-]+|\[[\da-f:.]+\]):\d+$/i.test(address)), createOther,
              (item, { id, answered }) => setText(item.firstChild, `Open node ${id}${answered ? "" : " (did not answer)"}`));
  }

  // The alarm floats above the page, and must not cover the control that has the focus.
  new ResizeObserver(([{ target: alarm }]) => {
    const focused = document.querySelector("main :focus-visible"), box = focused?.getBoundingClientRect();
    document.documentElement.style.scrollPaddingTop = `${alarm.offsetHeight + 16}px`;
    if (box?.bottom > 0 && box.top < alarm.getBoundingClientRect().bottom) focused.scrollIntoView();
  }).observe(document.querySelector(".alarm"));

  byId("by-slowest").addEventListener("click", ({ target }) => {
    target.ariaPressed = target.ariaPressed !== "true";
    showStatements();
  });

  return { show, showLink, showAlarm };
})();
