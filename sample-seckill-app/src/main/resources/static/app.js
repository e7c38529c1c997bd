// The page of the sample: tabs, each with a button and its results. No framework, no build step.

import { awaitInstances, refreshCluster } from './cluster.js';
import { $, call, number, repeat } from './common.js';
import { follow } from './details.js';
import { clear, drawChart, showFinding, showProgress, showReport } from './results.js';

const tabs = [...document.querySelectorAll('[role=tab]')];
const panelOf = (tab) => $(tab.getAttribute('aria-controls'));
const buttons = document.querySelectorAll('button.go');

function select(chosen) {
  for (const tab of tabs) {
    tab.setAttribute('aria-selected', tab === chosen);
    tab.tabIndex = tab === chosen ? 0 : -1;
    panelOf(tab).hidden = tab !== chosen;
  }
}

function moveByKey(event) {
  const at = tabs.indexOf(event.target);
  const to = { ArrowLeft: at - 1, ArrowRight: (at + 1) % tabs.length, Home: 0, End: -1 }[event.key];
  if (to !== undefined && !event.altKey) {
    event.preventDefault();
    tabs.at(to).focus();
    select(tabs.at(to));
  }
}

async function sell(card, instances) {
  const sale = { stock: 100, users: 400, clicks: 2, lock: card.dataset.variant === 'locked', targets: instances };
  const { state, product, failure } = await follow(await call('POST', 'api/runs', sale),
    (view) => view.product && showProgress(card, `${number.format(view.product.orders)} sold`));
  if (state !== 'DONE' || !product) {
    throw new Error(failure ?? 'The sale did not complete.');
  }
  const twice = product.buyersTwice ? `${number.format(product.buyersTwice)} buyers ordered twice.` : 'No buyer ordered twice.';
  const oversold = product.oversold ? `${number.format(product.oversold)} orders cannot be delivered.` : 'Every order can be delivered.';
  showFinding(card, {
    holds: product.orders === sale.stock && !product.buyersTwice,
    headline: `${number.format(product.orders)} sold of ${sale.stock}`,
    figures: [],
  }, `${oversold} ${twice}`);
}

async function prove(card, name) {
  let running = true;
  const watch = setInterval(async () => {
    // If the instance is gone, the request below says so.
    const progress = await call('GET', 'api/proofs/progress').catch(() => null);
    if (running && progress?.done) {
      showProgress(card, `${number.format(progress.done)} requests`);
    }
  }, 400);
  try {
    const report = await call('POST', `api/proofs/${name}/${card.dataset.variant}`, {});
    showReport(card, report);
    return report;
  } finally {
    running = false;
    clearInterval(watch);
  }
}

function explainDisabled(button, runningPanel) {
  const note = document.createElement('p');
  note.id = `${button.closest('[role=tabpanel]').id}-disabled`;
  note.className = 'status';
  note.textContent = `This button is disabled while the tab "${$(`tab-${runningPanel.id}`).textContent}" is running,`
    + ' because two scenarios would distort each other\'s results.';
  button.nextElementSibling.after(note);
  button.setAttribute('aria-describedby', note.id);
  return note;
}

// Buttons are not "disabled" meanwhile, which would take the keyboard's focus away.
async function run(panel) {
  const cards = [...panel.querySelectorAll('.result')];
  const status = panel.querySelector('.status');
  const chart = panel.querySelector('.stages');
  const reports = [];
  buttons.forEach((button) => button.setAttribute('aria-disabled', true));
  const notes = [...buttons].filter((button) => !panel.contains(button)).map((button) => explainDisabled(button, panel));
  cards.forEach(clear);
  chart?.replaceChildren();
  status.className = 'status';
  status.textContent = 'Running …';
  try {
    const instances = await awaitInstances();
    for (const card of cards) {
      showProgress(card, '…');
      reports.push(await (panel.id === 'start' ? sell(card, instances) : prove(card, panel.id)));
      if (chart) {
        drawChart(chart, cards, reports);
      }
    }
    status.textContent = 'Done.';
  } catch (error) {
    cards.slice(reports.length).forEach(clear);
    status.className = 'status error';
    status.textContent = error.message;
  } finally {
    buttons.forEach((button) => ['aria-disabled', 'aria-describedby'].forEach((name) => button.removeAttribute(name)));
    notes.forEach((note) => note.remove());
  }
}

for (const tab of tabs) {
  tab.addEventListener('click', () => select(tab));
  tab.addEventListener('keydown', moveByKey);
}
for (const button of buttons) {
  button.addEventListener('click', () => button.hasAttribute('aria-disabled') || run(button.closest('[role=tabpanel]')));
}
document.querySelectorAll('.result').forEach(clear);
select(tabs[0]);
repeat(refreshCluster, 2000);
