// The domains of services, as `swarmctl gateway ls` has them.

import {link, make, replace, timestamp, withNote} from './elements.js';
import {listView} from './layout.js';
import {get} from './server.js';
import {Table} from './table.js';

const kKinds = {NONE: 'none', LOCAL: 'local authority', ACME: 'ACME', SECRET: 'secret'};

export function domainsView() {
  const notes = make('div');
  const note = (text) => make('p', {class: 'note busy'}, text);
  const table = new Table({
    caption: 'Domains, those in trouble first',
    empty: 'No service has the label swarm.domain.',
    columns: [
      ['Domain', ({name, error}) => withNote(name, error, 'bad')],
      ['Service', ({service, serviceName}) => link('services', service, serviceName), 'name'],
      ['Protection', ({protection}) => protection],
      ['Certificate', ({certificate, secret}) => withNote(kKinds[certificate], secret)],
      ['Ends', ({ends}) => ends ? timestamp(ends) : '', 'tight'],
      ['Next order', ({ordering, nextOrder}) => ordering ? 'under way' : nextOrder ? timestamp(nextOrder) : '', 'tight'],
    ],
    // The leader has the whole list in one answer.
    async load({offset, limit, search = ''}) {
      const {items, warnings} = await get('/domains');
      replace(notes, ...warnings.map(note));
      const found = items.filter((item) => (item.name + ' ' + item.serviceName).toLowerCase().includes(search.toLowerCase()))
          .sort((a, b) => !a.error - !b.error);
      return {total: found.length, items: found.slice(offset, offset + limit)};
    },
    search: true,
  });
  let busy = false;
  return listView('Domains', ['service'], {
    search: table.search,
    element: make('div', {}, notes, table.element),
    // Nobody waits for the leader, so the rest of the page works without one.
    refresh() {
      if (busy) return;
      busy = true;
      table.refresh().catch((error) => replace(notes, note('The domains cannot be read: ' + error.message)))
          .finally(() => { busy = false; });
    },
  });
}
