import type { ComponentChildren } from 'preact';
import { recentTimeText, timeText } from '../i18n/format.ts';
import { language } from '../i18n/translate.ts';

/** Something that is no word of ours: a name, a value, a code. It keeps its direction and is never translated. */
export function Literal({ children, isCode }: { children: ComponentChildren; isCode?: boolean }) {
  return (
    <bdi
      translate={false}
      class={isCode === true ? 'code' : typeof children === 'number' ? 'number' : undefined}
    >
      {children}
    </bdi>
  );
}

/** A moment, as people of the clinic write it: the month has letters, so that it runs in the direction of the page. */
export function Time({ atMs, withSeconds }: { atMs: number; withSeconds?: boolean }) {
  return (
    <time
      dateTime={new Date(atMs).toISOString()}
      translate={false}
      dir={language.value === 'ar' ? 'rtl' : 'ltr'}
    >
      {withSeconds === true ? timeText(atMs) : recentTimeText(atMs)}
    </time>
  );
}
