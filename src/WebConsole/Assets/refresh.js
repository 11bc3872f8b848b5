const timeout = 60000;

// Replaces an element with its counterpart in another page. Returns the new element, or null after reporting a failure.
export async function refresh(id, url, signal = new AbortController().signal) {
  const status = document.getElementById("status");
  let message;
  try {
    const response = await fetch(url, { signal: AbortSignal.any([signal, AbortSignal.timeout(timeout)]) });
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    const element = page.getElementById(id);
    if (element) {
      document.getElementById(id).replaceWith(element);
      status.textContent = "";
      return element;
    }
    message = page.querySelector("[role=alert]")?.textContent ?? "Reload the page.";
  } catch {
    message = "The server does not respond.";
  }
  if (!signal.aborted) status.textContent = `This page is out of date. ${message}`;
  return null;
}
