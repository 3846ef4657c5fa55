// Talks to the manager: the token, requests, and streams of events.

const kTokenKey = 'swarm-token';

// A link can bring the token along, as #token=TOKEN&/nodes: browsers send what follows the # to nobody.
const brought = /^#token=([^&]+)&?(.*)/.exec(location.hash);
if (brought) {
  sessionStorage.setItem(kTokenKey, decodeURIComponent(brought[1]));
  history.replaceState(null, '', location.pathname + '#' + brought[2]);
}

export class Refusal extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

export function setToken(token) {
  if (token) sessionStorage.setItem(kTokenKey, token);
  else sessionStorage.removeItem(kTokenKey);
}

async function send(path, options = {}) {
  const headers = {...options.headers};
  const token = sessionStorage.getItem(kTokenKey);
  if (token) headers.Authorization = 'Bearer ' + token;
  let response;
  try {
    response = await fetch('/api' + path, {...options, headers});
  } catch (error) {
    if (error.name === 'AbortError') throw error;
    throw new Refusal(0, 'The manager does not answer.');
  }
  if (response.ok) return response;
  const body = await response.json().catch(() => ({}));
  throw new Refusal(response.status, body.error || 'The manager answered ' + response.status);
}

export async function get(path, query = {}) {
  const text = new URLSearchParams(query).toString();
  return (await send(path + (text && '?' + text))).json();
}

export async function post(path, body = {}) {
  return (await send(path, {method: 'POST', body: JSON.stringify(body),
                            headers: {'Content-Type': 'application/json'}})).json();
}

// Calls `told(name, data)` for each event until the stream ends or `signal` is aborted.
export async function listen(path, signal, told) {
  const reader = (await send(path, {signal})).body.pipeThrough(new TextDecoderStream()).getReader();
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
      told(name, data);
    }
  }
}
