import { useContext, useLayoutEffect } from 'preact/hooks';
import { Button, ErrorMessage } from '../../design/index.ts';
import { TabShown } from '../../design/tab-shown.ts';
import { t } from '../../i18n/translate.ts';
import { unreachedParts } from '../../state/live.ts';
import type { CallError } from '../../worker/rpc/call-error.ts';

/** The failure of a read. */
export function LoadFailure({ of: { error, reload } }: { of: { error: CallError; reload: () => void } }) {
  return error.code === 'unreachable' ? (
    <NotLoaded onRetry={reload} />
  ) : (
    <ErrorMessage error={error} onRetry={reload} />
  );
}

/**
 * Stands in for a part of the page that could not reach the node. The network banner gives the cause, once for all
 * parts, and the button of each part repeats them all.
 */
export function NotLoaded({ onRetry }: { onRetry: () => void }) {
  const isShown = useContext(TabShown);
  useLayoutEffect(() => {
    if (!isShown) return undefined;
    const part = { retry: onRetry };
    unreachedParts.value = [...unreachedParts.peek(), part];
    return () => {
      unreachedParts.value = unreachedParts.peek().filter((one) => one !== part);
    };
  }, [isShown, onRetry]);
  return (
    <p class="not-loaded soft">
      {t('design.not-loaded')}{' '}
      <Button kind="quiet" onClick={() => unreachedParts.peek().forEach(({ retry }) => retry())}>
        {t('design.retry')}
      </Button>
    </p>
  );
}
