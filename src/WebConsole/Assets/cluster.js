import { refresh } from "./refresh.js";

const interval = 1000;
const span = 60000;
const [width, height] = [300, 80];

const sum = (values) => values.reduce((total, value) => total + (value ?? 0), 0);
const round = (value) => value.toLocaleString("en", { maximumFractionDigits: value < 10 ? 2 : 0 });

// The growth of a counter on all servers that are in both reports. A restart resets it.
function growth(before, now, counter) {
  return sum(now.servers.map((server) => {
    const earlier = before.servers.find((other) => other.address === server.address)?.[counter];
    return earlier == null || server[counter] == null ? 0 : Math.max(0, server[counter] - earlier);
  }));
}

const rate = (counter) => (before, now) => before && growth(before, now, counter) * 1000 / (now.time - before.time);
const total = (gauge) => (_, now) => sum(now.servers.map((server) => server[gauge]));

const charts = {
  requests: { measure: rate("requests"), format: (value) => `${round(value)}/s` },
  latency: {
    measure: (before, now) =>
      before && growth(before, now, "latencyMilliseconds") / Math.max(1, growth(before, now, "measuredRequests")),
    format: (value) => `${round(value)} ms`,
  },
  queue: { measure: total("queueLength"), format: round },
  memory: { measure: total("memoryBytes"), format: (value) => `${round(value / 1e6)} MB` },
  commits: { measure: rate("commits"), format: (value) => `${round(value)}/s` },
};

function draw(figure, { points, format }, now) {
  const peak = Math.max(...points.map((point) => point.value));
  const x = (point) => (width * (1 - (now - point.time) / span)).toFixed(1);
  const y = (point) => (height - 1 - (peak && (height - 8) * point.value / peak)).toFixed(1);
  const line = `M${points.map((point) => `${x(point)},${y(point)}`).join("L")}`;
  figure.querySelector(".line").setAttribute("d", line);
  figure.querySelector(".area").setAttribute("d", `${line}V${height}H${x(points[0])}Z`);
  figure.querySelector("strong").textContent = format(points.at(-1).value);
  figure.querySelector(".peak").textContent = `peak ${format(peak)}`;
}

let previous = null;

function record(element) {
  const report = { ...JSON.parse(element.dataset.report), time: performance.now() };
  for (const figure of document.querySelectorAll("[data-chart]")) {
    const chart = charts[figure.dataset.chart];
    const value = chart.measure(previous, report);
    if (value === null) continue;
    chart.points = [...(chart.points ?? []).filter((point) => report.time - point.time <= span), { time: report.time, value }];
    draw(figure, chart, report.time);
  }
  previous = report;
}

async function update() {
  if (document.getElementById("live").checked && !document.hidden) {
    const element = await refresh("cluster", location.href);
    if (element) record(element);
  }
  setTimeout(update, interval);
}

record(document.getElementById("cluster"));
setTimeout(update, interval);
