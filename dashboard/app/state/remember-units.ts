/** Keeps `ownUnits` with the account. If that fails, the forms ask for a unit again. */
import type { OwnUnits } from '../worker/account/own-units.ts';
import { call } from '../worker/rpc/call.ts';
import { ownUnits } from './own-units.ts';

/** Loads the units at a sign-in. The returned function forgets them, so that the next person inherits none. */
export function loadOwnUnits(): () => void {
  let isCurrent = true;
  call('account.rememberUnits', {}).then(
    (units) => isCurrent && (ownUnits.value = { ...units, ...ownUnits.peek() }),
    () => undefined,
  );
  return () => {
    isCurrent = false;
    ownUnits.value = {};
  };
}

export function rememberUnits(chosen: OwnUnits): void {
  if (Object.entries(chosen).every(([code, unit]) => ownUnits.peek()[code] === unit)) return;
  ownUnits.value = { ...ownUnits.peek(), ...chosen };
  call('account.rememberUnits', chosen).catch(() => undefined);
}
