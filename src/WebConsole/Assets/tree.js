import { fetchElement } from "./refresh.js";

// Expands znodes in the table of children. The descendants of a row are the following rows with a greater depth.
const maxRestored = 50;
const depthOf = row => Number(row.dataset.depth ?? 0);

function removeDescendants(row) {
  while (row.nextElementSibling && depthOf(row.nextElementSibling) > depthOf(row)) row.nextElementSibling.remove();
}

function messageRow(text) {
  const row = document.createElement("tr");
  const cell = row.insertCell();
  cell.colSpan = 5;
  cell.append(Object.assign(document.createElement("div"), { className: "child muted", role: "alert", textContent: text }));
  return row;
}

async function readRows(button, depth) {
  let rows;
  button.ariaBusy = "true";
  try {
    rows = [...(await fetchElement("branch", button.dataset.url)).rows];
    if (rows.length === 0) rows = [messageRow("There are no further children.")];
  } catch (error) {
    rows = [messageRow(error.message)];
  }
  button.ariaBusy = null;
  for (const row of rows) {
    row.dataset.depth = depth;
    // The content security policy allows no style attribute.
    document.adoptNode(row).style.setProperty("--depth", depth);
  }
  return rows;
}

async function toggle(button) {
  const row = button.closest("tr");
  const expands = button.ariaExpanded === "false";
  if (expands) row.after(...await readRows(button, depthOf(row) + 1));
  else removeDescendants(row);
  button.ariaExpanded = expands;
}

async function showMore(button) {
  const row = button.closest("tr");
  const rows = await readRows(button, depthOf(row));
  row.replaceWith(...rows);
  rows[0].querySelector("a")?.focus();
}

const buttons = selector => [...document.querySelectorAll(`#children button.expand${selector}`)];

// A search replaces the table, so the document receives the clicks.
document.addEventListener("click", async event => {
  const button = event.target.closest("#children button[data-url]");
  if (!button || button.ariaBusy) return;
  await (button.matches(".more") ? showMore(button) : toggle(button));
  history.replaceState({ expanded: buttons("[aria-expanded=true]").map(open => open.dataset.url).slice(0, maxRestored) }, "");
});

// After Back or a reload, the same znodes are expanded. Parents are earlier in the list than their children.
for (const url of history.state?.expanded ?? []) {
  const button = buttons("[aria-expanded=false]").find(closed => closed.dataset.url === url);
  if (button && !button.ariaBusy) await toggle(button);
}
