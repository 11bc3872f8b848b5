import { age, refresh, reportOld } from "./refresh.js";

const interval = 3000;
const maxPause = 30000;
const maxUnreportedAge = 10000;

let next = 0;

// Updates the element that the checkbox names. A page that is slow to build is updated less often, to spare the server.
async function update() {
  const live = document.getElementById("live");
  const started = performance.now();
  if (live.checked && !document.hidden && started >= next) {
    await refresh(live.dataset.element, location.href, { keepsUsed: true });
    next = started + Math.min(maxPause, 10 * (performance.now() - started));
  } else if (age() > maxUnreportedAge && !(live.checked && document.getElementById("status").textContent)) {
    reportOld(live.checked ? "Its next update follows soon." : "Its updates are switched off.");
  }
  setTimeout(update, interval);
}

setTimeout(update, interval);
