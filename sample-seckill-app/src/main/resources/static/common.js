// What all parts of the page use.

export const $ = (id) => document.getElementById(id);

export const number = new Intl.NumberFormat('en');

export const milliseconds = (value) => (value >= 1000 ? `${(value / 1000).toFixed(2)} s` : `${value.toFixed(1)} ms`);

export const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis));

// Children that are strings become text, never markup.
export function element(tag, className, ...children) {
  const made = document.createElement(tag);
  made.className = className;
  made.append(...children);
  return made;
}

export async function call(method, path, body) {
  const response = await fetch(path, {
    method,
    headers: body ? { 'Content-Type': 'application/json', Accept: 'application/json' } : { Accept: 'application/json' },
    body: body ? JSON.stringify(body) : undefined,
  }).catch(() => {
    throw new Error('This instance is not responding. Check that the sample is still running.');
  });
  const answer = response.status === 204 ? null : await response.json().catch(() => null);
  if (!response.ok) {
    throw Object.assign(new Error(answer?.detail ?? `${method} ${path} returned HTTP ${response.status}`),
      { status: response.status, type: answer?.type });
  }
  return answer;
}

export async function repeat(task, pause) {
  for (;;) {
    if (!document.hidden) {
      await task();
    }
    await sleep(pause);
  }
}
