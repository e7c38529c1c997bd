// The details of the first tab: a sale with figures of one's own choice, and its lock as the actuator shows it.

import { awaitInstances } from './cluster.js';
import { $, call, number, repeat } from './common.js';
import { onRuns, refreshRuns } from './runs.js';

let run = null;        // the run that is followed
let points = [];       // [milliseconds, orders] of that run
let store = null;      // where the lock of the stock is
let events = null;     // the stream of that run
let followed;          // its id, null if the server has no load test
let current = null;    // the name of the server's current run
let starting = false;  // whether a request to start a load test has no response yet

const PRODUCT_FORMAT = /^(?!\.)[A-Za-z0-9._-]{1,64}$/;
const PRODUCT_HINT = 'A product has 1 to 64 letters, digits, dots, dashes or underscores, and does not start with a dot.';

const isRunning = () => run?.state === 'RUNNING';

// The product whose figures and lock are displayed, or null if the field is invalid. A running test takes precedence.
function shownProduct() {
  if (isRunning()) {
    return run.request.productId;
  }
  return PRODUCT_FORMAT.test($('product').value) ? $('product').value : null;
}

// When each source of figures was last heard. Those of a silent one are shown as old, and since when they are. Of a run
// nothing is expected before it begins and after its end.
const SILENT_AFTER = 3000;
let pollingSince = Date.now();
const heardAt = { run: Infinity };
const failing = new Set();

// --- talking to the application ---------------------------------------------------------

function heard(source, at = Date.now()) {
  heardAt[source] = at;
  failing.delete(source);
}

// Asks a source. Null: it knows of no such thing. Undefined: it gave no answer.
async function ask(source, path) {
  try {
    const answer = await call('GET', path);
    heard(source);
    return answer;
  } catch (error) {
    if (error.status === 404) {
      heard(source);
      return null;
    }
    failing.add(source);
    return undefined;
  }
}

const isVisible = () => $('details').open && !$('start').hidden && !document.hidden;

function showSilence() {
  // Nothing is requested while the details are hidden.
  if (!isVisible()) {
    pollingSince = Date.now();
  }
  for (const box of document.querySelectorAll('[data-source]')) {
    const source = box.dataset.source;
    const last = heardAt[source];
    const polled = shownProduct() !== null || source === 'instance' || source === 'run';
    const silent = polled && (failing.has(source) || Date.now() - Math.max(last ?? 0, pollingSince) > SILENT_AFTER);
    const note = box.querySelector('.silence');
    box.classList.toggle('old', silent);
    note.hidden = !silent;
    if (silent) {
      note.textContent = last ? `No response since ${new Date(last).toLocaleTimeString('en-GB')}. These values may be out of date.`
        : 'No response yet.';
    }
  }
}

function say(text, error = false) {
  $('message').textContent = text;
  $('message').classList.toggle('error', error);
}

function sale() {
  say('');
  if (!$('form').reportValidity()) {
    return null;
  }
  return {
    productId: $('product').value,
    stock: Number($('stock').value),
    users: Number($('users').value),
    concurrency: Number($('concurrency').value),
    clicks: Number($('clicks').value),
    targets: $('targets').value.split(/[\s,]+/).filter(Boolean),
  };
}

async function setStock() {
  const { productId, stock } = sale() ?? {};
  if (productId === undefined) {
    return;
  }
  try {
    showProduct(await call('PUT', `api/products/${productId}`, { stock }));
    heard('sale');
    say(`The stock of product ${productId} was reset to ${number.format(stock)} items.`);
  } catch (error) {
    say(error.message, true);
  }
}

async function start(lock) {
  const wanted = sale();
  if (!wanted) {
    return;
  }
  starting = true;
  showButtons();
  try {
    const targets = wanted.targets.length ? wanted.targets : await awaitInstances();
    await call('POST', 'api/runs', { ...wanted, targets, lock });
    await refreshRuns();
  } catch (error) {
    say(error.message, true);
  } finally {
    starting = false;
    showButtons();
  }
}

function showOverview(overview) {
  if (!overview) {
    return;
  }
  const first = followed === undefined;
  if (first && overview.current === 'load-test') {
    $('details').open = true;
  }
  // A message belongs to the state in which it appeared.
  if (overview.current !== current || (!first && overview.latestTest !== followed)) {
    say('');
  }
  current = overview.current;
  if (overview.latestTest !== followed) {
    follow(overview.latestTest, !first);
  }
  showButtons();
}

// Displays the latest load test, regardless of the window that started it.
function follow(id, isNew) {
  events?.close();
  followed = id;
  run = null;
  points = [[0, 0]];
  refreshHistory();
  if (id === null) {
    heard('run', Infinity);
    return;
  }
  heard('run');
  events = new EventSource(`api/runs/${id}`);
  const receive = (event) => {
    const view = JSON.parse(event.data);
    if (!run && (isNew || view.state === 'RUNNING')) {
      $('product').value = view.request.productId;
    }
    showRun(view);
  };
  events.addEventListener('progress', (event) => {
    heard('run');
    receive(event);
  });
  events.addEventListener('result', (event) => {
    events.close();
    heard('run', Infinity);
    receive(event);
    refreshHistory();
  });
  // The browser reconnects automatically.
  events.onerror = () => failing.add('run');
}

async function refreshHistory() {
  const known = await call('GET', 'api/runs').catch(() => []);
  showHistory(known.filter((view) => view.state !== 'RUNNING').slice(0, 8));
}

function showButtons() {
  for (const id of ['run-locked', 'run-unlocked', 'set-stock']) {
    $(id).disabled = starting || current !== null;
  }
  $('cancel').disabled = !isRunning();
  $('busy').hidden = current === null;
}

// --- showing ----------------------------------------------------------------------------

function figure(id, value, verdict) {
  $(id).textContent = value === undefined || value === null ? '–' : number.format(value);
  const box = $(id).closest('.figure');
  box.classList.toggle('bad', verdict === 'bad');
  box.classList.toggle('good', verdict === 'good');
}

function showNoSale(note) {
  for (const id of ['stock-left', 'orders', 'oversold', 'twice']) {
    figure(id);
  }
  $('stock-note').textContent = note;
  $('orders-note').textContent = ' ';
  $('oversold-note').textContent = ' ';
}

function showProduct(product) {
  if (!product) {
    showNoSale('not on sale yet');
    return;
  }
  figure('stock-left', product.stock);
  figure('orders', product.orders);
  figure('oversold', product.oversold, product.oversold > 0 ? 'bad' : product.orders > 0 ? 'good' : '');
  figure('twice', product.buyersTwice, product.buyersTwice > 0 ? 'bad' : product.orders > 0 ? 'good' : '');
  $('stock-note').textContent = `of ${number.format(product.initialStock)}`;
  $('orders-note').textContent = product.orders > product.initialStock
    ? `for ${number.format(product.initialStock)} items` : ' ';
  $('oversold-note').textContent = product.oversold > 0 ? 'sold without stock' : 'orders beyond the stock';
}

const milliseconds = (value) => (value >= 1000 ? `${(value / 1000).toFixed(2)} s` : `${value.toFixed(1)} ms`);

function showRun(view) {
  run = view;
  showLabels();
  showButtons();
  const { request, buyers, outcomes } = view;
  const unserved = buyers.gaveUp + buyers.failed;
  const share = (count) => `${(100 * count) / request.users}%`;
  $('run-title').textContent = `${view.id}, ${request.lock ? 'with the lock' : 'without the lock'}, product ${request.productId}: `
    + `${number.format(buyers.done)} of ${number.format(request.users)} buyers finished`;
  $('bar-ordered').style.width = share(buyers.bought);
  $('bar-refused').style.width = share(buyers.soldOut);
  $('bar-failed').style.width = share(unserved);
  $('buyers-bought').textContent = number.format(buyers.bought);
  $('buyers-sold-out').textContent = number.format(buyers.soldOut);
  $('buyers-unserved').textContent = number.format(unserved);
  $('buyers-away').textContent = number.format(buyers.away);
  $('requests').textContent = number.format(view.done);
  for (const [outcome, count] of Object.entries(outcomes)) {
    $(`n-${outcome.toLowerCase().replace('_', '-')}`).textContent = number.format(count);
  }
  $('rate').textContent = number.format(Math.round(view.perSecond));
  $('p50').textContent = milliseconds(view.latencyMillis.p50);
  $('p99').textContent = milliseconds(view.latencyMillis.p99);
  $('max').textContent = milliseconds(view.latencyMillis.max);
  $('elapsed').textContent = `${(view.elapsedMillis / 1000).toFixed(1)} s`;
  const [result, tone] = resultOf(view);
  $('state').textContent = result;
  $('state').className = `state ${tone}`;
  $('run-note').textContent = request.lock ? 'Every order acquires the lock first.'
    : 'Orders run concurrently without the lock, so they can exceed the stock.';
  $('failure').hidden = !view.failure;
  $('failure').textContent = view.failure ?? '';
  if (view.product) {
    points.push([view.elapsedMillis, view.product.orders]);
    draw(view.product.initialStock);
  }
  // After the end of the test, the product may have changed, so refreshProduct takes over.
  if (!isRunning()) {
    refreshProduct();
  } else if (view.product) {
    heard('sale');
    showProduct(view.product);
  } else {
    failing.add('sale');
  }
}

// Returns the text and the style for the state of a load test.
function resultOf({ state, buyers }) {
  const unserved = buyers.gaveUp + buyers.failed;
  if (state === 'DONE' && unserved) {
    return [`${number.format(unserved)} not served`, 'bad'];
  }
  return { RUNNING: ['running', 'running'], DONE: ['done', ''], CANCELLED: ['stopped', 'warn'], FAILED: ['failed', 'bad'] }[state];
}

// Orders over time, and a line where the items end.
function draw(items) {
  const width = 600;
  const height = 120;
  const time = Math.max(...points.map((point) => point[0]), 1);
  const top = 1.15 * Math.max(...points.map((point) => point[1]), items, 1);
  const x = (value) => ((width * value) / time).toFixed(1);
  const y = (value) => (height - (height * value) / top).toFixed(1);
  const line = points.map((point, index) => `${index ? 'L' : 'M'}${x(point[0])} ${y(point[1])}`).join('');
  const over = points.at(-1)[1] > items;
  $('chart').innerHTML = `<path class="area ${over ? 'over' : ''}" d="${line}L${width} ${height}L0 ${height}Z"/>`
    + `<path class="${over ? 'over' : ''}" d="${line}"/>`
    + `<line x1="0" x2="${width}" y1="${y(items)}" y2="${y(items)}"/>`;
}

function showHistory(finished) {
  if (!finished.length) {
    return;
  }
  $('history').replaceChildren(...finished.map((view) => {
    const row = document.createElement('tr');
    const result = resultOf(view);
    // A zero proves nothing unless the test has served all buyers.
    const zero = result[0] === 'done' ? 'good' : '';
    // What the database has is unknown if it gave no answer at the end.
    const fact = (value) => (view.product ? [number.format(value), value > 0 ? 'bad' : zero] : ['–']);
    const cells = [
      [view.id], result, [view.request.lock ? 'with' : 'without'], [number.format(view.request.stock)],
      [view.product ? number.format(view.product.orders) : '–'], fact(view.product?.oversold),
      fact(view.product?.buyersTwice), [number.format(Math.round(view.perSecond))],
      [milliseconds(view.latencyMillis.p50)], [milliseconds(view.latencyMillis.p99)],
    ];
    for (const [text, kind] of cells) {
      const cell = document.createElement('td');
      cell.textContent = text;
      cell.className = kind ?? '';
      row.append(cell);
    }
    return row;
  }));
}

// The actuator writes durations as ISO 8601 (PT1.5S) or as seconds.
function seconds(duration) {
  if (typeof duration === 'number') {
    return duration;
  }
  const match = /^PT(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?$/.exec(duration ?? '');
  return match ? Number(match[1] ?? 0) * 3600 + Number(match[2] ?? 0) * 60 + Number(match[3] ?? 0) : 0;
}

const inSeconds = (duration) => milliseconds(seconds(duration) * 1000);

async function refreshInstance() {
  const here = await ask('instance', 'actuator/locks');
  if (here) {
    showInstance(here);
  }
}

async function refreshLock() {
  store ??= (await call('GET', 'api/cluster').catch(() => null))?.store;
  const product = shownProduct();
  if (product === null) {
    return;
  }
  const lock = await ask('store', `actuator/locks/stock/${encodeURIComponent(product)}${store ? `?store=${store}` : ''}`);
  if (lock !== undefined && product === shownProduct()) {
    showStored(lock?.stored);
  }
}

let labeled;

// If another product is displayed, the values of the previous one are removed.
function showLabels() {
  const valid = PRODUCT_FORMAT.test($('product').value);
  $('product').setCustomValidity(valid ? '' : PRODUCT_HINT);
  $('product-hint').textContent = valid ? '' : PRODUCT_HINT;
  const product = shownProduct();
  if (product === labeled) {
    return;
  }
  labeled = product;
  pollingSince = Date.now();
  $('lock-name').textContent = product === null ? '' : `stock:${product}`;
  $('lookup').search = product === null ? '' : new URLSearchParams({ id: `stock:${product}` });
  $('sale-product').textContent = product ?? '–';
  for (const id of ['store-state', 'holder', 'token', 'queue']) {
    $(id).textContent = '–';
  }
  showNoSale(' ');
}

function showInstance(here) {
  const product = shownProduct();
  const isThisLock = (lock) => lock.name === 'stock' && lock.key.length === 1 && lock.key[0] === product;
  $('instance').textContent = `${here.instance} at ${location.host}`;
  const held = here.held.find(isThisLock);
  $('thread').textContent = held?.owner ?? '–';
  $('held-for').textContent = held ? inSeconds(held.held) : '–';
  const waiting = here.waiting.find(isThisLock);
  $('waiters').textContent = number.format(waiting?.waiters ?? 0);
  $('longest-wait').textContent = waiting ? inSeconds(waiting.longestWait) : '–';
  const statistics = here.statistics.find((entry) => entry.name === 'stock');
  $('acquired').textContent = number.format(statistics?.acquired ?? 0);
  $('handoffs').textContent = number.format(statistics?.localHandoffs ?? 0);
  $('refused').textContent = number.format(statistics?.refused ?? 0)
    + (statistics?.shed ? `, ${number.format(statistics.shed)} by load shedding` : '');
  $('lost').textContent = number.format(statistics?.lost ?? 0);
}

function showStored(stored) {
  const states = { HELD: 'held', RESERVED: 'reserved for the next waiting instance', COOLING: 'in its minimum-hold period', FREE: 'free' };
  $('store-state').textContent = stored ? states[stored.state] ?? stored.state : 'free';
  $('holder').textContent = stored?.holder ?? 'none';
  $('token').textContent = stored?.lastToken ? `up to ${stored.lastToken}` : '–';
  $('queue').textContent = stored?.queue?.length ? stored.queue.map((entry) => entry.instance).join(', ') : 'none';
}

async function refreshProduct() {
  const id = shownProduct();
  if (isRunning() || id === null || !isVisible()) {
    return;
  }
  const product = await ask('sale', `api/products/${encodeURIComponent(id)}`);
  if (product !== undefined && id === shownProduct() && !isRunning()) {
    showProduct(product);
  }
}

function begin() {
  $('set-stock').addEventListener('click', setStock);
  $('run-locked').addEventListener('click', () => start(true));
  $('run-unlocked').addEventListener('click', () => start(false));
  $('cancel').addEventListener('click', () => run && call('DELETE', `api/runs/${run.id}`).catch((error) => say(error.message, true)));
  $('product').addEventListener('input', () => {
    say('');
    showLabels();
  });
  $('form').addEventListener('submit', (event) => event.preventDefault());
  showLabels();
  onRuns(showOverview);
  const whileShown = (task) => () => isVisible() && task();
  repeat(whileShown(refreshInstance), 400);
  repeat(whileShown(refreshLock), 400);
  repeat(refreshProduct, 1000);
  setInterval(showSilence, 250);
}

begin();
