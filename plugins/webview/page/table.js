// Builds the page's elements. Text from the cluster only ever becomes text, never HTML.

export function make(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else if (value !== undefined && value !== false) element.setAttribute(name, value);
  }
  element.append(...children.filter((child) => child !== undefined && child !== null));
  return element;
}

const kGood = ['running', 'ready', 'active', 'complete', 'completed'];
const kBad = ['failed', 'rejected', 'orphaned', 'down', 'disconnected', 'paused', 'rollback_paused'];

export function state(word) {
  const kind = kGood.includes(word) ? 'good' : kBad.includes(word) ? 'bad' : 'busy';
  return make('span', {class: kind}, word.replaceAll('_', ' '));
}

export function ago(seconds) {
  if (!seconds) return '';
  const age = Math.max(0, Date.now() / 1000 - seconds);
  for (const [size, unit] of [[86400, 'd'], [3600, 'h'], [60, 'min']]) {
    if (age >= size) return Math.floor(age / size) + ' ' + unit + ' ago';
  }
  return 'just now';
}

export function button(text, onclick, key) {
  return make('button', {type: 'button', onclick, 'data-key': key}, text);
}

// Puts `content` in the place of what `parent` has. Who works with the keyboard stays where they are.
export function replace(parent, ...content) {
  const key = parent.contains(document.activeElement) && document.activeElement.dataset.key;
  parent.replaceChildren(...content);
  if (key) parent.querySelector('[data-key="' + CSS.escape(key) + '"]')?.focus();
}

// A list that shows one part at a time. `columns`: [heading, item => content]; the first one names
// the row. `load(query)` gives {total, items}.
export class List {
  constructor(caption, columns, load, {search = false, size = 50} = {}) {
    this.columns = columns;
    this.load = load;
    this.size = size;
    this.offset = 0;
    this.body = make('tbody', {role: 'rowgroup'});
    this.count = make('span', {role: 'status'});
    this.back = button('Previous', () => this.move(-size), 'back');
    this.next = button('Next', () => this.move(size), 'next');
    const tools = make('div', {class: 'tools'});
    if (search) {
      this.search = make('input', {type: 'search', placeholder: 'Search', 'aria-label': 'Search',
                                   oninput: () => this.find()});
      tools.append(this.search);
    }
    tools.append(this.back, this.next, this.count);
    const head = columns.map(([heading]) => make('th', {scope: 'col', role: 'columnheader'}, heading));
    // The roles are there for narrow screens, on which the style makes the table a list of blocks.
    this.element = make('section', {}, tools,
        make('table', {role: 'table'}, make('caption', {}, caption),
             make('thead', {role: 'rowgroup'}, make('tr', {role: 'row'}, ...head)), this.body));
  }

  find() {
    clearTimeout(this.waiting);
    this.waiting = setTimeout(() => {
      this.offset = 0;
      this.refresh();
    }, 200);
  }

  async move(by) {
    this.offset = Math.max(0, this.offset + by);
    await this.refresh();
  }

  async refresh() {
    const asked = this.asked = Symbol('request');
    const query = {offset: this.offset, limit: this.size};
    if (this.search?.value) query.search = this.search.value;
    const {total, items} = await this.load(query);
    // An answer to an older question may come late.
    if (asked !== this.asked) return;
    if (!items.length && this.offset > 0) return this.move(-this.size);
    replace(this.body, ...items.map((item) => this.row(item)));
    const last = this.offset + items.length;
    const text = total ? (this.offset + 1) + '–' + last + ' of ' + total.toLocaleString('en') : 'None';
    if (this.count.textContent !== text) this.count.textContent = text;
    this.back.disabled = this.offset === 0;
    this.next.disabled = last >= total;
    this.back.hidden = this.next.hidden = total <= this.size;
  }

  row(item) {
    return make('tr', {role: 'row'}, ...this.columns.map(([heading, show], i) => {
      const content = show(item);
      return i === 0 ? make('th', {scope: 'row', role: 'rowheader'}, content)
                     : make('td', {role: 'cell', 'data-label': heading},
                            ...(content === '' ? [] : [content]));
    }));
  }
}
