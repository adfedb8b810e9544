import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { fc } from '../../seeded.ts';
import { byTier } from '../../tier.ts';
import { Ward } from './ward.ts';

type Step = [act: keyof Ward['acts'], choice: number, isHurried?: boolean];

const WEIGHTS = {
  type: 8,
  open: 3,
  save: 4,
  answer: 4,
  leave: 2,
  resume: 2,
  discard: 1,
  discardInNotice: 1,
  otherTab: 3,
  reload: 2,
  lock: 1,
  signIn: 2,
  wait: 3,
  changeSite: 2,
  returnHome: 2,
} satisfies Record<Step[0], number>;

const acts = Object.entries(WEIGHTS).flatMap(([act, weight]) => Array.from({ length: weight }, () => act));
const steps = fc.array(fc.tuple(fc.constantFrom(...acts), fc.nat(59), fc.boolean()), { maxLength: 60 });

/** The next step follows a hurried one before the store has answered. */
async function play(script: readonly Step[], lagSeed = 0, hasEarlierDraft = false): Promise<void> {
  vi.clearAllTimers();
  using ward = new Ward(lagSeed);
  if (hasEarlierDraft) await ward.leaveEarlierDraft();
  for (const [act, choice, isHurried] of script) {
    await ward.acts[act](choice);
    if (!isHurried) await ward.check();
  }
  await ward.finish().finally(() => expect(ward.failure).toBeUndefined());
}

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] }));
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it('saves every typed word once, or offers it until its author discards it', async () => {
  await fc.assert(fc.property(steps, fc.nat(), fc.boolean(), play), { numRuns: byTier(100, 1_000) });
});

/** Steps such as `type 0`, in which 0 chooses a note and 4 a reading, both for one patient. */
const parse = (script: string): Step[] =>
  script.split(', ').map((step) => [step.split(' ')[0], Number(step.split(' ')[1] ?? 0)]);

it('releases a draft whose form closes while it is still looking for one', async () => {
  const script = parse('open, open, type, open').map(([act, choice]): Step => [act, choice, true]);
  for (let lagSeed = 0; lagSeed < 10; lagSeed += 1)
    await expect(play([...script, ['wait', 0]], lagSeed)).resolves.toBeUndefined();
});

it.each([
  ['a note that was left for 15 days', 'type, leave, wait 4'],
  ['a pulse that is saved after 20 hours', 'type 4, leave, wait 3, open 4, save, answer'],
  ['a pulse beside which newer values are typed', 'type 4, wait 2, type, wait 2, type, save, answer'],
  ['a note while a second tab saves another', 'type, otherTab 1, type, save, answer, otherTab 0, reload 1'],
  ['what is typed while a note is being saved', 'type, save, type, answer, leave'],
  ['the warning of a note that is saved as the user changes', 'type, save, type, signIn 2, answer, signIn 0'],
  ['a note whose form is opened again while it is being saved', 'type, save, leave, type, answer, reload 1'],
  [
    'a note at home and another from the stand-in',
    'type, changeSite, type, returnHome 1, open, otherTab 0, save, answer, otherTab 1, reload, save, answer',
  ],
  ['a note whose link from the stand-in arrives weeks later', 'changeSite, type, returnHome 0, wait 4'],
])('keeps %s', (_, script) => expect(play(parse(script))).resolves.toBeUndefined());
