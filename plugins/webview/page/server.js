// Talks to the manager: the token, requests, and streams of events.

const kTokenKey = 'swarm-token';

export class Refusal extends Error {
  constructor(status, body) {
    super(body.error || 'The manager answered with the status ' + status + '.');
    this.status = status;
    this.body = body;
  }
}

export function hasToken() {
  return sessionStorage.getItem(kTokenKey) !== null;
}

export function setToken(token) {
  if (token) sessionStorage.setItem(kTokenKey, token);
  else sessionStorage.removeItem(kTokenKey);
}

// Somebody may have cut a link short, in the middle of an escaped character.
export function decode(text = '') {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

// A link can bring the token along, as #token=TOKEN&/nodes. Browsers send nobody what follows the #.
export function takeTokenFromLink() {
  const brought = /^#token=([^&]+)&?(.*)/.exec(location.hash);
  if (!brought) return false;
  setToken(decode(brought[1]));
  history.replaceState(null, '', location.pathname + '#' + brought[2]);
  return true;
}

// Sends a POST if there is a body, and otherwise a GET.
async function send(path, {query = {}, body, signal}) {
  const options = {signal, headers: {}};
  const token = sessionStorage.getItem(kTokenKey);
  // A header cannot carry other characters.
  if (token && /[^ -\xff]/.test(token)) throw new Refusal(401, {error: 'the token is wrong'});
  if (token) options.headers.Authorization = 'Bearer ' + token;
  if (body) {
    options.method = 'POST';
    options.body = JSON.stringify(body);
    options.headers['Content-Type'] = 'application/json';
  }
  const parameters = new URLSearchParams(query).toString();
  let response;
  try {
    response = await fetch('/api' + path + (parameters && '?' + parameters), options);
  } catch (error) {
    if (error.name === 'AbortError') throw error;
    throw new Refusal(0, {error: 'The manager does not answer.'});
  }
  if (response.ok) return response;
  throw new Refusal(response.status, await response.json().catch(() => ({})));
}

export async function get(path, query) {
  return (await send(path, {query})).json();
}

export async function post(path, body = {}) {
  return (await send(path, {body})).json();
}

// Calls `onEvent(name, data)` for each event, until the stream ends or `options.signal` is aborted.
// The stream is not read while a promise from `onEvent` is pending.
export async function listen(path, options, onEvent) {
  const reader = (await send(path, options)).body.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  for (;;) {
    const {done, value} = await reader.read();
    if (done) return;
    text += value;
    const events = text.split('\n\n');
    text = events.pop();
    for (const event of events) {
      let name = 'message';
      let data = null;
      for (const line of event.split('\n')) {
        if (line.startsWith('event: ')) name = line.slice(7);
        if (line.startsWith('data: ')) data = line.slice(6);
      }
      await onEvent(name, data);
    }
  }
}

export function pause(milliseconds) {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}

// Calls `connect(signal)` again whenever it has ended, until `signal` is aborted. A hidden tab does
// not connect, because a browser allows only six connections to one server for all its tabs.
export async function stayConnected(signal, connect) {
  while (!signal.aborted) {
    const attempt = new AbortController();
    const end = () => attempt.abort();
    signal.addEventListener('abort', end, {signal: attempt.signal});
    document.addEventListener('visibilitychange', end, {signal: attempt.signal});
    if (document.hidden) {
      await new Promise((resolve) => attempt.signal.addEventListener('abort', resolve));
      continue;
    }
    await connect(attempt.signal);
    if (!attempt.signal.aborted) await pause(1500);
    end();
  }
}
