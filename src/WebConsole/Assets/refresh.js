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

// An update would take away the focus of the keyboard, a click in progress, and the text that the user is about to copy.
function isInUse(element) {
  const selection = getSelection();
  return element.contains(document.activeElement) || element.matches(":active")
    || (!selection.isCollapsed && selection.containsNode(element, true));
}

// Replaces an element with its counterpart in another page. Returns the new element, or null after reporting a failure.
// With keepsUsed, the page keeps an element that the user is working with, or that belongs to an earlier URL.
export async function refresh(id, url, { signal = new AbortController().signal, keepsUsed = false } = {}) {
  const status = document.getElementById("status");
  try {
    const element = await fetchElement(id, url, signal);
    const old = document.getElementById(id);
    if (keepsUsed) {
      const details = old.querySelectorAll("details");
      element.querySelectorAll("details").forEach((each, index) => each.open = details[index]?.open ?? each.open);
    }
    if (!keepsUsed || (url === location.href && !isInUse(old))) old.replaceWith(element);
    status.textContent = "";
    return element;
  } catch (error) {
    if (!signal.aborted) status.textContent = `This page is out of date. ${error.message}`;
    return null;
  }
}
