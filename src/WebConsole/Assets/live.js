import { refresh } from "./refresh.js";

const interval = 3000;

// Updates the element that the checkbox names. A page that is slow to build is updated less often, to spare the server.
async function update() {
  const live = document.getElementById("live");
  const started = performance.now();
  if (live.checked && !document.hidden) await refresh(live.dataset.element, location.href, { keepsUsed: true });
  setTimeout(update, Math.max(interval, 10 * (performance.now() - started)));
}

setTimeout(update, interval);
