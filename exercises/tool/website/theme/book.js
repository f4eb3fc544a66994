/* book.js - fits code, tables, diagrams and films to the page, and remembers in this browser, and nowhere else, which pages were read to their end
 * and where the reader is. */
(() => {
  "use strict";
  const CRAMPED_ROW_PX = 80; // about three lines
  const root = __md_scope.pathname; // the book's folder, also for pages that were opened as files
  const path = location.pathname.slice(root.length) || "index.html";
  const load = (name, other) => { try { return __md_get(name) ?? other; } catch { return other; } };
  const read = load("read", {});
  const isLesson = /^(chapters|exercises|final)\//.test(path);
  const isPlace = document.querySelector("meta[name=cairn-place]"); // not a page of the manual, a hint or the like
  const HANGING_CH = 2, INDENT_MAX_CH = 12;

  function mark() {
    for (const link of document.querySelectorAll(".md-nav--primary a.md-nav__link")) {
      const place = link.pathname && link.pathname.slice(root.length);
      if (!read[place]) continue;
      link.classList.add("read");
      link.title = "read";
    }
  }

  function onScroll() {
    const height = document.documentElement.scrollHeight - innerHeight;
    if (isPlace) __md_set("place", { path, title: document.querySelector("h1")?.firstChild?.textContent.trim() || document.title, share: height > 0 ? scrollY / height : 0 });
    const end = document.querySelector(".md-footer");
    if (read[path] || !end || end.getBoundingClientRect().top > innerHeight) return;
    read[path] = 1;
    __md_set("read", read);
    mark();
  }

  /* A table that is too wide for the page, or cramped on a phone, becomes a list of its rows, with each cell under its column's name. */
  function fitTables() {
    for (const table of document.querySelectorAll(".md-typeset table:not([class])")) {
      const names = [...table.rows[0].cells].map((cell) => cell.textContent);
      for (const row of table.rows) [...row.cells].forEach((cell, i) => { cell.dataset.column = names[i]; });
      delete table.dataset.stacked;
      const edge = table.closest("article").getBoundingClientRect().right, last = table.rows[0].lastElementChild;
      const cramped = innerWidth < 600 && names.length > 2 && table.offsetHeight / table.rows.length > CRAMPED_ROW_PX;
      if (cramped || last.getBoundingClientRect().right > edge + 1) table.dataset.stacked = "";
    }
  }

  /* A text, or a highlighted token such as a comment, in pieces: each of its lines, and each line break. */
  function splitAtLines(node) {
    if (node.className === "columns") return [node];
    return node.textContent.split(/(\n)/).filter(Boolean).map((text) => Object.assign(node.cloneNode(), { textContent: text }));
  }

  /* Puts each line of code into a box, so that it wraps to a little more than its own indent. The boxes are inline, with the line
   * breaks between them: after a block, a copy would get a second line break. A source file's page does not wrap. */
  function indentWrappedLines() {
    for (const code of document.querySelectorAll("article :not(.listing) > pre > code:not(:has(.line))")) {
      const parts = [];
      let line = null;
      for (const part of [...code.childNodes].flatMap(splitAtLines)) {
        if (part.className === "columns" || part.textContent === "\n") {
          parts.push(part);
          line = null;
          continue;
        }
        if (!line) parts.push(line = Object.assign(document.createElement("span"), { className: "wraps" }));
        line.append(part);
      }
      code.replaceChildren(...parts);
      for (const box of code.querySelectorAll(".wraps")) box.style.setProperty("--indent", `${Math.min(box.textContent.search(/[^ ]|$/), INDENT_MAX_CH) + HANGING_CH}ch`);
    }
  }

  /* Phones draw no scroll bars. */
  function markWhatScrolls() {
    const boxes = [...document.querySelectorAll("article :is(pre > code, .columns)")];
    const scrolls = boxes.map((box) => box.scrollWidth > box.clientWidth);
    boxes.forEach((box, i) => box.toggleAttribute("data-scrolls", scrolls[i]));
  }

  const pictureOf = (diagram) => [...diagram.querySelectorAll("img")].find((image) => image.offsetParent);

  function fitDiagrams() {
    for (const diagram of document.querySelectorAll(".diagram")) {
      if (pictureOf(diagram)?.naturalWidth > diagram.clientWidth) diagram.dataset.size ??= "reduced";
      else delete diagram.dataset.size;
    }
  }

  /* A phone would shrink the picture's own file to the screen again, so the diagram grows in place, around the point that was tapped. */
  function toggleDiagram(event) {
    const diagram = event.target.closest(".diagram[data-size]");
    if (!diagram || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    const frame = diagram.querySelector("a"), share = (event.clientX - frame.getBoundingClientRect().left) / frame.clientWidth;
    diagram.dataset.size = diagram.dataset.size === "full" ? "reduced" : "full";
    frame.scrollLeft = share * frame.scrollWidth - frame.clientWidth / 2;
  }

  function fit() {
    fitTables();
    fitDiagrams();
    markWhatScrolls();
  }

  /* The theme limits the menu's height some time after the page has loaded. */
  function showCurrentPageInMenu() {
    const menu = document.querySelector(".md-sidebar--primary .md-sidebar__scrollwrap");
    const link = [...menu?.querySelectorAll(".md-nav__link--active") ?? []].findLast((each) => each.offsetParent);
    if (!link) return;
    new ResizeObserver((_, observer) => {
      if (!menu.style.height) return;
      menu.scrollTop += link.getBoundingClientRect().top - menu.getBoundingClientRect().top - menu.clientHeight / 2;
      observer.disconnect();
    }).observe(menu);
  }

  addEventListener("message", ({ source, data }) => {
    for (const film of document.querySelectorAll(".film iframe")) if (source === film.contentWindow) film.style.height = `${data.filmHeight + 1}px`;
  });

  let fittedWidth = innerWidth;
  addEventListener("resize", () => { if (fittedWidth !== innerWidth) fit(); fittedWidth = innerWidth; });
  addEventListener("toggle", fit, true); // a table in a fold has no width until the fold opens
  addEventListener("load", fit);
  addEventListener("click", toggleDiagram);
  indentWrappedLines();
  showCurrentPageInMenu();
  mark();
  if (isLesson) {
    let due = 0;
    addEventListener("scroll", () => { clearTimeout(due); due = setTimeout(onScroll, 250); }, { passive: true });
    const place = load("place", null);
    if (place && place.path === path && location.hash === "#again") scrollTo(0, place.share * (document.documentElement.scrollHeight - innerHeight));
    else setTimeout(onScroll, 3000);
  }
  const resume = document.querySelector(".cover .resume"), place = load("place", null);
  if (resume && place) {
    resume.href = place.path + "#again";
    resume.textContent = `Continue: ${place.title}`;
    resume.hidden = false;
  }
})();
