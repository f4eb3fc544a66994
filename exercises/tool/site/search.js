/* search.js - searches the index of book_search.py, which is loaded when the dialog first opens.
 *
 * A page matches if one of its sections has every word of the query. The manual comes first for a flag, a SQLSTATE or one of
 * its titles. Then come the pages that have the words as a phrase, and solutions are last. */
(() => {
  "use strict";
  const assets = new URL(".", document.currentScript.src);
  const RESULTS_MAX = 30, QUERY_MAX = 100, EXCERPT_BEFORE = 60, EXCERPT_LENGTH = 190;
  const FLAG_OR_SQLSTATE = /^\s*(--[a-z]|(sqlstate\s+)?(?=[a-z]{0,2}\d)[0-9a-z]{5}\s*$)/i;

  function make(tag, properties, ...children) {
    const element = Object.assign(document.createElement(tag), properties);
    element.append(...children);
    return element;
  }

  /* A word matches at the start of a word, in singular or plural. Punctuation only separates words. */
  function patternsOf(query) {
    const stems = (query.match(/[\p{L}\p{N}]+/gu) ?? []).map((word) => word.replace(/(?<=.{3})s$/i, ""));
    const pattern = (source) => new RegExp(`(?<![a-z0-9])${source}[a-z]*`, "gi");
    return { words: stems.map(pattern), phrase: pattern(stems.join("[a-z]{0,3}[^a-z0-9]{1,2}")), isLookUp: FLAG_OR_SQLSTATE.test(query) };
  }

  const count = (text, pattern) => text.match(pattern)?.length ?? 0;

  function matchOf(page, { words, phrase, isLookUp }) {
    const sections = page.sections.filter(([, heading, text]) => words.every((word) => `${heading} ${text}`.search(word) >= 0));
    if (!sections.length) return null;
    const scores = sections.map(([, heading, text]) => 5 * count(heading, phrase) + count(text, phrase));
    const total = scores.reduce((sum, score) => sum + score);
    const score = Math.log2(1 + (total || sections.length)) + 4 * Math.sign(count(page.title, phrase)) + (page.kind === "lesson" ? 1.5 : 0);
    const isReference = page.kind === "manual" && total && (isLookUp || count(page.title, phrase));
    const tier = isReference ? -1 : (page.kind === "solution" ? 2 : 0) + (total ? 0 : 1);
    return { page, tier, score, section: sections[scores.indexOf(Math.max(...scores))], marked: total ? phrase : words[0] };
  }

  function excerpt(text, pattern) {
    const from = Math.max(0, text.search(pattern) - EXCERPT_BEFORE);
    const start = from && text.indexOf(" ", from) + 1;
    const parts = text.slice(start, start + EXCERPT_LENGTH).split(new RegExp(`(${pattern.source})`, "i"));
    return make("p", {}, start ? "… " : "", ...parts.map((part, i) => (i % 2 ? make("mark", {}, part) : part)), " …");
  }

  function result({ page, section: [anchor, heading, text], marked }) {
    const isTop = heading === page.sections[0][1];
    return make("li", {}, make("a", { href: new URL(`../${page.address}${isTop ? "" : "#" + anchor}`, assets), onclick: () => dialog.close() },
      make("small", {}, page.place), make("strong", {}, page.title), isTop ? "" : ` › ${heading}`, excerpt(text || (page.sections[1]?.[2] ?? ""), marked)));
  }

  function search() {
    const patterns = patternsOf(input.value), index = window.cairnSearchIndex;
    const matches = index && patterns.words.length ? index.map((page) => matchOf(page, patterns)).filter(Boolean) : [];
    matches.sort((a, b) => a.tier - b.tier || b.score - a.score);
    list.replaceChildren(...matches.slice(0, RESULTS_MAX).map(result));
    status.textContent = !index ? "Loading the index …" : !patterns.words.length ? "Type a word or a phrase."
      : `${matches.length || "No"} matching page${matches.length === 1 ? "" : "s"}`;
  }

  function onKey(event) {
    event.stopPropagation(); // the theme turns pages on single letters
    const stops = [input, ...list.querySelectorAll("a")], step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) stops[stops.indexOf(document.activeElement) + step]?.focus();
    else if (event.key === "Enter" && event.target === input) stops[1]?.click();
    else return;
    event.preventDefault();
  }

  let script = null;
  function open() {
    script ??= document.head.appendChild(make("script", {
      src: new URL("search_index.js", assets), onload: search, onerror: () => { status.textContent = "The index did not load."; },
    }));
    search();
    dialog.showModal();
    input.select();
  }

  const input = make("input", { type: "text", placeholder: "Search", ariaLabel: "Search", maxLength: QUERY_MAX, autocapitalize: "off", spellcheck: false, oninput: search });
  const status = make("p", { role: "status" }), list = make("ol", {});
  const dialog = make("dialog", { className: "search", onkeydown: onKey, onclick: (event) => { if (event.target === dialog) dialog.close(); } },
    make("header", {}, input, make("button", { type: "button", onclick: () => dialog.close() }, "Close")), status, list);
  document.body.append(dialog);
  document.querySelector(".md-header__inner").append(make("button", { className: "open-search", type: "button", onclick: open }, "Search", make("kbd", {}, "/")));
  addEventListener("keydown", (event) => {
    if (event.key !== "/" || event.target.matches("input[type=text], textarea")) return;
    event.preventDefault();
    open();
  });
})();
