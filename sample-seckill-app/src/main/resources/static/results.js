// Writes what a proof has found into its card, and draws the chart of the four stages.

import { element, number } from './common.js';

const CHARTED = {
  'Orders per second': 'Orders per second (higher is better)',
  'p99, ms': 'p99 latency, ms (lower is better)',
  'Oversold units': 'Oversold units (must be 0)',
};

const REASONS = { busy: 'lock wait timed out', 'no-answer': 'an instance did not respond' };

const VERDICTS = { good: '✓ correct', bad: '✗ incorrect', inconclusive: 'inconclusive' };

function fill(card, state, ...content) {
  card.className = `result ${state}`;
  card.setAttribute('aria-busy', state === 'running');
  card.replaceChildren(card.querySelector('h3'), ...content);
}

export function clear(card) {
  fill(card, 'waiting', element('strong', '', '?'));
}

export function showProgress(card, text) {
  fill(card, 'running', element('strong', '', text));
}

// The first card of a tab runs without protection. If nothing fails there, the run proves nothing, so that card is never green.
function verdictOf(card, holds) {
  if (!holds) {
    return 'bad';
  }
  return card.previousElementSibling ? 'good' : 'inconclusive';
}

function showFinding(card, { holds, headline, figures }, sentence, ranOnOneInstance = false) {
  const verdict = verdictOf(card, holds);
  const list = figures.flatMap(({ label, value, wrong }) => [
    element('dt', '', label), element('dd', wrong ? 'wrong' : '', number.format(value))]);
  fill(card, verdict, element('span', 'verdict', VERDICTS[verdict]),
    element('strong', '', headline), element('dl', '', ...list), element('p', '', sentence));
  if (verdict === 'inconclusive') {
    card.append(element('p', '', ranOnOneInstance ? 'This run did not have two working instances, so it could not show the failure.'
      : 'The race condition did not occur in this run. Run the scenario again.'));
  }
}

export function showSale(card, { initialStock, orders, oversold, buyersTwice, lostUpdates }) {
  const twice = buyersTwice ? `${number.format(buyersTwice)} buyers ordered twice.` : 'No buyer ordered twice.';
  const delivery = oversold ? `${number.format(oversold)} orders cannot be delivered.` : 'Every order can be delivered.';
  const stock = lostUpdates ? ' The stock and the orders do not add up.' : '';
  showFinding(card, {
    holds: orders === initialStock && !buyersTwice && !lostUpdates,
    headline: `${number.format(orders)} sold of ${number.format(initialStock)}`,
    figures: [],
  }, `${delivery} ${twice}${stock}`);
}

export function showReport(card, { finding, instances, elapsedMillis, retries }) {
  const again = Object.entries(retries).map(([reason, count]) => `${number.format(count)} (${REASONS[reason] ?? reason})`).join(', ');
  showFinding(card, finding, `${instances} ${instances === 1 ? 'instance' : 'instances'}, ${(elapsedMillis / 1000).toFixed(1)} s.`
    + (again ? ` Retries: ${again}.` : ''), instances === 1 || 'no-answer' in retries);
}

export function drawChart(chart, cards, reports) {
  chart.replaceChildren(...Object.entries(reports.length ? CHARTED : {}).map(([label, title]) => {
    const figures = reports.map((report) => report.finding.figures.find((figure) => figure.label === label));
    const most = Math.max(1, ...figures.map((figure) => figure.value));
    return element('div', '', element('h3', '', title), ...figures.flatMap((figure, stage) => {
      const bar = element('i', figure.wrong ? 'wrong' : '');
      bar.style.width = `${(100 * figure.value) / most}%`;
      return [element('span', '', cards[stage].querySelector('h3').textContent), bar, element('b', '', number.format(figure.value))];
    }));
  }));
}
