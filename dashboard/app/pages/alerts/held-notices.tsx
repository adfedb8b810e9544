/** Home's notices about the HL7 messages that a server could not file, and about servers that have gone silent. */
import type { HeldQueue } from '#client/sdk';
import { Literal, Notice } from '../../design/index.ts';
import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { refreshWorklist, worklist } from '../../state/worklist.ts';
import { ConfirmButton } from '../team/confirm-button.tsx';
import { Ago } from './alert-value.tsx';

export function HeldNotices() {
  const held = worklist.value?.held;
  if (held === undefined) return null;
  const shown = held.queues.filter(({ messages, state }) => messages > 0 || state !== 'current');
  return shown.length === 0 && held.gap === undefined ? null : (
    <div class="stack">
      {shown.flatMap((queue) => [
        <CountNotice key={queue.server} queue={queue} />,
        <StateNotice key={`${queue.server} state`} queue={queue} />,
      ])}
      {held.gap === undefined ? null : (
        <Notice
          tone="halt"
          text={t(held.gap === 'failed' ? 'urgent.held.unknown' : 'urgent.held.elsewhere')}
        />
      )}
    </div>
  );
}

function CountNotice({ queue: { messages, urgent, oldestMs, url, state } }: { queue: HeldQueue }) {
  if (oldestMs === null) return null;
  return (
    <Notice
      tone={urgent > 0 ? 'halt' : 'wait'}
      title={
        urgent > 0
          ? t('urgent.held.urgent', { number: urgent })
          : t('urgent.held.title', { number: messages })
      }
      text={t(urgent > 0 ? 'urgent.held.act-now' : 'urgent.held.text')}
    >
      <p class="soft">
        {urgent > 0 && messages > urgent
          ? `${t('urgent.held.others', { number: messages - urgent })} `
          : null}
        {t('urgent.held.oldest')} <Ago when={oldestMs} />
        {state === 'silent' ? ` ${t('urgent.held.outdated')}` : null}
      </p>
      {url === null ? null : (
        <p>
          <a href={url} target="_blank" rel="noreferrer">
            {t('urgent.held.open')}
          </a>
        </p>
      )}
    </Notice>
  );
}

function StateNotice({ queue: { state, heardMs, url, server, mayForget } }: { queue: HeldQueue }) {
  if (state === 'current') return null;
  if (state === 'unreadable') return <Notice tone="halt" text={t('urgent.held.no-key')} />;
  return (
    <Notice
      tone="halt"
      title={t('urgent.held.silent', { time: minuteText(heardMs) })}
      text={t('urgent.held.silent.text')}
    >
      {url === null ? null : (
        <p class="soft">
          <Literal>{new URL(url).host}</Literal>
        </p>
      )}
      {mayForget ? (
        <p>
          <ConfirmButton
            action="forget-server"
            call="alerts.forgetServer"
            input={{ server }}
            onDone={() => void refreshWorklist()}
          />
        </p>
      ) : null}
    </Notice>
  );
}
