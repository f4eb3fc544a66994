/* live.js - the cluster of live.h on a page: a pile of stones for each node, the links between them, a terminal.
 *
 * Each element .cairn-live becomes one. Its <pre class="steps"> holds a scenario, written as
 * exercises/AUTHORING.md says: lines that begin with "#" speak to the reader, the others are commands of
 * live.h. What stands above the first "#" is done before the reader looks.
 *
 * cluster.js, the database itself, lies beside this file. Where it was not built, replay.js plays a recording. */
(() => {
  "use strict";
  const here = document.currentScript.src.replace(/[^/]*$/, "");
  const still = matchMedia("(prefers-reduced-motion: reduce)");
  const SEED = 7;
  const STATEMENT = /^(sql|pipe|repeat \d+) +([^\s@]+)(?:@(\S+))? *(.*)$/; // how, who, at which node, what
  const TYPED_COMMAND = /^((crash|start|cut|heal|stop|run|skew|split|merge|move|transfer|draw|versions|keys|cache|votes)\b(?!.*;)|(sql|pipe|repeat) |show (ranges|votes|gossip|messages|raft|routing)$)/;
  const REFUSAL = /: no$|rejected|WRONG_RANGE|NOT_LEADER|ERROR/; // of a message's label
  const HELP = `SQL goes to the node you chose. As another client: sql bob@2 BEGIN;
crash 2 · start 2 · cut 1 3 · cut 1 · heal
show raft · show ranges · show gossip · versions 1 · split /101/1/5
SHOW TABLES · SHOW COLUMNS FROM stones · EXPLAIN SELECT …`;
  const STONES = 5; // shown of each log: the newest
  const PACE = 1 / 3, SLOW_PACE = 1 / 25; // virtual time for each moment that passes here
  const LABEL_PACE = 1 / 160; // while a message with a label is on its way, so that it can be read
  const HELD_WAY = 0.36, STILL_WAY = 0.7; // how far along its link a message stands: behind a cut, and with reduced motion
  const TIMEOUT_MAX_MS = 500; // of an election: a full bar
  const PATIENCE_MS = 1200; // for an answer; then time runs as on a real machine
  const HURRY_AFTER_MS = 4000, HURRIED_PACE = 3; // and then faster
  const REST_AFTER_MS = 60000; // without a touch: then the cluster's time stands still
  const WATCH_MS = 1000, WATCH_PATIENCE_MS = 3000; // of virtual time: between two documents for the dashboard, and for one

  let cluster = null; // the script's module, one for all elements
  let slots = 0;

  function make(tag, attributes = {}, ...children) {
    const svg = ["svg", "path", "circle", "g", "ellipse", "text"].includes(tag);
    const element = svg ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
    for (const [name, value] of Object.entries(attributes)) {
      if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
      else if (value !== false && value != null) element.setAttribute(name, value === true ? "" : value);
    }
    element.append(...children);
    return element;
  }

  function loadCluster() {
    cluster = cluster || new Promise((resolve, reject) => {
      const script = make("script", { src: here + "cluster.js" });
      script.onload = () => window.CairnCluster().then(resolve, reject);
      script.onerror = () => reject(new Error("not built"));
      document.head.append(script);
    });
    return cluster;
  }

  /* [{say, lines}]; the first has no words: it is done before the reader looks. */
  function parseSteps(text) {
    const steps = [{ say: "", lines: [] }];
    for (const line of text.split("\n").map((each) => each.trim()).filter(Boolean)) {
      const last = steps[steps.length - 1];
      if (line.startsWith("!=")) continue; // only the tests and the recorder check these: a reader may cause anything
      if (!line.startsWith("#")) last.lines.push(line);
      else if (last.say && !last.lines.length) last.say += " " + line.slice(1).trim();
      else steps.push({ say: line.slice(1).trim(), lines: [] });
    }
    return steps;
  }

  /* The shape of a stone: the same for the same entry. */
  function stonePath(index) {
    const noise = (k) => (((index * 7919 + k * 104729) % 97) / 97 - 0.5);
    const x = 46 + noise(1) * 6, y = 9.5 + noise(2) * 1.6, lean = noise(3) * 5, belly = noise(4) * 4;
    return `M${-x} ${lean / 2} C${-x} ${-y * 1.15} ${-x * 0.55 + belly} ${-y} ${belly} ${-y} ` +
      `S${x} ${-y * 1.1} ${x} ${-lean / 2} S${x * 0.6} ${y} 0 ${y} S${-x} ${y * 1.1} ${-x} ${lean / 2}Z`;
  }

  class Live {
    constructor(root) {
      this.root = root;
      const steps = root.querySelector(".steps");
      this.steps = parseSteps(steps ? steps.textContent : "");
      this.step = 1;
      this.pending = []; // the lines of that step that are still to come
      this.ids = this.steps[0].lines.some((line) => /^cluster .*nodes=4/.test(line)) ? [1, 2, 3, 4] : [1, 2, 3];
      this.labelled = this.steps[0].lines.some((line) => /^show (raft|votes|routing)$/.test(line));
      this.slot = slots++;
      this.node = 1;
      this.history = [];
      this.shown = 0; // in the history
      this.flying = new Map(); // messages on the links, by number
      this.said = {}; // of each node: what the story told last
      this.touched = performance.now();
      this.draw();
    }

    /* ---- what there is to see -------------------------------------------------------------------- */

    draw() {
      this.fallback = [...this.root.childNodes];
      this.piles = {};
      this.wires = {};
      const nodes = make("div", { class: "nodes", role: "list" }, ...this.ids.map((id) => this.drawNode(id)));
      const links = this.ids.slice(0, -1).flatMap((apart) => this.ids.slice(apart).map((b) => [b - apart, b]));
      this.svg = make("svg", { class: "wires", "aria-hidden": "true" });
      this.links = make("div", { class: "links" }, this.svg, ...links.map((link) => this.drawLink(link)));
      this.story = make("p", { class: "story", role: "status" }, "The nodes are starting …");
      this.pace = make("button", { class: "pace", type: "button", "aria-pressed": "false", onclick: () => this.toggleSlow() }, "Slow motion");
      this.table = make("table", { class: "view", hidden: true });
      const stones = document.querySelector(".cover") // the front page assumes no knowledge of Raft
        ? "Each pile is one machine's copy of the data, and each stone is a change. The flag marks the leader, which puts the changes in order. "
        : "A stone is a log entry, coloured by its term and hollow until it is committed. The flag marks the leader. ";
      const key = make("p", { class: "key" }, stones, this.labelled ? "Time slows down for labelled messages." : "Dots are messages.");
      this.stage = make("div", { class: "stage" }, make("div", { class: "caption" }, this.story, this.pace), nodes, this.links, this.table, key);
      this.say = make("p", {});
      this.go = make("button", { class: "go", type: "button", onclick: () => this.nextStep() }, "…");
      // Invisible copies of all steps reserve the height of the tallest, so that no caption resizes the terminal.
      const spacers = this.steps.slice(1).map((step) => make("div", { class: "spacer" },
        make("p", {}, step.say), make("span", { class: "go", hidden: !step.lines.length }, this.commandsOf(step))));
      this.hint = make("div", { class: "try" }, make("div", {}, this.say, this.go), ...spacers);
      this.out = make("div", { class: "out", role: "log", tabindex: "0", "aria-label": "Answers" });
      this.picks = this.ids.map((id) => make("button", { type: "button", "aria-pressed": String(id === 1), "aria-label": `Ask node ${id}`, onclick: () => { this.pick(id); this.input.focus(); } }, String(id)));
      this.input = make("input", {
        type: "text", autocomplete: "off", autocapitalize: "off", spellcheck: "false", enterkeyhint: "send",
        "aria-label": "SQL, or a command such as crash 2", placeholder: "SQL, or: help", onkeydown: (event) => this.onKey(event),
      });
      this.stop = make("button", { class: "quiet", type: "button", hidden: true, "aria-label": "Stop waiting for the answer", onclick: () => this.giveUp() }, "Stop");
      const line = make("form", { class: "line", onsubmit: (event) => { event.preventDefault(); this.enter(); } },
        make("span", { class: "picks", role: "group", "aria-label": "Which node to ask" }, make("span", { "aria-hidden": "true" }, "node"), ...this.picks),
        make("span", { class: "mark", "aria-hidden": "true" }, "=>"), this.input, this.stop);
      this.terminal = make("div", { class: "terminal" }, this.out, line);
      this.log = make("pre", { class: "log", tabindex: "0" });
      const ontoggle = () => { this.log.scrollTop = this.log.scrollHeight; };
      const details = make("details", { class: "said", ontoggle }, make("summary", { class: "what" }, "The nodes' logs"), this.log);
      const board = make("div", { class: "board" }, this.stage, make("div", { class: "desk" }, this.hint, this.terminal));
      this.root.replaceChildren(board, details, this.drawDashboard());
      this.root.classList.add("drawn");
      this.root.classList.toggle("labelled", this.labelled);
      this.root.dataset.nodes = this.ids.length;
      this.offer();
      this.print("Type SQL here, or press the button above.", "note");
      this.root.addEventListener("pointerdown", () => this.touch());
      this.root.addEventListener("keydown", () => this.touch());
      new ResizeObserver(() => this.placeWires()).observe(this.links);
      new ResizeObserver(() => { this.out.scrollTop = this.out.scrollHeight; }).observe(this.out);
      new IntersectionObserver((entries) => { this.visible = entries[0].isIntersecting; this.wake(); }).observe(this.root);
    }

    drawNode(id) {
      const pile = { stones: new Map() };
      pile.group = make("g", {});
      pile.flag = make("path", { class: "flag", d: "M0 0V-30M0 -30L21 -23L0 -16" });
      pile.svg = make("svg", { viewBox: "0 0 120 146", "aria-hidden": "true" }, make("path", { class: "ground", d: "M4 141H116" }), pile.group, pile.flag);
      pile.role = make("span", { class: "role" }, "starting");
      pile.facts = make("span", { class: "facts" }, "\u00a0");
      pile.power = make("button", { type: "button", onclick: () => this.power(id) }, "Crash");
      pile.zone = make("span", { class: "zone" });
      pile.timer = make("span", { class: "timer", hidden: !this.steps[0].lines.includes("show raft") }, "election timer");
      pile.item = make("div", { "data-node": id, role: "listitem" }, pile.svg, make("strong", {}, `Node ${id}`), pile.zone, pile.role, pile.facts, pile.timer, pile.power);
      this.piles[id] = pile;
      return pile.item;
    }

    drawLink([a, b]) {
      const wire = { a, b, path: make("path", { class: "wire" }), dots: make("g", {}) };
      wire.button = make("button", { type: "button", "aria-pressed": "false", "aria-label": `Cut the link between nodes ${a} and ${b}`, onclick: () => this.toggleLink(a, b) }, "cut");
      this.svg.append(wire.path, wire.dots);
      this.wires[`${a}${b}`] = wire;
      return wire.button;
    }

    /* The page that a real node serves, in a frame that is loaded when it is first opened. */
    drawDashboard() {
      const frame = make("iframe", { title: "The cluster's dashboard", onload: () => { if (frame.src) this.dashboard = frame.contentWindow; } });
      const ontoggle = () => { frame.src ||= here + "dashboard/dashboard.html"; };
      addEventListener("message", ({ source, data }) => {
        if (source === frame.contentWindow) frame.style.height = `${data.height}px`;
      });
      this.watchAt = 0;
      this.unwatched = [...this.ids];
      return this.watching = make("details", { class: "said watch", ontoggle }, make("summary", { class: "what" }, "What the chosen node shows on its dashboard"), frame);
    }

    /* Only while it is open: a node that is watched sends messages of its own. A node's feed begins with its first look, so each
     * is asked once at the start: the chosen one may be the next to crash. */
    feedDashboard() {
      if (!this.dashboard || !this.watching.open) return;
      const answer = this.text("_page_document");
      if (answer) {
        this.dashboard.postMessage(JSON.parse(answer), "*");
        this.watchAt = this.state.ms + (this.unwatched.length ? 0 : WATCH_MS);
      } else if (this.state.ms >= this.watchAt) {
        this.unwatched = this.unwatched.filter((id) => this.state.nodes[id - 1].up);
        const trouble = this.command(`watch ${this.unwatched.shift() || this.node}`);
        if (trouble) this.dashboard.postMessage({ trouble }, "*");
        this.watchAt = this.state.ms + (trouble ? WATCH_MS : WATCH_PATIENCE_MS);
      }
    }

    /* Links are curves from one node's column to another's, in pixels. */
    placeWires() {
      const width = this.links.clientWidth, top = 6;
      const at = (id) => width * (2 * id - 1) / (2 * this.ids.length);
      for (const wire of Object.values(this.wires)) {
        const apart = wire.b - wire.a, inset = apart > 1 ? 0 : 12;
        const from = at(wire.a) + inset, to = at(wire.b) - inset, deep = (this.ids.length > 3 ? [26, 76, 126] : [34, 104])[apart - 1];
        wire.curve = { from, to, top, deep };
        wire.path.setAttribute("d", `M${from} ${top}C${from} ${top + deep} ${to} ${top + deep} ${to} ${top}`);
        wire.button.style.left = `${(from + to) / 2}px`;
        wire.button.style.top = `${top + deep * 0.75}px`;
      }
    }

    pointOn({ from, to, top, deep }, t) {
      const u = 1 - t;
      return [from * (u * u * u + 3 * u * u * t) + to * (3 * u * t * t + t * t * t), top + deep * 3 * u * t];
    }

    /* ---- the cluster ----------------------------------------------------------------------------- */

    async start() {
      try {
        this.module = await loadCluster();
      } catch (problem) {
        this.showFallback();
        return;
      }
      this.module._page_open(this.slot, SEED);
      this.ready = true;
      for (const line of this.steps[0].lines) this.fastForward(line);
      this.text("_page_answer");
      this.look();
      this.root.dataset.ready = "yes";
      this.offer();
      this.wake();
    }

    showFallback() {
      this.root.classList.remove("drawn");
      this.root.replaceChildren(...this.fallback);
    }

    text(call) { return this.module.UTF8ToString(this.module[call](this.slot)); }

    /* Empty, or why it was refused. */
    command(line) {
      this.module.stringToUTF8(line, this.module._page_line(), 65536);
      this.module._page_do(this.slot);
      return this.text("_page_refusal");
    }

    /* Before the reader looks: the answer is waited for at once. */
    fastForward(line) {
      const refusal = this.command(line);
      if (refusal) this.print(refusal, "error");
      for (let ms = 0; ms < 10000 && JSON.parse(this.text("_page_state")).asking; ms += 20) this.module._page_run(this.slot, 20);
    }

    wake() {
      if (this.ready && this.visible && !this.frame) {
        this.before = performance.now();
        this.frame = requestAnimationFrame((now) => this.onFrame(now));
      }
    }

    touch() {
      this.touched = performance.now();
      this.wake();
    }

    paceAt(now) {
      const waited = this.asking ? now - this.askedAt : 0;
      if ([...this.flying.values()].some((each) => each.label)) {
        this.askedAt = now;
        return LABEL_PACE;
      }
      return this.slow ? SLOW_PACE : waited > HURRY_AFTER_MS ? HURRIED_PACE : waited > PATIENCE_MS && !this.labelled ? 1 : PACE;
    }

    onFrame(now) {
      const passed = Math.min(now - this.before, 50);
      this.before = now;
      this.frame = 0;
      if (this.broken) return;
      try {
        this.module._page_run(this.slot, passed * this.paceAt(now));
        this.look(now);
        this.goOn();
      } catch (problem) {
        this.broken = true; // an assert of the database
        this.tell("The simulated cluster has failed, which is a bug. Reload the page to start a new one.");
        throw problem;
      }
      const resting = !this.state.asking && now - this.touched > REST_AFTER_MS;
      this.root.classList.toggle("resting", resting);
      if (resting) this.tell("The simulation is paused until you do something.");
      else if (this.visible) this.frame = requestAnimationFrame((next) => this.onFrame(next));
    }

    look(now = performance.now()) {
      this.state = JSON.parse(this.text("_page_state"));
      this.show(this.text("_page_answer"), this.text("_page_log"), now);
      this.feedDashboard();
    }

    show(answer, log, now) {
      const state = this.state;
      for (const node of state.nodes) this.showNode(node);
      for (const wire of Object.values(this.wires)) this.showLink(wire);
      this.showMessages(now);
      this.showTable(state.table);
      if (answer) this.print(answer.replace(/\n$/, ""), /^(\w+: )?(ERROR|node \d does not|The lesson expected)/m.test(answer) ? "error" : /^log:/.test(answer) ? "note" : /---/.test(answer) ? "" : "news");
      if (/^The lesson expected/m.test(answer)) this.expectNothing();
      if (log) this.showLog(log);
      if (this.asking && !state.asking) this.root.dataset.answers = Number(this.root.dataset.answers || 0) + 1;
      this.asking = state.asking;
      this.stop.hidden = !state.asking || now - this.askedAt < 2500;
      this.terminal.classList.toggle("waiting", state.asking);
      this.tellNews();
      this.nameStep();
    }

    showNode(node) {
      const pile = this.piles[node.id], leads = node.up && node.role === "leader";
      const cutOff = leads && this.state.leader !== node.id;
      pile.item.dataset.state = !node.up ? "off" : leads ? "leader" : /candidate/.test(node.role || "") ? "candidate" : "follower";
      const role = !node.up ? "off" : !node.role ? (this.ids.length > 3 ? "no replica" : "starting") : cutOff ? "old leader" : node.role;
      const facts = node.role ? `term ${node.term}\ncommit index\u00a0${node.commit}` : "";
      pile.timer.style.visibility = "timeout" in node ? "" : "hidden";
      pile.timer.style.setProperty("--left", `${Math.min(100, 100 * node.timeout / TIMEOUT_MAX_MS)}%`);
      if (pile.role.textContent !== role) pile.role.textContent = role;
      if (pile.facts.textContent !== facts) pile.facts.textContent = facts;
      const power = node.up ? "Crash" : "Start";
      if (pile.power.textContent !== power) {
        pile.power.textContent = power;
        pile.power.setAttribute("aria-label", `${power} node ${node.id}`);
      }
      if (node.zone && !pile.zone.textContent) pile.zone.textContent = `zone ${node.zone}`;
      if (node.up) this.showStones(pile, node);
    }

    /* An entry is a stone with its number; one that is not agreed on yet is hollow. */
    showStones(pile, node) {
      const entries = (node.entries || []).slice(-STONES), kept = new Set(entries.map((entry) => entry[0] + "." + entry[1]));
      for (const [key, stone] of pile.stones) {
        if (kept.has(key)) continue;
        stone.remove();
        pile.stones.delete(key);
      }
      entries.forEach(([index, term], height) => {
        const key = index + "." + term;
        let stone = pile.stones.get(key);
        if (!stone) {
          stone = make("g", { class: "stone new" }, make("path", { d: stonePath(index) }), make("text", { y: 4 }, String(index)));
          stone.dataset.term = term % 4;
          pile.stones.set(key, stone);
          pile.group.append(stone);
          requestAnimationFrame(() => stone.classList.remove("new"));
        }
        stone.style.transform = `translate(60px, ${130 - height * 20}px) scale(${1 - height * 0.085}, 1)`;
        stone.lastChild.style.transform = `scale(${1 / (1 - height * 0.085)}, 1)`;
        stone.classList.toggle("open", index > node.commit);
      });
      pile.flag.style.transform = `translate(60px, ${121 - (entries.length - 1) * 20}px)`;
    }

    /* What `show` has asked for: a row for each range, or for each node that the others have an opinion of. */
    showTable(rows) {
      const text = JSON.stringify(rows);
      if (text === this.tableText) return;
      this.tableText = text;
      this.table.hidden = !rows.length;
      const head = make("tr", {}, make("td"), ...this.ids.map((id) => make("th", { scope: "col" }, `Node ${id}`)));
      this.table.replaceChildren(head, ...rows.map(([name, remark, ...cells]) => make("tr", {},
        make("th", { scope: "row" }, name, make("small", {}, remark)),
        ...cells.map((cell) => make("td", { "data-is": cell.split("/")[0] }, cell)))));
    }

    showLink(wire) {
      const cut = this.state.cut.some(([a, b]) => a === wire.a && b === wire.b);
      if (wire.cut === cut) return;
      wire.cut = cut;
      wire.path.classList.toggle("cut", cut);
      wire.button.textContent = cut ? "mend" : "cut";
      wire.button.setAttribute("aria-pressed", String(cut));
    }

    /* A dot takes as long as its message, but at normal pace no less than one can see. Behind a cut it waits. A label moves in
     * simulated time, so that it arrives when its message takes effect. With reduced motion, a message stands still near its
     * receiver for that time. A labelled reply to a client has no link, so it stands above its sender. */
    showMessages(now) {
      for (const [number, from, to, sent, arrives, bytes, name] of this.state.messages) {
        const label = arrives > this.state.ms && name, back = from > to;
        if (!from || !(to || label) || this.flying.has(number)) continue;
        const wire = this.wires[`${Math.min(from, to)}${Math.max(from, to)}`];
        const dot = wire ? this.drawDot(wire, label, back, bytes) : this.piles[from].item.appendChild(make("span", { class: "reply" }, `${label} → client`));
        dot.classList.toggle("no", REFUSAL.test(label));
        const took = arrives < 0 ? 600 : Math.max((arrives - sent) / (this.slow ? SLOW_PACE : PACE), 280);
        this.flying.set(number, { wire, dot, back, label, born: label ? this.state.ms : now, took, arrives, held: arrives < 0 });
      }
      const held = new Set(this.state.messages.filter((each) => each[4] < 0).map((each) => each[0]));
      for (const [number, each] of this.flying) {
        let way = each.label ? (this.state.ms - each.born) / (each.arrives - each.born) : (now - each.born) / each.took;
        if (each.held && held.has(number)) way = Math.min(way, HELD_WAY);
        if (way >= 1 || each.wire && !each.wire.curve) {
          each.dot.remove();
          this.flying.delete(number);
          continue;
        }
        if (!each.wire) continue;
        if (still.matches) way = each.held ? HELD_WAY : STILL_WAY;
        const [x, y] = this.pointOn(each.wire.curve, each.back ? 1 - way : way);
        each.dot.setAttribute("transform", `translate(${x} ${y})`);
      }
    }

    drawDot(wire, label, back, bytes) {
      const dot = make("g", { class: label ? "message label" : "message" }, make("circle", { r: label || bytes > 160 ? 4.5 : 2.5 }));
      if (label) dot.append(make("text", { y: back ? 19 : -9 }, back ? `← ${label}` : `${label} →`));
      return wire.dots.appendChild(dot);
    }

    showLog(text) {
      const lines = text.trimEnd().split("\n").map((line) => line.replace(/^\S+T\d\d:\d\d:0?(\S+)Z (\w+) +/, "$1  "));
      this.lines = (this.lines || []).concat(lines).slice(-200);
      this.log.textContent = this.lines.join("\n");
      this.log.scrollTop = this.log.scrollHeight;
    }

    tell(words) { if (this.story.textContent !== words) this.story.textContent = words; }

    /* One sentence on how things are. */
    tellNews() {
      const { nodes, leader, cut } = this.state, up = nodes.filter((node) => node.up);
      const name = (node) => `node ${node.id}`;
      const seeking = up.find((node) => /candidate/.test(node.role || ""));
      const off = nodes.filter((node) => !node.up).map(name).join(" and ");
      const leads = leader && nodes[leader - 1].up;
      const alone = leads && up.filter((node) => node.id === leader || !cut.some(([a, b]) => (a === leader && b === node.id) || (b === leader && a === node.id))).length < 2;
      let words;
      if (nodes.length > 3 || this.state.table.some(([row]) => row.startsWith("range"))) words = `Each stack of stones is a node's log of range 16. ${leads ? `Node ${leader} leads it` : "It has no leader"}.`;
      else if (up.length < 2) words = `${up.length ? "One node is not a majority" : "All nodes are off"}: nothing can be committed.`;
      else if (alone) words = `Node ${leader} has lost contact with its followers. Their election timeouts will expire.`;
      else if (!leads && seeking) words = `No leader. Node ${seeking.id} is requesting ${seeking.role === "candidate" ? "votes" : "pre-votes"}.`;
      else if (!leads) words = "No leader. A follower starts an election when its timeout expires.";
      else words = `Node ${leader} leads${off ? `; ${off} ${up.length === 1 ? "are" : "is"} off, and two of three are a majority` : cut.length ? ", and a majority hears it" : ": every write goes through it to the others"}.`;
      this.tell(words);
    }

    /* ---- what the reader does -------------------------------------------------------------------- */

    print(text, kind = "") {
      this.out.append(make("pre", { class: kind }, text));
      while (this.out.childElementCount > 200) this.out.firstChild.remove();
      this.out.scrollTop = this.out.scrollHeight;
    }

    pick(id) {
      this.node = id;
      this.picks.forEach((button, i) => button.setAttribute("aria-pressed", String(i + 1 === id)));
      for (const other of this.ids) this.piles[other].item.classList.toggle("asked", other === id);
    }

    /* "leader", "it" ... as live.h understands them now; needed to show who was meant. */
    who(word) {
      const up = this.state.nodes.filter((node) => node.up).map((node) => node.id);
      return { leader: this.state.leader, follower: up.find((id) => id !== this.state.leader), it: this.it, other: up.find((id) => id !== this.it) }[word] || Number(word);
    }

    plain(line) { return line.split(/\s+/).map((word, i) => (i && this.who(word)) || word).join(" "); }

    /* Shows the line in the terminal, unless it is an expectation, and returns it as it is to be run. */
    echo(line) {
      const [, how, who, where, sql] = line.match(STATEMENT) || [];
      if (how) {
        const id = this.who(who);
        if (id && id <= this.ids.length) this.pick(id);
        const name = id ? `node ${id}` : where ? `${who} at node ${this.who(where)}` : who;
        this.print(`${name} => ${this.statement(how, sql)}`, "typed");
        return line;
      }
      const [verb, node] = line.split(/\s+/), named = ["crash", "start", "cut", "heal"].includes(verb);
      const plain = named ? this.plain(line) : line;
      if (verb !== "=") this.print(`! ${plain}`, "typed");
      if (named && verb !== "heal" && node) this.it = this.who(node);
      return plain;
    }

    statement(how, sql) { return (how === "sql" ? "" : `${how}: `) + sql.replace(/\s*&$/, ""); }

    /* A line of a scenario, or one that was typed. */
    run(line) {
      if (!this.ready) return;
      if (STATEMENT.test(line) && this.state.asking) this.command("stop");
      if (!line.startsWith("=")) this.askedAt = performance.now();
      const refusal = this.command(this.echo(line));
      if (refusal) {
        this.print(refusal, "error");
        this.expectNothing();
      }
      this.look();
      if (!this.state.nodes[this.node - 1].up && !this.state.asking) {
        const up = this.state.nodes.find((node) => node.up);
        if (up) this.pick(up.id);
      }
      this.touch();
    }

    power(id) { this.run(`${this.state.nodes[id - 1].up ? "crash" : "start"} ${id}`); }
    toggleLink(a, b) { this.run(`${this.wires[`${a}${b}`].cut ? "heal" : "cut"} ${a} ${b}`); }

    toggleSlow() {
      this.slow = !this.slow;
      this.pace.setAttribute("aria-pressed", String(this.slow));
      this.touch();
    }

    giveUp() {
      this.command("stop");
      this.expectNothing();
      this.print("Stopped waiting. The outcome of the statement is unknown.", "error");
      this.look();
    }

    enter() {
      const line = this.input.value.trim();
      if (!line || !this.ready) return;
      this.history.push(line);
      this.shown = this.history.length;
      this.input.value = "";
      if (/^(\\\?|help;?)$/i.test(line)) this.print(HELP, "note");
      else if (/^\\dt?;?$/.test(line)) this.run(`sql ${this.node} SHOW TABLES`);
      else if (TYPED_COMMAND.test(line)) this.run(line);
      else this.run(`sql ${this.node} ${line}`);
    }

    onKey(event) {
      const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
      if (!step || !this.history.length) return;
      event.preventDefault();
      this.shown = Math.max(0, Math.min(this.history.length, this.shown + step));
      this.input.value = this.history[this.shown] || "";
    }

    /* ---- one thing to try at a time -------------------------------------------------------------- */

    offer() {
      const step = this.steps[this.step];
      this.hint.hidden = !step;
      if (!step) return;
      this.say.textContent = step.say;
      this.go.hidden = !step.lines.length;
      this.nameStep();
    }

    /* "crash leader" is shown as "crash 2", as long as node 2 leads. */
    commandsOf(step) {
      const named = (line) => {
        const [, how, who, , sql] = line.match(STATEMENT) || [];
        if (how) return (/^(\d|leader|follower|it|other)$/.test(who) ? "" : `${who}: `) + this.statement(how, sql);
        return this.state && /^(crash|start|cut|heal)\b/.test(line) ? this.plain(line) : line;
      };
      return step.lines.filter((line) => !line.startsWith("=")).map(named).join("\n");
    }

    nameStep() {
      const step = this.steps[this.step];
      if (!step || this.playing) return;
      const words = this.commandsOf(step);
      if (this.go.textContent !== words) this.go.textContent = words;
    }

    nextStep() {
      const step = this.steps[this.step];
      if (!this.ready || !step || this.playing) return;
      if (this.state.asking) this.run("stop");
      this.pending = [...step.lines];
      this.play(true);
      this.goOn();
    }

    play(playing) {
      this.playing = playing;
      this.go.setAttribute("aria-disabled", String(playing));
    }

    /* The step's lines in turn, each when the one before it waits no longer. Then the next step is offered. */
    goOn() {
      while (this.playing && !this.state.asking) {
        if (this.pending.length) {
          this.run(this.pending.shift());
          continue;
        }
        this.play(false);
        this.step++;
        this.offer();
      }
    }

    /* The reader has taken the story elsewhere: what this step still expects may never come. */
    expectNothing() { this.pending = this.pending.filter((line) => !line.startsWith("=")); }
  }

  /* The cover's cluster starts when the page has been painted, a lesson's when it comes into view. */
  function begin() {
    for (const root of document.querySelectorAll(".cairn-live")) {
      const live = document.documentElement.dataset.live === "no" ? new window.CairnLive.Replay(root) : new Live(root);
      const start = () => requestAnimationFrame(() => setTimeout(() => live.start(), 0));
      const watcher = new IntersectionObserver((entries) => {
        if (!entries.some((entry) => entry.isIntersecting)) return;
        watcher.disconnect();
        start();
      }, { rootMargin: "200px" });
      watcher.observe(root);
    }
  }

  window.CairnLive = { Live, make, here, still, recordings: {} };
  document.addEventListener("DOMContentLoaded", begin);
})();
