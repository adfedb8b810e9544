import '../common/common.css';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Literal, Time } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

export interface ThreadMessage {
  id: string;
  isOwn: boolean;
  /** Who wrote it, if that is neither of the two. */
  by?: string;
  text: string;
  timeMs: number;
}

/** What two people wrote to each other, with the newest in sight. `name`: of the other; `below`: what can be done with one. */
export function MessageThread(props: {
  messages: readonly ThreadMessage[];
  name: string;
  below?: (one: ThreadMessage) => ComponentChildren;
}) {
  const { messages, name } = props;
  const list = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (list.current !== null) list.current.scrollTop = list.current.scrollHeight;
  }, [messages.at(-1)?.id]);
  return (
    // It scrolls by itself, so the keyboard must get to it; what comes is read aloud.
    <div class="talk" ref={list} role="log" tabIndex={0} aria-label={t('contact.with', { name })}>
      <ol>
        {messages.map((one) => (
          <li key={one.id} class={one.isOwn ? 'is-own' : undefined}>
            <span class="talk-by">
              {one.isOwn ? <span>{t('contact.you')}</span> : <Literal>{one.by ?? name}</Literal>}
              <Time atMs={one.timeMs} />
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
