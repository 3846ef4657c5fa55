// The releases of a stack, as `swarmctl stack history` has them.

import {rollbackWarnings} from './definition.js';
import {confirmAndRun} from './dialog.js';
import {ago, badge, button, make, quiet, replace, withNote} from './elements.js';
import {get, post} from './server.js';
import {Table} from './table.js';

function changesOf({changes, more}, limit) {
  const hidden = Math.max(0, changes.length - limit) + more;
  return make('div', {}, ...changes.slice(0, limit).map((line) => make('div', {class: 'change'}, line)),
              hidden > 0 && quiet('and ' + hidden + ' more'));
}

function outcomeOf({outcome, reason, toWrite}) {
  if (reason) return withNote(badge(outcome), reason, 'bad');
  return withNote(badge(outcome), toWrite.length > 0 && 'still to deploy: ' + toWrite.join(', '));
}

// `mayChange()` tells whether the user may roll back.
export function releasesPanel(stack, mayChange) {
  const note = make('p', {class: 'note quiet'});

  function rollBack(target, warnings) {
    const later = table.items.filter((release) => release.number > target);
    return confirmAndRun({
      text: 'Roll ' + stack + ' back to release ' + target + '? No volume is changed, and no migration is undone.',
      details: make('div', {}, ...rollbackWarnings(warnings), ...later.flatMap(
          (release) => [make('p', {}, 'Release ' + release.number + ' has changed:'), changesOf(release, 100)])),
      confirm: 'Roll back', done: stack + ' is being rolled back.',
      run: () => post('/stacks/' + encodeURIComponent(stack) + '/rollback', {release: target, newest: later[0].number}),
    });
  }

  const table = new Table({
    caption: 'Releases, the newest first',
    empty: 'No releases are recorded.',
    columns: [
      ['Release', (release) => withNote(String(release.number), release.origin)],
      ['Outcome', outcomeOf],
      ['When', (release) => withNote(ago(release.at), [release.user, release.client].filter(Boolean).join(', '))],
      ['Changes', (release) => changesOf(release, 8), 'wide'],
      ['Action', ({number, outcome, kept, warnings}) => mayChange() && kept && outcome === 'converged' &&
          number !== table.items[0].number && button('Roll back to ' + number, () => rollBack(number, warnings)), 'tight'],
    ],
    load: () => get('/releases', {stack}),
  });
  let busy = false;
  return {
    element: make('div', {}, make('h2', {class: 'section'}, 'Releases'), table.element, note),
    // Nobody waits for the leader, so the rest of the page works without one.
    refresh() {
      if (busy) return;
      busy = true;
      table.refresh().then(() => '', (error) => 'The releases cannot be read: ' + error.message).then((text) => {
        replace(note, text);
        busy = false;
      });
    },
  };
}
