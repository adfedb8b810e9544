import { Icon } from '../design/index.ts';
import { connectionState, lastEventAtMs, networkStatus } from '../state/network.ts';
import { session } from '../state/session.ts';
import { timeText } from '../i18n/format.ts';
import { t } from '../i18n/translate.ts';

/** The one place that reports trouble with the connection or the network. Always in the page, so that a change is heard. */
export function NetworkBanner() {
  const [headline, ...details] = sentences();
  return (
    <p
      id="connection"
      class={headline === undefined ? 'network-banner' : 'network-banner is-shown'}
      role="status"
      aria-live="polite"
    >
      {headline === undefined ? null : (
        <>
          <Icon name="warning" /> <strong>{headline}</strong>
          {details.map((detail) => ` ${detail}`)}
        </>
      )}
    </p>
  );
}

function sentences(): string[] {
  if (connectionState.value === 'lost') {
    const headline = t(navigator.onLine ? 'shell.away.title' : 'shell.away.offline');
    const since = lastEventAtMs.value;
    return [
      headline,
      since === 0 ? t('shell.network.lost') : t('shell.network.lost.since', { time: timeText(since) }),
      t(session.value.kind === 'signed-in' ? 'shell.away.drafts' : 'shell.away.signed-out'),
    ];
  }
  if (networkStatus.value?.condition === 'stopped') return [t('shell.network.stopped')];
  if (networkStatus.value?.condition === 'syncing') return [t('shell.network.syncing')];
  return [];
}
