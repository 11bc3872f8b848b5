import { refresh } from "./refresh.js";

const interval = 1000;
const [minSpan, maxSpan] = [60000, 3600000];
const [width, height] = [300, 80];

const byId = (id) => document.getElementById(id);
const sum = (values) => values.reduce((total, value) => total + (value ?? 0), 0);
const round = (value) => value.toLocaleString("en", { maximumFractionDigits: value < 10 ? 2 : 0 });
const milliseconds = (value) => `${value > 0 && value < 0.1 ? value.toFixed(3) : round(value)} ms`;
const perSecond = (value) => `${round(value)}/s`;

// Each of these combines the samples that the servers have for one time into the values of a chart.
const known = (samples, name) => samples.map((sample) => sample[name]).filter((value) => value != null);
const total = (name) => (samples) => [known(samples, name).length ? sum(known(samples, name)) : null];
const highest = (...names) => (samples) =>
  names.map((name) => known(samples, name).length ? Math.max(...known(samples, name)) : null);
const slowest = (...names) => (samples) =>
  samples.map((sample) => names.map((name) => sample[name])).reduce((one, other) => sum(other) > sum(one) ? other : one);
const average = (samples) => [sum(known(samples, "latencyMilliseconds")) / Math.max(1, sum(known(samples, "measuredRequests")))];

const charts = {
  reads: { combine: highest("readP50", "readP99"), format: milliseconds },
  writes: { combine: highest("writeP50", "writeP99"), format: milliseconds },
  write: { combine: slowest("writeQueue", "writeFlush", "writeReplication"), format: milliseconds },
  latency: { combine: average, format: milliseconds },
  requests: { combine: total("requests"), format: perSecond },
  commits: { combine: total("commits"), format: perSecond },
  queue: { combine: total("queueLength"), format: round },
  connections: { combine: total("connections"), format: round },
  memory: { combine: total("memoryBytes"), format: (value) => `${round(value / 1e6)} MB` },
};

// The samples by time, and then by server.
const history = new Map();
const source = byId("figures-source")?.href;
// The time between two samples, the time of the last one, and the share of the width at which the pointer is.
let [step, end, pointer] = [interval, 0, null];

function add(time, address, sample) {
  if (!history.has(time)) history.set(time, new Map());
  history.get(time).set(address, sample);
}

let loadedAt = -Infinity;

async function loadFigures() {
  const now = Date.now();
  if (Math.abs(now - loadedAt) < step / 2) return;
  // With an overlap, for a silo that was late.
  const seconds = Math.ceil(Math.min(maxSpan, Math.abs(now - loadedAt) + 3 * step) / 1000);
  const response = await fetch(`${source}?seconds=${seconds}`, { signal: AbortSignal.timeout(60000) });
  if (!response.ok) return;
  const report = await response.json();
  for (const { address, times, ...series } of report.servers) {
    times.forEach((time, index) =>
      add(time, address, Object.fromEntries(Object.entries(series).map(([name, values]) => [name, values[index]]))));
  }
  [step, loadedAt] = [report.intervalSeconds * 1000, now];
  const ends = report.servers.flatMap((server) => server.times.slice(-1));
  // Totals would dip while only some silos have taken their latest sample.
  if (ends.length) end = Math.max(Math.min(...ends), Math.max(...ends) - step);
}

let previous = null;

// Servers that keep no figures have only counters. A restart resets them.
function addReport(element) {
  const report = { ...JSON.parse(element.dataset.report), time: Date.now() };
  for (const server of report.servers) {
    const earlier = previous?.servers.find((other) => other.address === server.address);
    if (!earlier) continue;
    const growth = (name) => earlier[name] == null || server[name] == null ? null : Math.max(0, server[name] - earlier[name]);
    const rate = (name) => growth(name) && growth(name) * 1000 / (report.time - previous.time);
    add(report.time, server.address, {
      requests: rate("requests"), commits: rate("commits"), queueLength: server.queueLength,
      latencyMilliseconds: growth("latencyMilliseconds"), measuredRequests: growth("measuredRequests"),
    });
  }
  [previous, end, step] = [report, report.time, 2 * interval];
}

// Splits the points where a value or a sample is missing, so that the chart shows a gap.
function runsOf(points, index) {
  const runs = [];
  for (const point of points.filter((each) => each.values[index] != null)) {
    if (point.time - runs.at(-1)?.at(-1).time <= 1.5 * step) runs.at(-1).push(point);
    else runs.push([{ ...point, time: point.time - step }, point]);
  }
  return runs;
}

function drawChart(figure, moments, span) {
  const { combine, format } = charts[figure.dataset.chart];
  const isStacked = "stacked" in figure.dataset;
  const points = moments.map(({ time, samples }) => ({ time, values: combine(samples) }))
    .filter((point) => point.values.some((value) => value != null));
  const peak = Math.max(0, ...points.map(({ values }) => isStacked ? sum(values) : Math.max(...values)));
  const x = (time) => Math.max(0, width * (1 - (end - time) / span)).toFixed(1);
  const y = (value) => (height - 1 - (peak && (height - 8) * value / peak)).toFixed(1);
  const time = end - span * (1 - (pointer ?? 1));
  const shown = points.findLast((point) => Math.abs(point.time - time) <= step);
  figure.querySelectorAll("svg g").forEach((group, index) => {
    const base = (point) => isStacked ? sum(point.values.slice(0, index)) : 0;
    const top = (run) => `M${run.map((point) => `${x(point.time)},${y(base(point) + point.values[index])}`).join("L")}`;
    const bottom = (run) => run.toReversed().map((point) => `L${x(point.time)},${y(base(point))}`).join("");
    const runs = runsOf(points, index);
    group.querySelector(".line").setAttribute("d", runs.map(top).join(""));
    group.querySelector(".area").setAttribute("d", runs.map((run) => `${top(run)}${bottom(run)}Z`).join(""));
    figure.querySelectorAll("strong")[index].textContent = shown?.values[index] == null ? "–" : format(shown.values[index]);
  });
  figure.querySelector(".cursor").setAttribute("d", pointer === null ? "" : `M${x(time)},0V${height}`);
  figure.querySelector(".span").textContent = pointer === null
    ? `last ${Math.round(span / 60000)} min`
    : `at ${new Date(time).toISOString().slice(11, 19)} UTC`;
  figure.querySelector(".peak").textContent = points.length ? `peak ${format(peak)}` : "no samples";
}

function draw() {
  for (const time of history.keys()) {
    if (end - time >= maxSpan) history.delete(time);
  }
  const times = [...history.keys()].filter((time) => time <= end).sort((one, other) => one - other);
  // The charts of a silo that has just started are full, too.
  const span = Math.min(byId("chart-span").value * 1000, Math.max(minSpan, end - (times[0] ?? end) + step));
  const server = byId("chart-server").value;
  const moments = times.filter((time) => end - time < span)
    .map((time) => ({ time, samples: [...history.get(time)].flatMap(([name, each]) => !server || name === server ? [each] : []) }))
    .filter((moment) => moment.samples.length);
  for (const figure of document.querySelectorAll("[data-chart]")) drawChart(figure, moments, span);
}

async function record(element) {
  // The page reports a server that does not respond, and the next request fills the gap.
  if (source) await loadFigures().catch(() => {});
  else addReport(element);
  draw();
}

async function update() {
  if (byId("live").checked && !document.hidden) {
    const element = await refresh("cluster", location.href, { keepsUsed: true });
    if (element) await record(element);
  }
  setTimeout(update, interval);
}

byId("figures").addEventListener("change", draw);
for (const svg of document.querySelectorAll(".chart svg")) {
  const point = (share) => {
    pointer = share;
    draw();
  };
  svg.addEventListener("pointermove", (event) => {
    const { left, width } = svg.getBoundingClientRect();
    point((event.clientX - left) / width);
  });
  svg.addEventListener("pointerleave", () => point(null));
}
await record(byId("cluster"));
setTimeout(update, interval);
