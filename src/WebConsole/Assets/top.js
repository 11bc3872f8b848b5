import { refresh } from "./refresh.js";

const interval = 3000;

// An update would take away the focus of the keyboard, and the text that the user is about to copy.
function isInUse() {
  return document.getElementById("top").contains(document.activeElement) || !getSelection().isCollapsed;
}

async function update() {
  if (document.getElementById("live").checked && !document.hidden && !isInUse()) await refresh("top", location.href);
  setTimeout(update, interval);
}

setTimeout(update, interval);
