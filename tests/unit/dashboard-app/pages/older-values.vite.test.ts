// @vitest-environment happy-dom
import { h } from 'preact';
import { expect, it } from 'vitest';
import { TabShown } from '../../../../dashboard/app/design/tab-shown.ts';
import {
  useBeforeOlderValues,
  useLatest,
} from '../../../../dashboard/app/pages/record/measurements/use-latest.ts';
import { settle, show, signIn, worker } from './dom.ts';

const CALL = 'record.getLatestMeasurements';

function Note({ latest, isLoading }) {
  useBeforeOlderValues(latest, isLoading);
  return null;
}

function Screen({ kind, note }) {
  const latest = useLatest({ patient: '0a' }, { kind });
  const shown = note && h(Note, { latest, isLoading: note !== 'ready' });
  return h(TabShown.Provider, { value: note !== 'hidden' }, shown);
}

it.each(['ready', 'hidden', null])('looks for older values only once the last note is %s', async (note) => {
  worker.answer(CALL, {});
  await signIn({ role: 'doctor', state: 'active' });
  const { update } = await show(Screen, { kind: 'loading', note: null });
  // The note starts loading in the render that ends the wait for the key information.
  await update({ kind: 'ready', note: 'loading' });
  await settle();
  expect(worker.inputs(CALL)).toEqual([{ patient: '0a', isRecent: true }]);
  await update({ kind: 'ready', note });
  await settle();
  expect(worker.inputs(CALL).slice(1)).toEqual([{ patient: '0a' }]);
});
