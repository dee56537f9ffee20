// The two plots. The node keeps no history: rates and percentiles come from the differences between polls.

import { UNKNOWN, compact, count, element, micros, shape, show } from "./text.js";

const WINDOW_MS = 60000;
const LONGEST_STEP_MS = 5000; // polls that are further apart leave a gap
const MARGIN = { left: 52, right: 4, top: 16, bottom: 20 };

const PLOTS = {
  throughput: {
    series: { commands: "Commands/s, this node", commits: "Commits/s, cluster" },
    value: count,
    axis: compact,
    empty: "Collecting samples",
  },
  latency: {
    series: { p50: "Command P50", p99: "Command P99", sync: "Log sync P99" },
    value: micros,
    axis: micros,
    empty: "No commands or writes on this node",
  },
};

let points = [];
let previous = null;

/** Interpolates within a bucket, as Prometheus does. Both histograms hold cumulative counts, the total last. */
function percentile(share, bounds, before, after) {
  if (!before || !after) return undefined;
  const counts = after.map((value, i) => value - before[i]);
  const rank = share * counts.at(-1);
  if (rank <= 0 || counts.some((value) => value < 0)) return undefined;
  const i = counts.findIndex((value) => value >= rank);
  if (i === bounds.length) return bounds.at(-1);
  const [low, below] = i === 0 ? [0, 0] : [bounds[i - 1], counts[i - 1]];
  return low + ((bounds[i] - low) * (rank - below)) / (counts[i] - below);
}

function pointBetween(before, after) {
  const elapsed = after.sampled_ms - before.sampled_ms;
  if (after.started_ms !== before.started_ms || elapsed > LONGEST_STEP_MS) return {};
  const rate = (from, to) => (to >= from ? (1000 * (to - from)) / elapsed : undefined);
  const latency = (share, name) => percentile(share, after.bounds_us, before[name], after[name]);
  return {
    commands: rate(before.commands, after.commands),
    // A node that catches up learns of old commits.
    commits: before.state === "ready" ? rate(before.commit_index, after.commit_index) : undefined,
    p50: latency(0.5, "command_latency"),
    p99: latency(0.99, "command_latency"),
    sync: latency(0.99, "sync_latency"),
    election: after.elections?.find((election) => election.term > (before.elections?.at(-1)?.term ?? Infinity)),
  };
}

export function addSample(status) {
  if (previous?.sampled_ms === status.sampled_ms) return;
  const at = performance.now();
  if (previous) points.push({ at, ...pointBetween(previous, status) });
  points = points.filter((point) => at - point.at <= WINDOW_MS);
  previous = status;
}

/** The least round number at or above `value` whose half is round, too. */
function roundUp(value) {
  const unit = 10 ** Math.floor(Math.log10(value));
  return unit * [1, 2, 3, 4, 6, 8, 10].find((factor) => factor * unit >= value);
}

/** Runs of consecutive points that have a value. */
function stretches(key) {
  const all = [[]];
  for (const point of points) {
    if (point[key] === undefined) all.push([]);
    else all.at(-1).push(point);
  }
  return all.filter((stretch) => stretch.length > 0);
}

function draw(svg, plot) {
  const { width, height } = svg.getBoundingClientRect();
  const keys = Object.keys(plot.series);
  const values = points.flatMap((point) => keys.map((key) => point[key])).filter(Number.isFinite);
  const top = roundUp(Math.max(10, ...values));
  const newest = points.at(-1)?.at;
  const xOfAge = (ms) => width - MARGIN.right - ((width - MARGIN.left - MARGIN.right) * ms) / WINDOW_MS;
  const x = (point) => xOfAge(newest - point.at).toFixed(1);
  const y = (value) => height - MARGIN.bottom - ((height - MARGIN.top - MARGIN.bottom) * value) / top;
  const label = (atX, atY, anchor, text) => shape("text", { x: atX, y: atY, "text-anchor": anchor }, text);

  const grid = [0, top / 2, top].flatMap((value) => [
    shape("line", { x1: MARGIN.left, x2: xOfAge(0), y1: y(value), y2: y(value) }),
    values.length > 0 && label(MARGIN.left - 8, y(value) + 4, "end", value === 0 ? "0" : plot.axis(value)),
  ]);
  const times = [[WINDOW_MS, "start", "1 min ago"], [WINDOW_MS / 2, "middle", "30 s"], [0, "end", "now"]].map(
    ([age, anchor, text]) => label(xOfAge(age), height - 3, anchor, text));
  const elections = points.filter((point) => point.election).flatMap((point) => [
    shape("line", { class: "election", x1: x(point), x2: x(point), y1: 2, y2: y(0) }),
    label(x(point) - 5, 10, "end", `term ${point.election.term}`),
  ]);
  const curves = keys.flatMap((key, i) => stretches(key).flatMap((stretch) => {
    const line = `M${stretch.map((point) => `${x(point)},${y(point[key]).toFixed(1)}`).join("L")}`;
    return [
      i === 0 && shape("path", { class: "area series-0", d: `${line}V${y(0)}H${x(stretch[0])}Z` }),
      shape("path", { class: `curve series-${i}`, d: `${line}h0` }), // h0 makes a dot of a single point
    ];
  }));
  const empty = values.length === 0 && label(xOfAge(WINDOW_MS / 2), y(0.7 * top), "middle", plot.empty);
  show(svg, ...grid, ...times, ...elections, ...curves, empty);
}

export function drawPlots() {
  for (const [id, plot] of Object.entries(PLOTS)) {
    const card = document.getElementById(id);
    show(card.querySelector("dl"), ...Object.entries(plot.series).map(([key, title], i) =>
      element("div", { class: `series-${i}` },
        element("dt", {}, title),
        element("dd", {}, points.length > 0 ? plot.value(points.at(-1)[key]) : UNKNOWN))));
    draw(card.querySelector("svg"), plot);
  }
}
