import type { ComponentChildren } from 'preact';
import { Link, Loading, OutdatedResult } from '../../design/index.ts';
import { actingFor } from '../../state/profile.ts';
import { session } from '../../state/session.ts';
import type { CallState } from '../../state/use-call.ts';
import { t } from '../../i18n/translate.ts';
import { LoadFailure } from './load-failure.tsx';

/** Whether a call failed because the record is encrypted for keys that the account has lost. */
export const isLockedOut = (state: CallState<unknown>): boolean =>
  state.kind === 'failed' && state.error.reason === 'keyring-shut';

/** Renders a call's result, or a loading indicator or error until there is one. Its panels say when it is out of date. */
export function CallResult<T>({
  state,
  what,
  children,
}: {
  state: CallState<T>;
  /** The loading text, for calls that report no progress. */
  what?: string;
  children: (value: T) => ComponentChildren;
}) {
  if (state.kind === 'loading')
    return <Loading step={state.step} {...(what === undefined ? {} : { what })} />;
  if (state.kind === 'ready')
    return <OutdatedResult.Provider value={state.outdated}>{children(state.value)}</OutdatedResult.Provider>;
  const now = session.value;
  const isOwnRecord = now.kind === 'signed-in' && now.person.role === 'patient' && actingFor.value === '';
  const isSealed = isLockedOut(state) && isOwnRecord;
  return (
    <>
      <LoadFailure of={state} />
      {isSealed ? (
        <p>
          <Link to="/patient/sealed" kind="primary">
            {t('patient.sealed.link')}
          </Link>
        </p>
      ) : null}
    </>
  );
}
