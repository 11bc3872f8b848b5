const timeout = 60000;

// Returns an element of another page. A failure has a message for the user.
export async function fetchElement(id, url, signal = new AbortController().signal) {
  let page;
  try {
    const response = await fetch(url, { signal: AbortSignal.any([signal, AbortSignal.timeout(timeout)]) });
    page = new DOMParser().parseFromString(await response.text(), "text/html");
  } catch {
    throw new Error("The server does not respond.");
  }
  const element = page.getElementById(id);
  if (!element) throw new Error(page.querySelector("[role=alert]")?.textContent ?? "Reload the page.");
  return element;
}

// Replaces an element with its counterpart in another page. Returns the new element, or null after reporting a failure.
export async function refresh(id, url, signal = new AbortController().signal) {
  const status = document.getElementById("status");
  try {
    const element = await fetchElement(id, url, signal);
    document.getElementById(id).replaceWith(element);
    status.textContent = "";
    return element;
  } catch (error) {
    if (!signal.aborted) status.textContent = `This page is out of date. ${error.message}`;
    return null;
  }
}
