// The page's script: it fetches the page again and again, and withdraws the verdict when it is no longer current. Pure.

/** How long a page counts as current, from the start of its request. */
export const maxPageAgeMs = 10_000;
const pauseMs = 2000;

/**
 * The style has colours only while the script sets the class `live`. No time of the browser is compared with one of the
 * server. An age is measured on two clocks. The monotonic one can stand still while a device sleeps, and the other one
 * can be set back.
 */
export const browserCode = `
const readClocks = () => ({ steady: performance.now(), wall: Date.now() });
const readPage = (page, asked) => ({
  asked,
  title: page.title,
  validMs: Number(page.querySelector('main').dataset.validMs),
});
let shown = readPage(document, { steady: 0, wall: Date.now() - performance.now() });
let failure = '';

function setText(selector, text) {
  const element = document.querySelector(selector);
  if (element.textContent !== text) element.textContent = text;
}

function judge() {
  const now = readClocks();
  const ageMs = Math.max(now.steady - shown.asked.steady, Math.abs(now.wall - shown.asked.wall));
  const isLive = failure === '' && ageMs < shown.validMs;
  document.documentElement.classList.toggle('live', isLive);
  setText('title', isLive ? shown.title : 'Out of date · ' + document.querySelector('h1').textContent);
  setText('#reason', failure || 'No current status has arrived.');
}

// Unchanged parts stay, and with them the text that the reader has selected.
function update(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  const children = [...fresh.childNodes];
  if (old.childNodes.length !== children.length || !old.cloneNode().isEqualNode(fresh.cloneNode())) old.replaceWith(fresh);
  else children.forEach((child, n) => update(old.childNodes[n], child));
}

async function load() {
  const asked = readClocks();
  const response = await window.fetch(location.href, { cache: 'no-store', signal: AbortSignal.timeout(${maxPageAgeMs}) });
  const page = new DOMParser().parseFromString(await response.text(), 'text/html');
  const fresh = page.querySelector('main[data-valid-ms]');
  if (!response.ok || fresh === null) return 'The answer is not this page (HTTP ' + response.status + ').';
  if (page.documentElement.dataset.edition !== document.documentElement.dataset.edition) {
    location.reload();
    return 'The page is loading another version of itself.';
  }
  shown = readPage(page, asked);
  const old = document.querySelector('main');
  old.dataset.validMs = fresh.dataset.validMs;
  update(old, fresh);
  return '';
}

async function refresh() {
  failure = await load().catch(() => 'This node does not answer.');
  judge();
  setTimeout(refresh, ${pauseMs});
}

document.addEventListener('visibilitychange', judge);
document.addEventListener('freeze', () => {
  failure = 'The browser has paused this page.';
  judge();
});
setInterval(judge, 500);
judge();
refresh();
`;
