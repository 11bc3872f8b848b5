const timeout = 60000;
const slowResponse = 5000;

let updated = new Date();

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

export function showStatus(text) {
  const status = document.getElementById("status");
  // A screen reader would repeat the same text after each update.
  if (status.textContent !== text) status.textContent = text;
}

export const age = () => Date.now() - updated;

export function reportOld(cause) {
  showStatus(`This page shows the state of ${updated.toISOString().slice(11, 19)} UTC. ${cause}`);
}

// An update would take away the focus of the keyboard, a click in progress, and the text that the user is about to copy.
function isInUse(element) {
  const selection = getSelection();
  return element.matches(":active, :has(:focus-visible)") || (!selection.isCollapsed && selection.containsNode(element, true));
}

// Replaces an element with its counterpart in another page. Returns the new element, or null after reporting a failure.
// With keepsUsed, the page keeps an element that the user is working with, or that a search is about to replace.
export async function refresh(id, url, { signal = new AbortController().signal, keepsUsed = false } = {}) {
  const isObsolete = () => signal.aborted || (keepsUsed && (url !== location.href || document.getElementById(id).ariaBusy));
  const slow = setTimeout(() => isObsolete() || reportOld("It is waiting for the server."), slowResponse);
  try {
    const element = await fetchElement(id, url, signal);
    const old = document.getElementById(id);
    if (isObsolete()) return element;
    if (keepsUsed && isInUse(old)) {
      reportOld("Its updates wait while you have selected a control or text in it.");
      return element;
    }
    if (keepsUsed) {
      const details = old.querySelectorAll("details");
      element.querySelectorAll("details").forEach((each, index) => each.open = details[index]?.open ?? each.open);
    }
    old.replaceWith(element);
    updated = new Date();
    showStatus("");
    return element;
  } catch (error) {
    if (!isObsolete()) reportOld(error.message);
    return null;
  } finally {
    clearTimeout(slow);
  }
}
