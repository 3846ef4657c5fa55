// What the page shows at each address. A view has an element, the tables that it shows, and
// refresh(), which brings it up to date.

import {get, listen, post} from './server.js';
import {ago, button, List, make, replace, state} from './table.js';

function link(kind, id, name) {
  return id ? make('a', {href: '#/' + kind + '/' + id, 'data-key': kind + id}, name || id) : '';
}

function size(bytes) {
  return bytes ? (bytes / 2 ** 30).toFixed(1) + ' GiB' : '';
}

function tasks(item) {
  const text = item.replicas === undefined ? String(item.running)
                                           : item.running + ' of ' + item.replicas;
  const missing = item.waiting > 0 || item.running < (item.replicas ?? 0);
  return make('span', {class: missing ? 'busy' : 'good'},
              text + (item.waiting ? ', ' + item.waiting + ' on their way' : ''));
}

const kTaskColumns = [
  ['Task', (task) => task.name],
  ['State', (task) => state(task.state)],
  ['Since', (task) => ago(task.since)],
  ['Reason', (task) => task.error || task.message],
];

function page(title, tables, list) {
  return {
    tables,
    element: make('div', {}, make('h1', {}, title), list.element),
    refresh: () => list.refresh(),
  };
}

export function services() {
  return page('Services', ['service', 'task'], new List('Services, those that lack tasks first', [
    ['Name', (service) => link('services', service.id, service.name)],
    ['Tasks', tasks],
    ['Mode', (service) => service.mode],
    ['Image', (service) => service.image],
    ['Ports', (service) => service.ports.join(', ')],
    ['Update', (service) => service.update ? state(service.update) : ''],
  ], (query) => get('/services', query), {search: true}));
}

export function nodes() {
  return page('Nodes', ['node', 'task'], new List('Nodes, those in trouble first', [
    ['Name', (node) => link('nodes', node.id, node.name)],
    ['State', (node) => state(node.state)],
    ['Availability', (node) => state(node.availability)],
    ['Role', (node) => node.role],
    ['Running tasks', (node) => String(node.running)],
    ['Address', (node) => node.address],
    ['Reason', (node) => node.message],
  ], (query) => get('/nodes', query), {search: true}));
}

export function networks() {
  return page('Networks', ['network'], new List('Networks of the cluster', [
    ['Name', (network) => network.name],
    ['Driver', (network) => network.driver],
    ['Subnets', (network) => network.subnets.join(', ')],
  ], (query) => get('/networks', query), {search: true}));
}

// An object with its facts, what can be done to it, and its tasks.
function detail({path, tables, facts, actions, list, more}) {
  const title = make('h1', {}, ' ');
  const dl = make('dl', {class: 'facts'});
  const tools = make('div', {class: 'tools'});
  let kinds = '';
  return {
    tables,
    element: make('div', {}, title, dl, tools, make('h2', {}, 'Tasks'), list.element, more),
    async refresh() {
      const [object] = await Promise.all([get(path), list.refresh()]);
      title.textContent = object.name;
      const rows = facts(object).filter(([, value]) => value !== '' && value !== undefined);
      replace(dl, ...rows.flatMap(([name, value]) => [make('dt', {}, name), make('dd', {}, value)]));
      // Buttons stay as they are while somebody may be about to press one.
      const now = JSON.stringify([object.mode, object.availability, object.replicas]);
      if (now !== kinds) replace(tools, ...actions(object));
      kinds = now;
    },
  };
}

export function service(id, act) {
  const path = '/services/' + id;
  const log = make('div', {id: 'log', role: 'log', tabindex: '0', 'aria-label': 'Output', hidden: ''});
  const show = button('Show the output', () => {
    show.hidden = true;
    log.hidden = false;
    follow(id, log, view.ended.signal);
  });
  const view = detail({
    path,
    tables: ['service', 'task'],
    facts: (object) => [
      ['Tasks', tasks(object)], ['Mode', object.mode], ['Image', object.image],
      ['Ports', object.ports.join(', ')], ['Update', object.update ? state(object.update) : ''],
      ['', object.updateMessage], ['ID', object.id],
    ],
    actions: (object) => [
      object.replicas === undefined ? null : button('Scale', () => act({
        text: 'How many tasks shall ' + object.name + ' have?', yes: 'Scale',
        number: object.replicas, done: object.name + ' is being scaled.',
        run: (replicas) => post(path + '/scale', {replicas}),
      }), 'scale'),
      button('Restart', () => act({
        text: 'Replace the tasks of ' + object.name + ' by new ones, step by step?', yes: 'Restart',
        done: object.name + ' is being restarted.', run: () => post(path + '/restart'),
      }), 'restart'),
      button('Remove', () => act({
        text: 'Remove ' + object.name + ' and stop its tasks? This cannot be undone.', yes: 'Remove',
        done: object.name + ' was removed.',
        run: () => post(path + '/remove').then(() => { location.hash = '#/services'; }),
      }), 'remove'),
    ].filter(Boolean),
    list: new List('Tasks, those that are to run first', [
      ...kTaskColumns, ['Node', (task) => link('nodes', task.node, task.nodeName)],
    ], (query) => get('/tasks', {...query, service: id})),
    more: make('section', {}, make('h2', {}, 'Output'), show, log),
  });
  return view;
}

export function node(id, act) {
  const path = '/nodes/' + id;
  const available = (object, availability, name, text) => button(name, () => act({
    text, yes: name, done: object.name + ' is now set to ' + availability + '.',
    run: () => post(path + '/availability', {availability}),
  }), availability);
  return detail({
    path,
    tables: ['node', 'task'],
    facts: (object) => [
      ['State', state(object.state)], ['Reason', object.message],
      ['Availability', state(object.availability)], ['Role', object.role],
      ['Tasks', tasks(object)], ['Address', object.address],
      ['Processors', object.cpus ? String(object.cpus) : ''], ['Memory', size(object.memory)],
      ['ID', object.id],
    ],
    actions: (object) => [
      object.availability === 'active' ? null : available(object, 'active', 'Activate',
          'Let ' + object.name + ' have tasks again?'),
      object.availability === 'drain' ? null : available(object, 'drain', 'Drain',
          'Move all tasks of ' + object.name + ' to other nodes?'),
    ].filter(Boolean),
    list: new List('Tasks, those that are to run first', [
      ...kTaskColumns, ['Service', (task) => link('services', task.service, task.serviceName)],
    ], (query) => get('/tasks', {...query, node: id})),
  });
}

const kMostLines = 2000;

async function follow(id, log, signal) {
  const add = (text, kind, from) => {
    const atEnd = log.scrollTop + log.clientHeight >= log.scrollHeight - 8;
    // The beginning of the task's ID, which is in the task's name too.
    log.append(make('div', kind ? {class: kind} : {}, from ? from.slice(0, 5) + '  ' : '', text));
    while (log.childElementCount > kMostLines) log.firstElementChild.remove();
    if (atEnd) log.scrollTop = log.scrollHeight;
  };
  try {
    await listen('/logs?service=' + encodeURIComponent(id), signal, (name, data) => {
      const content = data === null ? null : JSON.parse(data);
      if (name === 'lines') {
        for (const line of content) add(line.text.replace(/\n$/, ''), line.error && 'bad', line.task);
      } else if (name === 'end') {
        add(content ? 'The output has ended: ' + content : 'The output has ended.', 'busy');
      }
    });
  } catch (error) {
    if (error.name !== 'AbortError') add(error.message, 'bad');
  }
}
