const pause = 10000;

// A silo applies a repeated form once, but a proxy can send the second click to another silo. So the browser does not send it.
let last = null;

document.addEventListener("submit", event => {
  if (event.target.getAttribute("method") !== "post") return;
  if (last?.button === event.submitter && event.timeStamp - last.time < pause) event.preventDefault();
  else last = { button: event.submitter, time: event.timeStamp };
});

// The Back button can restore this page with its variables.
addEventListener("pageshow", () => last = null);
