// Corrects the accessibility faults of TypeDoc's default theme.
document.querySelector(".col-content").role = "main";
document.querySelector(".col-sidebar").role = "complementary";
document.querySelector("#tsd-sidebar-links").ariaLabel = "Pages";
for (const block of document.querySelectorAll("pre")) block.tabIndex = 0;

// The theme skips heading levels.
const enclosing = [];
for (const heading of document.querySelectorAll("h1, h2, h3, h4, h5, h6")) {
  while (enclosing.length > 0 && enclosing.at(-1) >= heading.tagName) enclosing.pop();
  heading.ariaLevel = String(enclosing.push(heading.tagName));
}

// A summary is a button, so it must not contain a link. The navigation is rendered later.
function unlinkSummaries() {
  for (const link of document.querySelectorAll("summary a.tsd-anchor-icon")) link.remove();
  for (const link of document.querySelectorAll("summary a[href]")) link.removeAttribute("href");
}
unlinkSummaries();
new MutationObserver(unlinkSummaries).observe(document.querySelector("#tsd-nav-container"), {
  childList: true,
});
