import { Icon } from '../design/index.ts';
import { currentPath } from '../router/location.ts';
import { connectionState, lastEventAtMs, networkStatus } from '../state/network.ts';
import { failedReloads, liveState, unreachedParts } from '../state/live.ts';
import { session } from '../state/session.ts';
import { isWorklistStale } from '../state/worklist.ts';
import { minuteText, timeText } from '../i18n/format.ts';
import { t } from '../i18n/translate.ts';

/**
 * The only component that reports connection or network problems. It is always mounted, so that screen
 * readers announce changes.
 */
export function NetworkBanner() {
  const [headline, ...details] = [...sentences(), ...indexingSentences()];
  return (
    <>
      {[...viewAge(), ...indexingSentences()].map((text) => (
        <p key={text} class="print-only">
          {text}
        </p>
      ))}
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
    </>
  );
}

/** Says how out of date the node's data is. Empty if it is current. */
function viewAge(): string[] {
  const status = networkStatus.value;
  if (status === undefined || status.condition === 'working' || session.value.kind !== 'signed-in') return [];
  return [t('shell.network.as-of', { time: minuteText(status.timeMs) })];
}

function indexingSentences(): string[] {
  const progress = networkStatus.value?.indexing ?? networkStatus.value?.joining;
  if (progress === undefined || connectionState.value === 'lost') return [];
  const percent = Math.floor((100 * progress.done) / Math.max(1, progress.all));
  return [t('shell.network.indexing'), t('shell.network.indexing.text', { percent })];
}

function sentences(): string[] {
  const outage = outageSentences();
  // The Network page has the outage as its own headline.
  if (outage.length > 0) return currentPath.value === '/network' ? [] : outage;
  if (isWorklistStale.value) return [t('shell.network.unchecked'), t('shell.network.unchecked.text')];
  if (unreachedParts.value.length > 0)
    return [t('error.unreachable.message'), t('error.unreachable.safe'), t('error.unreachable.action')];
  if (liveState.value === 'lost' || liveState.value === 'stale')
    return [t('shell.network.behind'), t(`shell.network.behind.${liveState.value}`)];
  if (failedReloads.value.length > 0) return [t('shell.network.behind'), t('shell.network.behind.lost')];
  return [];
}

function outageSentences(): string[] {
  if (connectionState.value === 'lost') {
    const since = lastEventAtMs.value;
    return [
      t(navigator.onLine ? 'shell.away.title' : 'shell.away.offline'),
      since === 0 ? t('shell.network.lost') : t('shell.network.lost.since', { time: timeText(since) }),
      ...(isWorklistStale.value ? [t('shell.network.unchecked')] : []),
      t(session.value.kind === 'signed-in' ? 'shell.away.drafts' : 'shell.away.signed-out'),
    ];
  }
  if (networkStatus.value?.condition === 'stopped') return [t('shell.network.stopped'), ...viewAge()];
  if (networkStatus.value?.condition === 'syncing') return [t('shell.network.syncing'), ...viewAge()];
  return [];
}
