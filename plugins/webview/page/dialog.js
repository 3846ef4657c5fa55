// Asks before an action is carried out, and says how it went.

import {replace} from './elements.js';

const byId = (id) => document.getElementById(id);
const dialog = byId('question');
let noticeTimer;

byId('question-cancel').addEventListener('click', () => dialog.close());

export function say(text) {
  byId('notice').textContent = text;
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => { byId('notice').textContent = ''; }, Math.max(6000, 80 * text.length));
}

// With `number`, the dialog has a field, and `run` gets its value.
export async function confirmAndRun({text, details, confirm, dangerous = false, number, run, done}) {
  const input = byId('question-number');
  byId('question-text').textContent = text;
  replace(byId('question-details'), details);
  byId('question-confirm').textContent = confirm;
  byId('question-confirm').className = dangerous ? 'main danger' : 'main';
  input.hidden = input.disabled = number === undefined;
  input.value = number ?? '';
  dialog.returnValue = '';
  dialog.showModal();
  if (input.hidden) byId('question-cancel').focus();
  else input.select();
  await new Promise((resolve) => dialog.addEventListener('close', resolve, {once: true}));
  if (dialog.returnValue !== 'yes') return;
  try {
    await run(input.valueAsNumber);
    say(done);
  } catch (error) {
    say(error.message);
  }
}
