// dashboard_tiles.js - every range as a tile, in the order of keys; picking among them; and the
// details of one. A tile is redrawn only when what it shows has changed, so thousands cost little.
"use strict";

const tiles = (() => {
  const CARDS_MAX = 300;  // with more than that, tiles are always compact
  const FLASHES_MAX = 60; // when more tiles change at once, none stands out by flashing
  const KEY_END = 7;      // characters of a key that are always shown
  const grid = byId("tiles"), dialog = byId("details");
  const drawn = new WeakMap(); // tile -> {looks, placement} when it was last drawn
  const choice = { node: 0, text: "", key: null, unsettled: false, compact: false, opened: 0 };
  let cluster = { nodes: [], ranges: [] };

  // ---- a tile ----

  function pebble(range, replica) {
    const shape = `b.pebble.${words.role(range, replica)}${replica.up ? "" : ".down"}` +
                  (replica.verdict ? ".differs" : "");
    return tinted(el(shape, String(replica.node)), replica.node);
  }

  const byNode = (range) => [...range.replicas].sort((a, b) => a.node - b.node);

  // Neighbouring keys differ at their ends, so one that does not fit gives way in the middle.
  function key(text) {
    const characters = [...text], end = characters.splice(-KEY_END);
    return el("bdi", el("span", characters.join("")), el("span", end.join("")));
  }

  const contentsOf = (range) => range.clock ? "(timestamp oracle)" : range.contents ?? "";

  function card(range) {
    const state = words.state(range), lag = words.lag(range);
    const load = range.commands_per_s > 0 ? words.rate(range.commands_per_s) : "";
    return [
      el("span.top", el("strong", words.name(range)), el(state ? "span.state" : "span.load", state || load)),
      el("span.contents", setUserText(el("span"), contentsOf(range))),
      el("span.keys", key(words.from(range)), key(words.to(range))),
      el("span.bottom", el("span.pebbles", ...byNode(range).map((replica) => pebble(range, replica))),
         el("span.figures", el("span", words.size(range)),
            el(lag === "0" ? "span" : "span.lags", `lag ${lag}`))),
    ];
  }

  // Who holds and who leads which keys: a change of that is worth a flash.
  const placementOf = (range) =>
    [range.to, range.leader, ...range.replicas.map((replica) => [replica.node, replica.learner])].join();

  // Returns whether the placement is new.
  function draw(tile, range, compact) {
    const label = words.range(range), before = drawn.get(tile);
    const now = { looks: compact ? label : label + range.commands_per_s, placement: placementOf(range) };
    if (now.looks === before?.looks) return false;
    drawn.set(tile, now);
    tile.setAttribute("aria-label", label);
    tile.title = compact ? label : range.contents ?? "";
    if (tile.dataset.state !== words.condition(range)) tile.dataset.state = words.condition(range);
    if (now.placement !== before?.placement) tinted(tile, range.leader);
    if (compact) setText(tile, String(range.leader || "!"));
    else setChildren(tile, ...card(range));
    return now.placement !== before?.placement;
  }

  function flash(tile) {
    if (matchMedia("(prefers-reduced-motion: reduce)").matches) return;
    const glow = getComputedStyle(tile).getPropertyValue("--solid");
    tile.animate([{ boxShadow: `0 0 0 4px ${glow}`, scale: 1.04 }, { boxShadow: "0 0 0 0 transparent" }],
                 { duration: 1600, easing: "ease-out" });
  }

  // ---- all tiles ----

  const matches = (text) => text.toLowerCase().includes(choice.text);

  // The parts of a key such as /101/shard3/'pear'/7 (cli_key.h), as values that compare in key order.
  function parseKey(text) {
    return [...text.matchAll(/\/(?:(shard)?(-?\d+)|'((?:[^']|'')*)'?|[^/]+)/gy)].map(([, shard, number, string]) =>
      number ? BigInt(number) + (shard ? 1n << 64n : 0n) : string);
  }

  // Compares the parts that both keys have. NaN: a part is unreadable, or its types differ.
  function compareKeys(a, b) {
    const at = a.findIndex((part, k) => k < b.length && part !== b[k]);
    if (at < 0) return 0;
    return typeof a[at] !== typeof b[at] ? NaN : a[at] < b[at] ? -1 : 1;
  }

  // Whether the range may hold a key that begins with `prefix`.
  function holds(range, prefix) {
    const to = parseKey(range.to), order = compareKeys(to, prefix);
    const endsBefore = range.to !== "" && (order < 0 || (order === 0 && to.length <= prefix.length));
    return !range.clock && !endsBefore && !(compareKeys(parseKey(range.from), prefix) > 0);
  }

  function isChosen(range) {
    if (choice.unsettled && words.condition(range) === "settled") return false;
    if (choice.node && !range.replicas.some((replica) => replica.node === choice.node)) return false;
    if (choice.key) return holds(range, choice.key);
    const id = /^(?:range *)?(\d+)$/.exec(choice.text)?.[1];
    if (id) return range.id === Number(id) || range.names?.some(matches) || matches(words.span(range));
    return [words.name(range), words.span(range), ...range.names ?? [contentsOf(range)]].some(matches);
  }

  // A tile has room for few names, so it shows those that were searched for.
  function withFoundNames(range) {
    const found = choice.text && range.names?.filter(matches).join(", ");
    return found ? { ...range, contents: found } : range;
  }

  function createTile() {
    const tile = el("button.tile");
    tile.tabIndex = -1;
    return tile;
  }

  const tabStop = () => grid.querySelector("[tabindex='0']");

  // A range that is merged away passes the tab stop to the one before it, which has its keys now.
  // Returns the element that should get the focus in its place.
  function replaceTabStop(lost, earlier) {
    const heir = earlier.slice(0, earlier.indexOf(lost) + 1).findLast((tile) => tile.isConnected) ?? grid.firstChild;
    if (heir) heir.tabIndex = 0;
    return heir ?? byId("only-unsettled");
  }

  // Returns the tiles whose placement is new.
  function drawAll() {
    const chosen = cluster.ranges.filter(isChosen).map(withFoundNames), changed = [];
    const compact = choice.compact || chosen.length > CARDS_MAX;
    grid.classList.toggle("compact", compact);
    const earlier = [...grid.children], stop = tabStop(), hadFocus = grid.contains(document.activeElement);
    reconcile(grid, chosen, createTile, (tile, range) => {
      if (draw(tile, range, compact)) changed.push(tile);
    });
    const next = tabStop() ?? replaceTabStop(stop, earlier);
    if (hadFocus && document.activeElement !== next) next.focus({ preventScroll: true });
    showChoice(chosen.length, compact);
    return changed;
  }

  function showChoice(count, compact) {
    const which = count === cluster.ranges.length ? "In key order"
                : `${count > 0 ? words.number(count) : "None"} of them`;
    setText(byId("shown"), `${which}${choice.node ? `, on node ${choice.node}` : ""}.` +
                           (compact ? " Open a tile for its details." : ""));
    document.body.classList.toggle("compact-tiles", compact);
    byId("compact").disabled = count > CARDS_MAX;
    byId("compact").setAttribute("aria-pressed", compact);
    byId("only-node").hidden = !choice.node;
    setText(byId("only-node"), `Only node ${choice.node}`);
    byId("only-unsettled").setAttribute("aria-pressed", choice.unsettled);
    for (const node of byId("nodes").children)
      node.querySelector("button").setAttribute("aria-pressed", node.dataset.id === String(choice.node));
  }

  // ---- details ----

  function replicaRow(range, replica) {
    const node = cluster.nodes.find(({ id }) => id === replica.node);
    return el("tr", el("td", pebble(range, replica)),
              el("td", words.role(range, replica), words.trouble(replica)),
              el("td", replica.lag === null ? "unknown" : words.number(replica.lag)),
              el("td", el("bdi", node ? node.locality || node.address : "")));
  }

  function showDetails() {
    const range = cluster.ranges.find(({ id }) => id === choice.opened), body = byId("details-body");
    if (!range) return setChildren(body, el("p", "No node reports this range any more."));
    const keys = range.clock ? [] : [["from", el("bdi", words.from(range))],
                                     ["up to", el("bdi", words.to(range))]];
    if (range.names) keys.unshift(["contents", setUserText(el("span"), range.names.join(", "))]);
    const head = ["node", "role", "entries behind", "place"].map((name) => el("th", name));
    setText(byId("details-title"), words.name(range));
    setChildren(body,
      el("dl.span", ...facts(keys)),
      el("dl", ...facts([["state", words.condition(range).replace("_", "-")], ["size", words.size(range)],
                         ["load", words.rate(range.commands_per_s)], ["replicas wanted", String(range.wanted)]])),
      el("table", el("thead", el("tr", ...head)),
         el("tbody", ...byNode(range).map((replica) => replicaRow(range, replica)))));
  }

  // ---- hands and keys ----

  function choose(change) {
    Object.assign(choice, change);
    drawAll();
  }

  // The grid is one stop of the Tab key, however many tiles it has; arrows move within it.
  function onKey(event) {
    const all = [...grid.children], at = all.indexOf(event.target);
    const columns = getComputedStyle(grid).gridTemplateColumns.split(" ").length;
    const to = { ArrowLeft: at - 1, ArrowRight: at + 1, ArrowUp: at - columns, ArrowDown: at + columns,
                 Home: 0, End: all.length - 1 }[event.key];
    if (to === undefined || event.altKey) return;
    event.preventDefault();
    all[to]?.focus();
  }

  grid.addEventListener("keydown", onKey);
  grid.addEventListener("focusin", ({ target }) => {
    tabStop().tabIndex = -1;
    target.tabIndex = 0;
  });
  grid.addEventListener("click", ({ target }) => {
    const tile = target.closest(".tile");
    if (!tile) return;
    choice.opened = Number(tile.dataset.id);
    showDetails();
    dialog.showModal();
  });
  dialog.addEventListener("click", ({ target }) => target === dialog && dialog.close());
  dialog.addEventListener("close", () => { // the browser returns the focus only to a tile that still exists
    if (!grid.contains(document.activeElement)) (tabStop() ?? byId("only-unsettled")).focus({ preventScroll: true });
  });
  byId("search").addEventListener("input", ({ target }) => {
    const text = target.value.trim();
    choose({ text: text.toLowerCase(), key: /^\/\d/.test(text) ? parseKey(text) : null });
  });
  byId("only-node").addEventListener("click", () => {
    choose({ node: 0 });
    byId("only-unsettled").focus();
  });
  byId("compact").addEventListener("click", () => choose({ compact: !choice.compact }));
  byId("only-unsettled").addEventListener("click", () => choose({ unsettled: !choice.unsettled }));

  return {
    // The tiles may be far below the node's card.
    pickNode(id) {
      choose({ node: choice.node === id ? 0 : id });
      if (!choice.node) return;
      byId("ranges-title").scrollIntoView();
      byId("only-node").focus();
    },

    show(next) {
      const isFirst = cluster.ranges.length === 0;
      cluster = next;
      if (!cluster.nodes.some(({ id }) => id === choice.node)) choice.node = 0;
      const changed = drawAll();
      if (!isFirst && changed.length <= FLASHES_MAX) changed.forEach(flash);
      if (dialog.open) showDetails();
    },
  };
})();
