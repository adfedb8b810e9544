import { expect, it } from 'vitest';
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

type Step = 'begins here' | 'replaces' | 'is recovered' | 'is erased' | 'sets it again' | 'upgrade';

it.each<[Step[], boolean]>([
  [[], false],
  [['replaces'], true],
  [['replaces', 'sets it again'], false],
  [['begins here', 'sets it again', 'replaces'], false],
  [['begins here', 'sets it again', 'replaces', 'replaces'], true],
  [['is recovered'], false],
  [['replaces', 'is recovered'], false],
  [['is erased'], true],
  [['upgrade', 'replaces'], true],
  [['begins here', 'upgrade', 'replaces'], false],
])('after %j, a passphrase is refused: %s', (steps, isRefused) => {
  const wraps = new WrapStore(':memory:', idOf('decoy'));
  const keyChanges = { count: 0, untilRecovery: 0 };
  const owner = { id: idOf('ann'), role: 'patient', state: 'active', keyChanges } as LedgerAccount;
  let isNoting = !steps.includes('upgrade');
  const store = (name: string, kind: WrapKind): void => {
    const wrap = { lookup: idOf(name), kind, box: idOf('box'), label: idOf('label') };
    const earlier = wraps.list(owner.id);
    wraps.put(owner.id, wrap, 1);
    if (isNoting) noteCredential(wraps, owner, wrap, earlier);
  };
  store('passphrase', 'passphrase');
  store('code', 'recovery-code');
  const take: Record<Step, () => unknown> = {
    'begins here': () => store('former roots', 'recovery-code'),
    replaces: () => (keyChanges.count += 1),
    'is recovered': () => (keyChanges.untilRecovery = keyChanges.count += 1),
    'is erased': () => (owner.state = 'revoked'),
    'sets it again': () => store('passphrase', 'passphrase'),
    upgrade() {
      isNoting = true;
      adoptCredentials(wraps, owner, wraps.list(owner.id));
    },
  };
  for (const step of steps) take[step]();
  expect(isReplacedCredential(wraps, owner, idOf('passphrase'))).toBe(isRefused);
  wraps.close();
});
