/* search.js - searches the index of book_search.py, which is loaded when the dialog first opens.
 *
 * A page matches if one of its sections has every word of the query. Pages that define the query come before those that only
 * mention it (see tierOf), and the number of mentions decides within a tier. A mention is weak if it lies in a block of code,
 * in a fold, or inside a longer identifier. Weak ones count only on a page that has no others.
 *
 * A result's address names the text that matched, which the page then marks and scrolls to (see showMatch). */
(() => {
  "use strict";
  const assets = new URL(".", document.currentScript.src);
  const RESULTS_MAX = 30, QUERY_MAX = 100, EXCERPT_BEFORE = 60, EXCERPT_LENGTH = 190;
  const FLAG_OR_SQLSTATE = /^\s*(--[a-z]|(sqlstate\s+)?(?=[a-z]{0,2}\d)[0-9a-z]{5}\s*$)/i;
  const OPERATOR = "[-+*/<>=~!@#%^&|?:]";
  const KIND_BONUS = { lesson: 1.5, manual: 1 }; // 1 is worth twice as many mentions
  const UNSEARCHED = ".headerlink, .crumb, .cairn-live";

  const escaped = (text) => text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");

  function make(tag, properties, ...children) {
    const element = Object.assign(document.createElement(tag), properties);
    element.append(...children);
    return element;
  }

  const stemsOf = (text) => (text.match(/[\p{L}\p{N}]+/gu) ?? []).map((word) => word.replace(/(?<=.{3})s$/i, ""));

  /* A word matches at the start of a word, in singular or plural. Punctuation only separates words, but an operator that stands
   * alone, such as ->>, matches itself. */
  function patternsOf(query) {
    const stems = stemsOf(query.replace(/^\s*sqlstate\s+(?=\w{5}\s*$)/i, ""));
    const pattern = (source) => new RegExp(`(?<![a-z0-9])${source}[a-z]*`, "gi");
    const operators = query.split(/\s+/).filter((word) => new RegExp(`^${OPERATOR}+$`).test(word))
      .map((word) => new RegExp(`(?<!${OPERATOR})${escaped(word)}(?!${OPERATOR})`, "g"));
    const phrase = operators[0] ?? pattern(stems.join("[a-z]{0,3}[^a-z0-9]{1,2}"));
    const isLookUp = operators.length > 0 || FLAG_OR_SQLSTATE.test(query);
    return { words: [...operators, ...stems.map(pattern)], phrase, term: operators.length ? null : stems.join(" ").toLowerCase(), isLookUp,
      typed: new RegExp(escaped(query.trim()), "i"), isIdentifier: /\w_\w/.test(query) };
  }

  const count = (text, pattern) => text.match(pattern)?.length ?? 0;

  /* The offsets of a section's mentions that are not weak. An identifier is at home in code, so none of its mentions is. */
  function mentionsIn([, , text, asides], { phrase, isIdentifier }) {
    const isWeak = ({ index, 0: match }) => text[index - 1] === "_" || text[index + match.length] === "_" ||
      asides.some(([from, to]) => from <= index && index < to);
    return [...text.matchAll(phrase)].filter((match) => isIdentifier || !isWeak(match)).map(({ index }) => index);
  }

  /* The first of these that holds. */
  function tierOf(page, { isLookUp, hasPhrase, inTitle, inHeading, inProse, defines, introduces }) {
    const isManual = page.kind === "manual", isSolution = page.kind === "solution";
    const explains = !isSolution && page.kind !== "history";
    return [
      isManual && isLookUp && defines, // the row of a flag or a SQLSTATE
      isManual && hasPhrase && (isLookUp || inTitle),
      introduces, // the lesson that the glossary names
      defines,
      !isSolution && inTitle || explains && inHeading,
      explains && inProse,
      !isSolution && hasPhrase,
      !isSolution,
      hasPhrase,
      true,
    ].findIndex(Boolean);
  }

  function matchOf(page, patterns) {
    const { words, phrase, term, isLookUp, typed } = patterns;
    const sections = page.sections.filter(([, heading, text]) => words.every((word) => `${heading} ${text}`.search(word) >= 0));
    if (!sections.length) return null;
    const headings = sections.map(([, heading]) => count(heading, phrase)), mentions = sections.map((each) => mentionsIn(each, patterns));
    const inTitle = count(page.title, phrase) > 0, inHeading = headings.some(Boolean), inProse = mentions.some((each) => each.length);
    const scores = sections.map(([, , text], i) => (inHeading || inProse ? 5 * headings[i] + mentions[i].length : count(text, phrase)));
    const total = scores.reduce((sum, score) => sum + score);
    const isExact = sections.some(([, heading, text]) => typed.test(`${heading} ${text}`)); // not just another form of its words
    const score = Math.log2(1 + (total || sections.length)) + (inTitle ? 4 : 0) + (isExact ? 1 : 0) + (KIND_BONUS[page.kind] ?? 0);
    const isTerm = (name) => stemsOf(name).join(" ").toLowerCase() === term;
    const [defines, number, offset] = page.defines.find(([name]) => isTerm(name)) ?? [];
    const introduces = page.introduces.some(isTerm);
    const tier = tierOf(page, { isLookUp, hasPhrase: total > 0, inTitle, inHeading, inProse, defines, introduces });
    const found = { page, tier, score, marked: total ? phrase : words[0] };
    if (defines && !inTitle) return { ...found, section: page.sections[number], offset };
    // A page that is about the query opens where its prose first uses it, and any other at its best section.
    const best = (inTitle || introduces) && inProse ? mentions.findIndex((each) => each.length) : scores.indexOf(Math.max(...scores));
    return { ...found, section: sections[best], mention: headings[best] ? undefined : mentions[best][0] };
  }

  /* From the offset of a definition, or else from shortly before the mention or the first match. */
  function excerpt(text, pattern, offset, mention) {
    const from = Math.max(0, (mention ?? text.search(pattern)) - EXCERPT_BEFORE);
    const start = offset ?? (from && text.indexOf(" ", from) + 1);
    const parts = text.slice(start, start + EXCERPT_LENGTH).split(new RegExp(`(${pattern.source})`, "i"));
    return make("p", {}, start ? "… " : "", ...parts.map((part, i) => (i % 2 ? make("mark", {}, part) : part)), " …");
  }

  /* The parameters for showMatch: the first match in a section from this offset on, and how often that text occurs before it. */
  function locate([, heading, text], pattern, offset) {
    const whole = `${heading} ${text}`, from = offset === undefined ? 0 : heading.length + 1 + offset;
    const match = [...whole.matchAll(pattern)].find(({ index }) => index >= from);
    return match ? new URLSearchParams({ mark: match[0], skip: whole.slice(0, match.index).split(match[0]).length - 1 }) : "";
  }

  function result({ page, section, offset, mention, marked }) {
    const [anchor, heading] = section, isTop = heading === page.sections[0][1];
    const text = page.sections.slice(page.sections.indexOf(section)).map(([, , each]) => each).find(Boolean) ?? heading;
    const href = new URL(`../${page.address}?${locate(section, marked, offset ?? mention)}${isTop ? "" : "#" + anchor}`, assets);
    const onclick = () => {
      dialog.close();
      const isLoaded = href.pathname === location.pathname && href.search === location.search;
      if (isLoaded) setTimeout(() => showMatch(anchor));
    };
    return make("li", {}, make("a", { href, onclick },
      make("small", {}, page.place), make("strong", {}, page.title), isTop ? "" : ` › ${heading}`, excerpt(text, marked, offset, mention)));
  }

  /* The text nodes of the page from this element on. */
  function textsFrom(start) {
    const walker = document.createTreeWalker(document.querySelector("article"), NodeFilter.SHOW_TEXT), texts = [];
    walker.currentNode = start;
    while (walker.nextNode()) if (!walker.currentNode.parentElement.closest(UNSEARCHED)) texts.push(walker.currentNode);
    return texts;
  }

  /* Marks the text that the address names, opens the folds around it, and scrolls to it. */
  function showMatch(anchor) {
    const parameters = new URLSearchParams(location.search), wanted = parameters.get("mark");
    if (!wanted) return;
    for (const old of document.querySelectorAll("mark.found")) old.replaceWith(...old.childNodes);
    const texts = textsFrom(document.getElementById(anchor) ?? document.querySelector("article"));
    const matches = texts.map((text) => text.data).join("").matchAll(new RegExp(escaped(wanted).replaceAll(" ", "\\s+"), "g"));
    const match = [...matches][Number(parameters.get("skip"))];
    if (!match) return;
    let start = match.index, end = start + match[0].length;
    for (const text of texts) {
      const { length } = text;
      if (start < length && end > 0) {
        const range = new Range();
        range.setStart(text, Math.max(start, 0));
        range.setEnd(text, Math.min(end, length));
        range.surroundContents(make("mark", { className: "found" }));
      }
      start -= length;
      end -= length;
    }
    for (const fold of document.querySelectorAll("details:has(mark.found)")) fold.open = true;
    document.querySelector("mark.found").scrollIntoView({ block: "center" });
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
  const openedAt = decodeURIComponent(location.hash.slice(1)); // the theme changes the address as the page scrolls
  addEventListener("load", () => showMatch(openedAt));
  addEventListener("keydown", (event) => {
    if (event.key !== "/" || event.target.matches("input[type=text], textarea")) return;
    event.preventDefault();
    open();
  });
})();
