// Shows which instances are running, and waits for the second instance to start.

import { $, call, sleep } from './common.js';

const isStarting = (cluster) => cluster.secondInstance.state === 'STARTING';

function warning({ instances, secondInstance: { state, message } }) {
  if (state === 'STARTING') {
    return `${message} A scenario that you run now will wait for it.`;
  }
  if (instances.length > 1) {
    return '';
  }
  const reason = state === 'RUNNING' ? `${message} It is not responding.` : message;
  return `Only one instance is running. Flash sale, Rate limit and Daily job need two instances to show the failure. ${reason}`;
}

function show(cluster) {
  const count = cluster?.instances.length;
  $('cluster').textContent = cluster ? `${count} ${count === 1 ? 'instance' : 'instances'}, lock store: ${cluster.store}` : 'no response';
  const text = cluster ? warning(cluster) : '';
  // A screen reader announces every change of this element.
  if ($('single-instance').textContent !== text) {
    $('single-instance').textContent = text;
  }
  $('single-instance').hidden = !text;
}

export async function refreshCluster() {
  show(await call('GET', 'api/cluster').catch(() => null));
}

// Returns the base URLs of all instances, after the second instance has started or failed.
export async function awaitInstances() {
  for (;;) {
    const cluster = await call('GET', 'api/cluster');
    show(cluster);
    if (!isStarting(cluster)) {
      return cluster.instances;
    }
    await sleep(500);
  }
}
