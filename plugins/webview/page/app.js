// The frame of the page: which view is shown, when it is brought up to date, and questions.

import {get, listen, setToken} from './server.js';
import {make, replace} from './table.js';
import * as views from './views.js';

const byId = (id) => document.getElementById(id);
const main = byId('main');
let view = null;

function say(text) {
  byId('notice').textContent = text;
  clearTimeout(say.timer);
  say.timer = setTimeout(() => { byId('notice').textContent = ''; }, 8000);
}

// `question`: {text, yes, number?, run, done}
async function act(question) {
  const dialog = byId('question');
  const field = byId('question-field');
  byId('question-text').textContent = question.text;
  dialog.querySelector('.main').textContent = question.yes;
  field.hidden = question.number === undefined;
  const input = field.querySelector('input');
  input.value = question.number ?? '';
  input.setAttribute('aria-label', question.text);
  dialog.returnValue = '';
  dialog.showModal();
  await new Promise((resolve) => dialog.addEventListener('close', resolve, {once: true}));
  if (dialog.returnValue !== 'yes') return;
  if (!field.hidden && !/^\d+$/.test(input.value)) return say('That is not a number.');
  try {
    await question.run(Number(input.value));
    say(question.done);
  } catch (error) {
    failed(error);
  }
}

function failed(error) {
  if (error.status === 401) return askForToken(error.message);
  say(error.message);
}

function askForToken(why) {
  if (byId('token')) return;
  view?.ended.abort();
  view = null;
  byId('summary').hidden = byId('logout').hidden = true;
  const input = make('input', {id: 'token', type: 'password', autocomplete: 'current-password',
                               required: ''});
  const form = make('form', {class: 'login', onsubmit: async (event) => {
    event.preventDefault();
    setToken(input.value.trim());
    try {
      await get('/overview');
      input.remove();
      start();
    } catch (error) {
      say(error.message);
      input.select();
    }
  }}, make('h1', {}, 'Log in'), make('label', {for: 'token'}, 'Token'), input,
      make('button', {class: 'main'}, 'Log in'),
      make('p', {}, 'The token is on the manager, in the file webview-token of its state folder, or ' +
                    'in the one that token_file names.'));
  replace(main, form);
  input.focus();
  if (why && sessionStorage.length) say(why);
}

async function summarise() {
  const {tasks, nodes, services, manager} = await get('/overview');
  const all = Object.values(nodes).reduce((sum, count) => sum + count, 0);
  const waiting = ['new', 'pending', 'assigned', 'accepted', 'preparing', 'ready', 'starting']
      .reduce((sum, state) => sum + (tasks[state] ?? 0), 0);
  const entry = (name, value) => make('div', {}, make('dt', {}, name), make('dd', {}, value));
  const number = (value) => value.toLocaleString('en');
  byId('summary').replaceChildren(make('dl', {},
      entry('Services', number(services)),
      entry('Running tasks', number(tasks.running ?? 0)),
      entry('Tasks on their way', number(waiting)),
      entry('Nodes ready', number(nodes.ready ?? 0) + ' of ' + number(all))));
  byId('summary').hidden = byId('logout').hidden = false;
  byId('brand').textContent = manager;
}

async function refresh(tables) {
  const shown = view;
  if (!shown) return;
  const concerned = !tables || tables.some((table) => shown.tables.includes(table));
  try {
    await Promise.all([summarise(), concerned && shown.refresh()]);
  } catch (error) {
    if (shown === view) failed(error);
  }
}

function navigate() {
  const [kind, id] = location.hash.replace(/^#\/?/, '').split('/');
  const name = ['services', 'nodes', 'networks'].includes(kind) ? kind : 'services';
  for (const anchor of document.querySelectorAll('nav a')) {
    if (anchor.hash === '#/' + name) anchor.setAttribute('aria-current', 'page');
    else anchor.removeAttribute('aria-current');
  }
  view?.ended.abort();
  const ended = new AbortController();
  const one = id && {services: views.service, nodes: views.node}[name];
  view = one ? one(id, act) : views[name]();
  view.ended = ended;
  replace(main, view.element);
  document.title = (id ? name.slice(0, -1) : name) + ' – swarmd';
  return refresh();
}

// Brings the view up to date when something changes, one request at a time.
async function watch(signal) {
  let due = null;
  let busy = false;
  const update = async () => {
    if (busy || !due) return;
    busy = true;
    const tables = [...due];
    due = null;
    await refresh(tables);
    busy = false;
    update();
  };
  while (!signal.aborted) {
    try {
      await listen('/changes', signal, (name, data) => {
        if (byId('connection').textContent !== 'Live') {
          byId('connection').textContent = 'Live';
          data = 'service task node network';
        }
        if (data === null) return;
        due = new Set([...(due ?? []), ...data.split(' ')]);
        update();
      });
    } catch (error) {
      if (error.status === 401) return;
    }
    if (signal.aborted) return;
    byId('connection').textContent = 'Not connected, trying again';
    await new Promise((resolve) => setTimeout(resolve, 2000));
  }
}

let watching = null;
function start() {
  watching?.abort();
  watching = new AbortController();
  navigate();
  watch(watching.signal);
}

addEventListener('hashchange', async () => {
  if (!view) return;
  await navigate();
  main.focus();
});
document.querySelector('.skip').addEventListener('click', (event) => {
  event.preventDefault();
  main.focus();
});
byId('logout').addEventListener('click', () => {
  watching?.abort();
  setToken('');
  byId('connection').textContent = '';
  askForToken('');
});
start();
