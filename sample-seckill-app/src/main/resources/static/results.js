// Writes what a proof has found into its card, and draws the chart of the four stages.

import { element, number } from './common.js';

const CHARTED = {
  'Orders per second': 'Orders per second (more is better)',
  'p99, ms': 'p99 of answers, ms (less is better)',
  'Oversold units': 'Oversold units (must be 0)',
};

const REASONS = { busy: 'lock not had in time', 'no-answer': 'an instance gave no answer' };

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

export function showFinding(card, { holds, headline, figures }, sentence) {
  const list = figures.flatMap(({ label, value, wrong }) => [
    element('dt', '', label), element('dd', wrong ? 'wrong' : '', number.format(value))]);
  fill(card, holds ? 'good' : 'bad', element('span', 'verdict', holds ? '✓ right' : '✗ wrong'),
    element('strong', '', headline), element('dl', '', ...list), element('p', '', sentence));
}

export function showReport(card, { finding, instances, elapsedMillis, retries }) {
  const again = Object.entries(retries).map(([reason, count]) => `${number.format(count)} (${REASONS[reason] ?? reason})`).join(', ');
  showFinding(card, finding, `${instances} ${instances === 1 ? 'instance' : 'instances'}, ${(elapsedMillis / 1000).toFixed(1)} s.`
    + (again ? ` Requests sent again: ${again}.` : ''));
}

export function drawChart(chart, cards, reports) {
  chart.replaceChildren(...Object.entries(CHARTED).map(([label, title]) => {
    const figures = reports.map((report) => report.finding.figures.find((figure) => figure.label === label));
    const most = Math.max(1, ...figures.map((figure) => figure.value));
    return element('div', '', element('h3', '', title), ...figures.flatMap((figure, stage) => {
      const bar = element('i', figure.wrong ? 'wrong' : '');
      bar.style.width = `${(100 * figure.value) / most}%`;
      return [element('span', '', cards[stage].querySelector('h3').textContent), bar, element('b', '', number.format(figure.value))];
    }));
  }));
}
