// dashboard_words.js - the cluster's document (cluster_json.h) in English. Pure: nothing here knows
// of a page.
"use strict";

const words = {
  number: new Intl.NumberFormat("en-US").format,
  count: (n, noun) => `${words.number(n)} ${noun}${n === 1 ? "" : "s"}`,
  list: (items) => new Intl.ListFormat("en-GB").format(items.map(String)),
  clock: (ms) => new Date(ms).toTimeString().slice(0, 8),
  rate: (perSecond) => `${words.number(perSecond)}/s`,

  bytes(n) {
    const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
    let unit = 0;
    for (; n >= 1000 && unit < units.length - 1; unit++) n /= 1024;
    return `${n.toFixed(unit > 0 && n < 10 ? 1 : 0)} ${units[unit]}`;
  },

  size: (range) => range.size_is_guess ? "unmeasured" : words.bytes(range.size_bytes),

  elapsed: (us) => us < 1e6 ? `${(us / 1e3).toFixed(2)} ms` : `${(us / 1e6).toFixed(1)} s`,

  duration(ms) {
    const seconds = Math.floor(ms / 1000), minutes = Math.floor(seconds / 60);
    const hours = Math.floor(minutes / 60), days = Math.floor(hours / 24);
    if (days > 0) return `${days} d ${hours % 24} h`;
    if (hours > 0) return `${hours} h ${minutes % 60} min`;
    return minutes > 0 ? `${minutes} min` : `${seconds} s`;
  },

  // ---- nodes ----

  // Without a majority, gossip's verdict on a node is only one side's.
  health(node, isOutage) {
    if (node.answered) return node.state ?? node.storage ?? "up";
    if (isOutage) return "unreachable";
    return { dead: "down", suspect: "suspected" }[node.health] ?? "unreachable";
  },

  isImpaired: ({ answered, storage, state }) => !answered || Boolean(storage) || ["cut off", "stopping"].includes(state),

  // A drain moves leaderships, which the standing records, and clients, which the node itself reports.
  // After a restart or an evacuation the node accepts clients, and only the standing remains.
  awaitsResume: ({ answered, state, standing }) =>
    answered && standing === "draining" && !["draining", "drained", "stopping"].includes(state),

  // ---- sessions ----

  // `blocked` is the number of listed sessions that wait for this one.
  session({ state, awaits_lock, blockers }, blocked, isListPartial) {
    const own = blockers.length > 0 ? `waits for pid ${blockers.join(", ")}`
              : awaits_lock ? "waits for a lock" : state === "active" ? "running" : state;
    return blocked > 0 ? `${own}; blocks ${isListPartial ? "at least " : ""}${words.count(blocked, "session")}` : own;
  },

  sessions({ sessions, sessions_omitted: omitted, sessions_missing_nodes: missing }) {
    if (!sessions) return "Not known yet.";
    return [sessions.length > 0 ? `${words.count(sessions.length, "session")}, from pg_stat_activity. ` +
                                  "An idle session shows its last statement."
                                : `Nothing is running${missing > 0 ? " on the nodes that answer" : ""}.`,
            omitted > 0 && `Not shown: ${words.count(omitted, "more session")}.`,
            missing > 0 && `The sessions of ${words.count(missing, "node")} are unknown.`].filter(Boolean).join(" ");
  },

  // ---- ranges ----

  // As in the commands (cli_range_name.h).
  id: (id) => `${id}${{ 1: " (system)", 2: " (clock)" }[id] ?? ""}`,
  name: (range) => `Range ${words.id(range.id)}`,
  from: (range) => (range.clock ? "issues timestamps," : range.from || "first key"),
  to: (range) => (range.clock ? "holds no keys" : range.to || "last key"),
  span: (range) => `${words.from(range)} ${range.clock ? "" : "to "}${words.to(range)}`,
  lag: ({ replicas }) => replicas.some(({ lag }) => lag === null) ? "unknown"
                       : words.number(Math.max(0, ...replicas.map(({ lag }) => lag))),

  role(range, replica) {
    if (replica.node === range.leader) return "leader";
    return replica.learner ? "learner" : "follower";
  },

  // The worst that is true of a range: its state, or "differing".
  condition: ({ state, verdict }) => verdict && state !== "leaderless" ? "differing" : state,

  // Short enough for the corner of a tile; "" if all is well.
  state(range) {
    const up = range.replicas.filter((replica) => replica.up && !replica.learner).length;
    return { leaderless: "no leader", differing: "differs", under_replicated: `${up} of ${range.wanted}`,
             moving: "moving", electing: "electing" }[words.condition(range)] ?? "";
  },

  // What is wrong with a replica, to follow its role; "" if nothing is.
  trouble: ({ up, verdict }) => (up ? "" : ", not answering") +
    ({ outvoted: ", differs from the majority", disputed: ", differs with no majority" }[verdict] ?? ""),

  // All that a tile shows, for those who hear it.
  range(range) {
    const replicas = range.replicas.map((replica) =>
      `${words.role(range, replica)} on node ${replica.node}${words.trouble(replica)}`);
    const state = words.state(range) + (words.condition(range) === "under_replicated" ? " replicas" : "");
    return [words.name(range), state, range.contents, words.span(range), ...replicas, words.size(range),
            `lag ${words.lag(range)}`].filter(Boolean).join(", ");
  },

  // ---- the whole ----

  // {headline, remedy} if some range has no majority among the nodes that answer; otherwise null.
  // A silent node may be dead, or serving beyond a network fault. Then a restart could stop the only
  // majority, so neither an outage is claimed nor a restart advised.
  outage({ node: self, nodes, ranges, gaps }) {
    const silent = nodes.filter(({ answered, gateway }) => !answered && !gateway).map(({ id }) => id);
    const lost = ranges.map((range) => {
      const voters = range.replicas.filter(({ learner }) => !learner).map(({ node }) => node);
      const absent = voters.filter((id) => silent.includes(id));
      return { range, absent, spare: Math.floor((voters.length - 1) / 2) };
    }).filter(({ absent, spare }) => absent.length > spare);
    // Every statement needs the timestamp oracle and the system range, which both lack a first key.
    const essential = ranges.filter((range) => !range.from && !lost.some((one) => one.range === range));
    // The voters of a range that no node reports are unknown: any silent node may be needed.
    const isUnreported = gaps > 0 || !ranges.some(({ clock }) => clock);
    if (silent.length === 0 || (lost.length === 0 && !isUnreported)) return null;

    const ids = silent.filter((id) => isUnreported || lost.some(({ absent }) => absent.includes(id)));
    const needed = ids.length - (isUnreported ? 0 : Math.min(...lost.map(({ spare }) => spare)));
    const which = needed === 1 ? `node ${ids.join(" or ")}`
                : `${needed < ids.length ? `any ${needed} of ` : ""}nodes ${words.list(ids)}`;
    // The outage is total if an essential range is lost, or if all others are.
    const isWhole = essential.length < 2 || (gaps === 0 && lost.length === ranges.length - essential.length);
    const others = silent.length > 4 ? `${silent.length} nodes`
                 : `node${silent.length > 1 ? "s" : ""} ${words.list(silent)}`;
    const isCutOff = nodes.some(({ id, state }) => id === self && state === "cut off");
    const sql = isCutOff ? " It refuses SQL." : isWhole ? " It cannot serve SQL." : "";
    return {
      headline: (isWhole ? `Node ${self} cannot reach ${others}.` : `Node ${self} cannot reach part of the data.`) + sql,
      remedy: `The database may still be serving through other nodes: open their pages. Node ${self} needs ${which}. ` +
              "Start the nodes that have stopped, or repair the network. Do not stop or restart a node that is running.",
    };
  },

  // Whether clients are served although nodes are silent, when every range still has a majority.
  service({ nodes, ranges }) {
    const isSilent = (id) => nodes.some((node) => node.id === id && !node.answered);
    const waiting = ranges.filter(({ leader }) => !leader || isSilent(leader));
    if (waiting.length === 0) {
      const isFull = nodes.some(({ answered, storage }) => answered && storage === "disk full");
      return ["poor", isFull ? "The database is still serving, but writes may fail." : "The database is still serving."];
    }
    const isWhole = waiting.some(({ from }) => !from);
    return ["bad", `${isWhole ? "The" : "Part of the"} database is waiting for an election.`];
  },

  // The worst that is true, or whether the database serves if a node is silent; what would end an outage
  // or a difference between replicas; and the rest: {mood, headline, remedy, remarks}.
  verdict(cluster) {
    const outage = words.outage(cluster), said = outage ? [["bad", outage.headline]] : [];
    const ranges = (mood, applies, one, many) => {
      const found = cluster.ranges.filter(applies);
      const subject = found.length === 1 ? words.name(found[0]) : words.count(found.length, "range");
      if (found.length > 0) said.push([mood, `${subject} ${found.length === 1 ? one : many}.`]);
    };
    const nodes = (mood, applies, what) => {
      const ids = cluster.nodes.filter(applies).map((node) => node.id);
      const subject = ids.length > 4 ? `${ids.length} nodes are`
                    : ids.length > 1 ? `Nodes ${words.list(ids)} are` : `Node ${ids[0]} is`;
      if (ids.length > 0) said.push([mood, `${subject} ${what}.`]);
    };
    const inState = (state) => (range) => range.state === state;
    const differs = cluster.ranges.some(({ verdict }) => verdict);
    if (cluster.gaps > 0 && !outage) said.push(["bad", "Some keys are unavailable."]);
    if (said.length === 0 && cluster.nodes.some(({ answered }) => !answered)) said.push(words.service(cluster));
    if (!outage) ranges("bad", inState("leaderless"), "has no leader", "have no leader");
    ranges("bad", ({ verdict }) => verdict, "has replicas that differ", "have replicas that differ");
    nodes("poor", (node) => !node.answered, "not answering");
    if (!outage) ranges("poor", inState("under_replicated"), "is under-replicated", "are under-replicated");
    nodes("poor", (node) => node.state === "cut off", "cut off");
    nodes("poor", (node) => node.storage === "damaged", "damaged");
    nodes("poor", (node) => node.storage === "disk full", "out of disk space");
    nodes("poor", (node) => node.storage === "low on disk", "low on disk space");
    for (const warning of new Set(cluster.nodes.flatMap((node) => node.warnings ?? [])))
      said.push(["poor", `${warning[0].toUpperCase()}${warning.slice(1)}.`]);
    ranges("busy", inState("moving"), "is being moved", "are being moved");
    ranges("busy", inState("electing"), "is electing a leader", "are electing leaders");
    const clients = cluster.nodes.reduce((total, node) => total + (node.state === "draining" ? node.clients : 0), 0);
    nodes("busy", (node) => node.state === "draining", `draining${clients > 0 ? `, with ${words.count(clients, "client")} left` : ""}`);
    nodes("busy", (node) => node.state === "drained" || (!node.answered && node.standing === "draining"), "drained");
    const resumable = cluster.nodes.filter(words.awaitsResume);
    nodes("busy", words.awaitsResume, "taking no leaderships after a drain: run cairn node resume " +
                                      (resumable.length === 1 ? resumable[0].id : "for each"));
    nodes("busy", (node) => node.state === "stopping", "stopping");
    nodes("busy", (node) => node.standing === "leaving", "leaving");
    const isSafe = !outage && !differs && cluster.gaps === 0 &&
                   cluster.ranges.every(({ state, leader }) => leader && state !== "under_replicated");
    if (said.length === 0) said.push(["well", "The cluster is healthy."]);
    if (isSafe) said.push(["well", "Every range has a leader and all its replicas."]);
    const stuck = cluster.sessions?.filter(({ blockers, elapsed_us }) => blockers.length > 0 && elapsed_us > 1e6).length;
    const bound = cluster.sessions_omitted > 0 ? "At least " : "";
    if (stuck) said.push(["busy", `${bound}${words.count(stuck, "session")} ${stuck === 1 ? "is" : "are"} waiting for a lock.`]);
    const [[mood, headline], ...rest] = said.sort(([a], [b]) => (b === "bad") - (a === "bad"));
    const remedy = outage?.remedy ?? (differs ? "Run cairn check, and read \"Replicas differ\" in the runbook." : "");
    return { mood, headline, remedy, remarks: rest.map(([, sentence]) => sentence).join(" ") };
  },

  // ---- events ----

  // [the sign in the margin, the sentence]
  event({ kind, range: id, node, other, text }) {
    const range = `range ${words.id(id)}`, Range = words.name({ id });
    switch (kind) {
      case "election":
        return ["★", `Node ${node} now leads ${range}` +
                     (other && other !== node ? `, after node ${other}` : "")];
      case "leaderless": return ["!", `${Range} has lost its leader, node ${other}`];
      case "split": return ["÷", `${Range} split off from range ${words.id(other)} at ${text}`];
      case "merge": return ["∪", `${Range} absorbed range ${other}, which began at ${text}`];
      case "learner": return ["◌", `Node ${node} is getting a copy of ${range}`];
      case "move":
        if (!other) return ["→", `${Range} has a new replica on node ${node}`];
        if (!node) return ["→", `${Range} has left node ${other}`];
        return ["→", `${Range} moved from node ${other} to node ${node}`];
      case "join": return ["+", `Node ${node} joined`];
      case "silence": return ["×", `Node ${node} stopped answering`];
      case "return": return ["✓", `Node ${node} is answering`];
      case "standing": return ["§", `Node ${node} is now ${text}`];
      default: return ["·", kind];
    }
  },

  // A node keeps its events in memory, and collects them only while somebody watches.
  eventsNote({ node: self, nodes, events }) {
    const uptime = nodes.find(({ id }) => id === self)?.uptime_ms;
    return (events.length > 0 ? "" : "No events yet. Elections, splits, merges and moves will appear here. ") +
           `Node ${self} started or restarted${uptime ? ` ${words.duration(uptime)} ago` : ""}, ` +
           "and this list began with the first visit after that.";
  },

  // What an event stands for beside itself; "" if nothing.
  aside({ more, at_ms, after_ms }) {
    const unwatched = at_ms - after_ms > 15000;
    return [more > 0 && `and ${words.number(more)} more like it`,
            unwatched && `happened up to ${words.duration(at_ms - after_ms)} earlier`]
      .filter(Boolean).join(", ");
  },
};
