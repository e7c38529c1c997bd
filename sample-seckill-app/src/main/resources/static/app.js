// The page of the sample: tabs, each with a button and its results. No framework, no build step.

import { refreshCluster } from './cluster.js';
import { $, call, element, number, repeat } from './common.js';
import './details.js';
import { clear, drawChart, showProgress, showReport, showSale } from './results.js';
import { onRejectionObsolete, onRuns, refreshRuns, watchRuns } from './runs.js';

const tabs = [...document.querySelectorAll('[role=tab]')];
const panelOf = (tab) => $(tab.getAttribute('aria-controls'));
const buttons = document.querySelectorAll('button.go');

const displayed = new Map();   // what each panel displays, so that only changes are drawn and announced
const failed = new Set();      // the panels that display why their run did not start
let current;                   // the name of the current run, null if there is none
let starting = null;           // the panel whose request to start has no response yet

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

function setStatus(panel, text, error = false) {
  const status = panel.querySelector('.status');
  status.className = error ? 'status error' : 'status';
  status.textContent = text;
}

function showScenario(panel, { state, results, progress, failure } = { results: [] }) {
  const cards = [...panel.querySelectorAll('.result')];
  cards.forEach((card, index) => {
    const result = results[index];
    if (result) {
      (result.sale ? showSale : showReport)(card, result.sale ?? result.report);
    } else if (state === 'RUNNING' && index === results.length) {
      showProgress(card, progress ? `${number.format(progress)} ${panel.id === 'start' ? 'sold' : 'requests'}` : '…');
    } else {
      clear(card);
    }
  });
  const chart = panel.querySelector('.stages');
  if (chart) {
    drawChart(chart, cards, results.map((result) => result.report));
  }
  setStatus(panel, failure ?? { RUNNING: 'Running …', DONE: 'Done.' }[state] ?? '', Boolean(failure));
}

function explainDisabled(button, name) {
  const running = $(`tab-${name}`) ? `the tab "${$(`tab-${name}`).textContent}"` : 'a load test';
  const note = element('p', 'status reason',
    `This button is disabled while ${running} is running, because two runs would distort each other's results.`);
  note.id = `${button.closest('[role=tabpanel]').id}-disabled`;
  button.nextElementSibling.after(note);
  button.setAttribute('aria-describedby', note.id);
}

// The buttons are not "disabled", which would take the keyboard's focus away.
function showCurrent(name) {
  if (name === current) {
    return;
  }
  current = name;
  document.querySelectorAll('.reason').forEach((note) => note.remove());
  for (const button of buttons) {
    ['aria-disabled', 'aria-describedby'].forEach((attribute) => button.removeAttribute(attribute));
    if (name) {
      button.setAttribute('aria-disabled', true);
    }
    if (name && button.closest('[role=tabpanel]').id !== name) {
      explainDisabled(button, name);
    }
  }
}

function show(overview) {
  if (starting) {
    return;
  }
  if (!overview) {
    if (current && displayed.delete($(current))) {
      setStatus($(current), 'This instance is not responding, so the state of the run is unknown.', true);
    }
    return;
  }
  if (current === undefined && $(`tab-${overview.current}`)) {
    select($(`tab-${overview.current}`));
  }
  // A message belongs to the state in which it appeared.
  if (overview.current !== current) {
    failed.forEach(removeFailure);
  }
  showCurrent(overview.current);
  for (const panel of tabs.map(panelOf)) {
    const run = overview.scenarios[panel.id];
    const content = JSON.stringify(run ?? null);
    if (displayed.get(panel) !== content) {
      displayed.set(panel, content);
      showScenario(panel, run);
    }
  }
}

// The next overview then draws the panel again.
function removeFailure(panel) {
  if (failed.delete(panel)) {
    displayed.delete(panel);
  }
}

async function run(panel) {
  starting = panel;
  failed.delete(panel);
  showCurrent(panel.id);
  setStatus(panel, 'Running …');
  const failure = await call('POST', `api/scenarios/${panel.id}`, {}).then(() => null, (error) => error);
  // This also discards the responses to earlier requests, which do not contain the new run.
  await refreshRuns();
  starting = null;
  displayed.delete(panel);
  showCurrent(failure ? null : panel.id);
  await refreshRuns();
  if (failure) {
    setStatus(panel, failure.message, true);
    failed.add(panel);
    onRejectionObsolete(failure, () => removeFailure(panel));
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
onRuns(show);
watchRuns();
