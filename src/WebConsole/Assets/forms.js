const pause = 10000;

// A silo applies a repeated form once, but a proxy can send the second click to another silo. So the browser does not send it.
let last = null;

document.addEventListener("submit", event => {
  const form = event.target;
  if (form.getAttribute("method") !== "post") return;
  if (last?.button === event.submitter && event.timeStamp - last.time < pause) event.preventDefault();
  else last = { button: event.submitter, time: event.timeStamp };
  // To return to this page, the browser would offer to send its form again. A replaced entry of the history has no form.
  if ("posted" in document.body.dataset) history.replaceState(null, "", form.dataset.url ?? location.href);
});

const textOf = form => String(new URLSearchParams(new FormData(form)));

// After a reload, an editor has the present data, unless the browser has put the user's earlier text into it.
function adoptCurrentVersion() {
  const opened = document.querySelector("[name=opened][data-current]");
  if (!opened?.dataset.current || performance.getEntriesByType("navigation")[0]?.type !== "reload") return;
  const unedited = opened.form.cloneNode(true);
  unedited.reset();
  if (textOf(unedited) !== textOf(opened.form)) return;
  opened.value = opened.dataset.current;
  history.replaceState(null, "", `?${new URLSearchParams({ opened: opened.value })}`);
}

// The Back button can restore this page with its variables and its message.
addEventListener("pageshow", event => {
  last = null;
  if (event.persisted) document.querySelector(".result")?.remove();
  else adoptCurrentVersion();
});
