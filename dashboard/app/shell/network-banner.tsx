import { connectionState, lastEventAtMs, networkStatus } from '../state/network.ts';
import { timeText } from '../i18n/format.ts';
import { t } from '../i18n/translate.ts';

/** Says only what needs saying: nothing while the network works. Always in the page, so that a change is heard. */
export function NetworkBanner() {
  const text = textOf();
  return (
    <p
      id="connection"
      class={text === undefined ? 'network-banner' : 'network-banner is-shown'}
      role="status"
      aria-live="polite"
    >
      {text ?? ''}
    </p>
  );
}

function textOf(): string | undefined {
  if (connectionState.value === 'lost') {
    return lastEventAtMs.value === 0
      ? t('shell.network.lost')
      : t('shell.network.lost.since', { time: timeText(lastEventAtMs.value) });
  }
  if (networkStatus.value?.condition === 'stopped') return t('shell.network.stopped');
  if (networkStatus.value?.condition === 'syncing') return t('shell.network.syncing');
  return undefined;
}
