// Draws the latest load test and the table of recent tests.

import { $, element, milliseconds, number } from './common.js';

const card = document.querySelector('.card.run');
const emptyCard = card.cloneNode(true);
const emptyHistory = $('history').firstElementChild;

export function clearTest() {
  card.replaceChildren(...emptyCard.cloneNode(true).childNodes);
}

export function showTest(view) {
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
  $('run-settings').textContent = `Items in stock: ${number.format(request.stock)}. Buyers: ${number.format(request.users)}. `
    + `Concurrent requests: ${request.concurrency}. Clicks per buyer: ${request.clicks}. Target instances: ${request.targets.length}.`;
  $('run-note').textContent = request.lock ? 'Every order acquires the lock first.'
    : 'Orders run concurrently without the lock, so they can exceed the stock.';
  $('failure').hidden = !view.failure;
  $('failure').textContent = view.failure ?? '';
  drawChart(view);
}

// Returns the text and the style for the state of a load test.
function resultOf({ state, stopping, buyers }) {
  const unserved = buyers.gaveUp + buyers.failed;
  if (stopping) {
    return ['stopping', 'warn'];
  }
  if (state === 'DONE' && unserved) {
    return [`${number.format(unserved)} not served`, 'bad'];
  }
  return { RUNNING: ['running', 'running'], DONE: ['done', ''], CANCELLED: ['stopped', 'warn'], FAILED: ['failed', 'bad'] }[state];
}

// Draws the orders as steps, because the values between two points are unknown.
function drawChart({ curve, elapsedMillis, request: { stock } }) {
  const width = 600;
  const height = 120;
  const last = curve.at(-1) ?? { millis: 0, count: 0 };
  const time = Math.max(elapsedMillis, last.millis, 1);
  const top = 1.15 * Math.max(last.count, stock, 1);
  const x = (value) => ((width * value) / time).toFixed(1);
  const y = (value) => (height - (height * value) / top).toFixed(1);
  const line = `M0 ${height}${curve.map(({ millis, count }) => `H${x(millis)}V${y(count)}`).join('')}H${width}`;
  const tone = last.count > stock ? 'over' : '';
  $('chart').innerHTML = `<path class="area ${tone}" d="${line}V${height}Z"/><path class="${tone}" d="${line}"/>`
    + `<line x1="0" x2="${width}" y1="${y(stock)}" y2="${y(stock)}"/>`;
}

// A zero is green only if the whole sale is correct.
export const isCorrect = ({ oversold, buyersTwice, lostUpdates }) => !oversold && !buyersTwice && !lostUpdates;

export function showHistory(finished) {
  $('history').replaceChildren(...finished.length ? finished.map(historyRow) : [emptyHistory]);
}

function historyRow(view) {
  const { product } = view;
  const result = resultOf(view);
  // A zero proves nothing unless the test has served all buyers.
  const zero = result[0] === 'done' && product && isCorrect(product) ? 'good' : '';
  // The product is unknown if the database did not respond at the end.
  const fault = (value) => (product ? [number.format(value), value ? 'bad' : zero] : ['–']);
  const cells = [
    [view.id], result, [view.request.lock ? 'with' : 'without'], [number.format(view.request.stock)],
    [product ? number.format(product.orders) : '–'], fault(product?.oversold), fault(product?.buyersTwice),
    fault(product?.lostUpdates), [number.format(Math.round(view.perSecond))],
    [milliseconds(view.latencyMillis.p50)], [milliseconds(view.latencyMillis.p99)],
  ];
  return element('tr', '', ...cells.map(([text, kind]) => element('td', kind ?? '', text)));
}
