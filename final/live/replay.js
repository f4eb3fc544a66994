/* replay.js - plays a recording (exercises/tool/website/recording.py) in the widget of live.js, on a site that was built
 * without LIVE=1. A recording is a script, because a page that is opened as a file may not fetch anything. */
(() => {
  "use strict";
  const { Live, make, here, still } = window.CairnLive;
  const READING_MS_PER_LETTER = 45; // of a caption, before its step plays
  const NEW_DOTS_MAX = 12; // each time that the widget is drawn

  window.CairnLive.Replay = class extends Live {
    draw() {
      super.draw();
      const button = (name, onclick) => make("button", { class: name.toLowerCase(), type: "button", onclick }, name);
      this.toggle = button("Play", () => this.setMode(this.mode === "paused" ? "play" : "paused"));
      this.place = make("span", {});
      this.lastStep = this.steps.findLastIndex((step) => step.lines.length) + 1; // the end
      this.slider = make("input", { type: "range", min: 1, max: this.lastStep, value: 1, "aria-label": "Step", oninput: () => this.seek(Number(this.slider.value)) });
      const back = button("Back", () => this.seek(this.position ? this.step : this.step - 1));
      this.hint.before(make("div", { class: "controls", role: "group", "aria-label": "Playback" },
        this.toggle, back, button("Step", () => this.nextStep()), this.place, this.slider));
      this.root.classList.add("recorded");
      this.out.replaceChildren();
      this.watching.remove();
    }

    start() {
      const name = this.root.dataset.recording;
      const onload = () => {
        this.recording = window.CairnLive.recordings[name];
        this.ready = true;
        this.rewind();
        this.root.dataset.ready = "yes";
        if (this.root.closest(".cover") && !still.matches) this.setMode("play");
      };
      document.head.append(make("script", { src: `${here}recordings/${name}.js`, onload, onerror: () => this.showFallback() }));
    }

    rewind() {
      if (!this.ready) return;
      this.clearMessages();
      this.out.replaceChildren();
      this.print("A recording of the finished database, on simulated machines.", "note");
      for (const line of this.steps[0].lines) if (line.startsWith("sql ")) this.print(line.replace(/^sql \S+ /, ""), "note");
      this.lines = [];
      this.state = { nodes: [] };
      this.ms = this.budgetMs = 0; // simulated time: of the last frame, and since then
      this.clock = this.askedAt = this.messageCount = 0; // the clock stands still during a pause
      this.undrawn = { sent: [], log: "" };
      this.apply(this.recording[0][0]);
      this.redraw();
      this.beginStep(1);
      this.setMode("paused");
    }

    /* To the beginning of that step. */
    seek(step) {
      this.rewind();
      while (this.ready && this.step < step) this.advance(Infinity);
      this.clearMessages();
    }

    clearMessages() {
      for (const { dot } of this.flying.values()) dot.remove();
      this.flying.clear();
    }

    beginStep(step) {
      const count = this.steps.length - 1;
      this.step = step;
      this.position = this.budgetMs = 0; // the next frame, and the simulated time since the one before it
      this.ended = step > count || !this.steps[step].lines.length;
      this.readUntil = this.ended ? 0 : this.clock + this.steps[step].say.length * READING_MS_PER_LETTER;
      this.place.textContent = this.ended ? "The end" : `Step ${step} of ${this.lastStep - 1}`;
      this.slider.value = step;
      this.play(false);
      if (step <= count) this.offer();
      else this.say.textContent = "The recording has ended.";
      this.go.hidden = this.ended;
      if (this.ended || this.mode === "step") this.setMode("paused");
    }

    /* "play" continues to the end of the recording, and "step" to the end of this step. */
    setMode(mode) {
      if (!this.ready) return;
      if (this.ended && mode !== "paused") this.rewind();
      this.mode = this.root.dataset.mode = mode;
      this.readUntil = 0;
      this.toggle.textContent = mode !== "paused" ? "Pause" : this.ended ? "Replay" : "Play";
      this.wake();
    }

    /* Pressed again while its step is playing, it skips to the end of that step. */
    nextStep() {
      if (this.mode !== "step") return this.setMode("step");
      this.advance(Infinity);
      this.clearMessages();
    }

    onFrame(now) {
      this.frame = 0;
      if (this.mode === "paused") return;
      const passed = Math.max(0, Math.min(now - this.before, 50));
      this.clock += passed;
      if (this.clock >= this.readUntil) this.advance(passed * this.paceAt(this.clock));
      else this.redraw();
      this.wake();
      this.before = now;
    }

    advance(ms) {
      const frames = this.recording[this.step];
      this.play(true);
      for (this.budgetMs += ms; frames[this.position]?.wait <= this.budgetMs; this.position++) {
        this.budgetMs -= frames[this.position].wait;
        if (ms < Infinity && frames[this.position].sent?.some(([, , , , label]) => label)) this.budgetMs = 0; // time slows down from here
        this.apply(frames[this.position]);
      }
      if (this.position === frames.length) this.budgetMs = 0;
      this.redraw();
      if (this.position === frames.length) this.beginStep(this.step + 1);
    }

    /* Most frames are not drawn one by one: a step that is skipped can have thousands. */
    apply({ wait = 0, line, state, nodes = [], sent = [], answer, log = "" }) {
      if (line) {
        this.redraw(); // a node that crashes keeps the stones that were last drawn
        this.echo(line);
        this.askedAt = this.clock;
      }
      this.ms += wait;
      Object.assign(this.state, state);
      for (const node of nodes) this.state.nodes[node.id - 1] = node;
      for (const [from, to, ms, bytes, label] of sent) this.undrawn.sent.push([-++this.messageCount, from, to, this.ms, this.ms + ms, bytes, label]);
      this.undrawn.log += log;
      if (answer) this.redraw(answer);
    }

    redraw(answer) {
      this.state.ms = this.ms + (this.budgetMs < Infinity ? this.budgetMs : 0);
      this.state.messages = [...this.state.held, ...this.undrawn.sent.slice(-NEW_DOTS_MAX)];
      this.show(answer, this.undrawn.log, this.clock);
      this.undrawn = { sent: [], log: "" };
    }
  };
})();
