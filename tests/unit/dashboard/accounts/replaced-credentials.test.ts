import { expect, it } from 'vitest';
import { HOUR_MS } from '#base';
import { sha256, utf8 } from '#crypto';
import type { WrapKind } from '#node/api';
import type { LedgerAccount } from '#node/services';
import {
  adoptCredentials,
  isReplacedCredential,
  noteCredential,
} from '../../../../dashboard/accounts/replaced-credentials.ts';
import { WrapStore } from '../../../../dashboard/accounts/wrap-store.ts';

const idOf = (text: string): Uint8Array => sha256(utf8(text));

type Step =
  | 'begins here'
  | 'replaces'
  | 'ends here'
  | 'is recovered'
  | 'is erased'
  | 'restores former keys'
  | 'sets it again'
  | 'upgrade';

it.each<[Step[], boolean]>([
  [[], false],
  [['replaces'], true],
  [['replaces', 'sets it again'], false],
  [['begins here', 'sets it again', 'replaces'], false],
  [['begins here', 'sets it again', 'replaces', 'replaces'], true],
  [['is recovered', 'restores former keys', 'sets it again', 'replaces'], true],
  [['is recovered'], false],
  [['replaces', 'is recovered'], false],
  [['is erased'], true],
  [['upgrade', 'replaces'], true],
  [['begins here', 'upgrade', 'replaces'], false],
  [['replaces', 'upgrade'], true],
  [['replaces', 'sets it again', 'upgrade'], false],
  [['is recovered', 'upgrade'], false],
  [['begins here', 'replaces', 'upgrade'], false],
  [['begins here', 'replaces', 'replaces', 'upgrade'], true],
  [['begins here', 'replaces', 'sets it again', 'upgrade', 'replaces'], true],
  [['begins here', 'ends here', 'upgrade'], false],
  [['begins here', 'ends here', 'upgrade', 'replaces'], true],
  [['begins here', 'ends here', 'begins here', 'upgrade', 'replaces'], false],
])('after %j, a passphrase is refused: %s', (steps, isRefused) => {
  const wraps = new WrapStore(':memory:', idOf('decoy'));
  const keyChanges = { count: 0, untilRecovery: 0 };
  const owner = { id: idOf('ann'), role: 'patient', state: 'active', keyChanges } as LedgerAccount;
  const changeTimes: number[] = [];
  let nowMs = 0;
  let isNoting = !steps.includes('upgrade');
  const store = (name: string, kind: WrapKind): void => {
    const wrap = { lookup: idOf(name), kind, box: idOf('box'), label: idOf('label') };
    const earlier = wraps.list(owner.id);
    wraps.put(owner.id, wrap, nowMs);
    if (isNoting) noteCredential(wraps, owner, { ...wrap, createdAtMs: nowMs }, earlier);
  };
  store('passphrase', 'passphrase');
  store('code', 'recovery-code');
  const take: Record<Step, () => unknown> = {
    'begins here'() {
      for (const name of ['former roots', 'new code']) store(name, 'recovery-code');
      store('passphrase', 'passphrase');
    },
    replaces: () => (keyChanges.count = changeTimes.push(nowMs)),
    'ends here'() {
      take.replaces();
      take['begins here']();
    },
    'is recovered': () => (keyChanges.untilRecovery = keyChanges.count = changeTimes.push(nowMs)),
    'is erased': () => (owner.state = 'revoked'),
    'restores former keys': () => store('former roots', 'recovery-code'),
    'sets it again': () => store('passphrase', 'passphrase'),
    upgrade() {
      isNoting = true;
      adoptCredentials(wraps, owner, wraps.list(owner.id), () => changeTimes);
    },
  };
  for (const step of steps) {
    nowMs += HOUR_MS;
    take[step]();
  }
  expect(isReplacedCredential(wraps, owner, idOf('passphrase'))).toBe(isRefused);
  wraps.close();
});
