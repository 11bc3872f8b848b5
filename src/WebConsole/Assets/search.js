import { refresh, showStatus } from "./refresh.js";

// Searches while the user types. A form names the element with its results in data-updates. Without scripts, Enter submits it.
for (const form of document.querySelectorAll("form[data-updates]")) {
  let timer;
  let request;
  form.addEventListener("input", () => {
    clearTimeout(timer);
    request?.abort();
    document.getElementById(form.dataset.updates).ariaBusy = "true";
    showStatus("Searching… The page still shows the earlier results.");
    timer = setTimeout(async () => {
      request = new AbortController();
      const url = new URL(form.getAttribute("action"), location.href);
      url.search = new URLSearchParams([...new FormData(form)].filter(([, value]) => value !== ""));
      if (await refresh(form.dataset.updates, url, { signal: request.signal })) history.replaceState(null, "", url);
    }, 150);
  });
}
