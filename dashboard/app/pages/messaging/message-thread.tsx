import '../common/common.css';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Literal } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { EntryTime } from '../common/entry-time.tsx';

export interface ThreadMessage {
  id: string;
  isOwn: boolean;
  /** The author, if it is neither of the two parties. */
  by?: string;
  text: string;
  timeMs: number;
  sent?: string;
}

/**
 * A message thread, scrolled to the newest. `name` is the other party's; `below` renders the actions for a
 * message.
 */
export function MessageThread(props: {
  messages: readonly ThreadMessage[];
  name: string;
  /** Stays at the top until a new message arrives. */
  startsAtOldest?: boolean;
  below?: (one: ThreadMessage) => ComponentChildren;
}) {
  const { messages, name } = props;
  const list = useRef<HTMLDivElement>(null);
  const newest = messages.at(-1)?.id;
  const seen = useRef(props.startsAtOldest ? newest : undefined);
  useLayoutEffect(() => {
    if (list.current !== null && newest !== seen.current) list.current.scrollTop = list.current.scrollHeight;
  }, [newest]);
  return (
    // The thread scrolls, so it must be focusable. Screen readers announce new messages.
    <div class="talk" ref={list} role="log" tabIndex={0} aria-label={t('contact.with', { name })}>
      <ol>
        {messages.map((one) => (
          <li key={one.id} class={one.isOwn ? 'is-own' : undefined}>
            <span class="talk-by">
              {one.isOwn ? <span>{t('contact.you')}</span> : <Literal>{one.by ?? name}</Literal>}
              <EntryTime date={one.sent} storedMs={one.timeMs} />
            </span>
            <p class="talk-text" dir="auto" translate={false}>
              {one.text}
            </p>
            {props.below?.(one)}
          </li>
        ))}
      </ol>
    </div>
  );
}
