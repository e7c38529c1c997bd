// The details of the first tab: a sale with figures of one's own choice, and its lock as the actuator shows it.

import { awaitInstances } from './cluster.js';
import { $, call, milliseconds, number, repeat } from './common.js';
import { clearTest, isCorrect, showHistory, showTest } from './load-tests.js';
import { onRejectionObsolete, onRuns, refreshRuns } from './runs.js';

let run = null;        // the run that is followed
let chosen = false;    // whether the user has chosen a product since that run began
let store = null;      // where the lock of the stock is
let events = null;     // the stream of that run
let followed;          // its id, null if the server has no load test
let startupId;         // changes when the sample is restarted
let current = null;    // the name of the server's current run
let starting = false;  // whether a request to start a load test has no response yet

const PRODUCT_FORMAT = /^(?!\.)[A-Za-z0-9._-]{1,64}$/;
const PRODUCT_HINT = 'A product has 1 to 64 letters, digits, dots, dashes or underscores, and does not start with a dot.';

const isRunning = () => run?.state === 'RUNNING';

// The product whose figures and lock are displayed, or null if the field is invalid. A running test takes precedence,
// and so does a finished test until the user chooses a product.
function shownProduct() {
  if (isRunning() || (run && !chosen)) {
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

function showError(error) {
  say(error.message, true);
  onRejectionObsolete(error, () => $('message').textContent === error.message && say(''));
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
  chooseProduct();
  try {
    showProduct(await call('PUT', `api/products/${productId}`, { stock }));
    heard('sale');
    say(`The stock of product ${productId} was reset to ${number.format(stock)} items.`);
  } catch (error) {
    showError(error);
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
    showError(error);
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
  const otherTest = overview.latestTest !== followed || overview.startupId !== startupId;
  // A message belongs to the state in which it appeared.
  if (overview.current !== current || (!first && otherTest)) {
    say('');
  }
  current = overview.current;
  startupId = overview.startupId;
  if (otherTest) {
    chosen &&= first;
    store = null;
    follow(overview.latestTest);
  }
  showButtons();
}

// Displays the latest load test, regardless of the window that started it.
function follow(id) {
  events?.close();
  followed = id;
  run = null;
  clearTest();
  refreshHistory();
  if (id === null) {
    heard('run', Infinity);
    showLabels();
    return;
  }
  heard('run');
  events = new EventSource(`api/runs/${id}`);
  const receive = (event) => showRun(JSON.parse(event.data));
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
  const known = await call('GET', 'api/runs').catch(() => null);
  if (known) {
    showHistory(known.filter((view) => view.state !== 'RUNNING').slice(0, 8));
  }
}

function showButtons() {
  for (const id of ['run-locked', 'run-unlocked', 'set-stock']) {
    $(id).disabled = starting || current !== null;
  }
  $('cancel').disabled = !isRunning() || run.stopping;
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
  const zero = product.orders > 0 && isCorrect(product) ? 'good' : '';
  figure('stock-left', product.stock, product.lostUpdates ? 'bad' : '');
  figure('orders', product.orders);
  figure('oversold', product.oversold, product.oversold > 0 ? 'bad' : zero);
  figure('twice', product.buyersTwice, product.buyersTwice > 0 ? 'bad' : zero);
  $('stock-note').textContent = `of ${number.format(product.initialStock)}`
    + (product.lostUpdates ? `. The stock and the orders do not add up. Lost updates: ${number.format(product.lostUpdates)}.` : '');
  $('orders-note').textContent = product.orders > product.initialStock
    ? `for ${number.format(product.initialStock)} items` : ' ';
  $('oversold-note').textContent = product.oversold > 0 ? 'sold without stock' : 'orders beyond the stock';
}

function showRun(view) {
  run = view;
  showLabels();
  showButtons();
  showTest(view);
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

function chooseProduct() {
  chosen = true;
  showLabels();
}

// The form belongs to this window, and survives a reload.
function retainForm() {
  for (const input of $('form').querySelectorAll('input')) {
    input.value = sessionStorage.getItem(input.id) ?? input.value;
    input.addEventListener('input', () => sessionStorage.setItem(input.id, input.value));
  }
}

function begin() {
  retainForm();
  $('set-stock').addEventListener('click', setStock);
  $('run-locked').addEventListener('click', () => start(true));
  $('run-unlocked').addEventListener('click', () => start(false));
  $('cancel').addEventListener('click', () => run && call('DELETE', `api/runs/${run.id}`).catch(showError));
  $('product').addEventListener('input', () => {
    say('');
    chooseProduct();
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
