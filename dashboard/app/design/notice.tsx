import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from './icon.tsx';

export type Tone = 'plain' | 'good' | 'halt' | 'busy' | 'wait';

/** A word or two about a state; the tone only repeats what the word says. */
export function Tag({ tone = 'plain', children }: { tone?: Tone; children: ComponentChildren }) {
  return (
    <span class="tag" data-tone={tone}>
      {children}
    </span>
  );
}

interface NoticeProps {
  tone?: Tone;
  title?: string;
  /** The first paragraph. */
  text?: string;
  children?: ComponentChildren;
}

const NOTICE_ICONS: Record<Tone, IconName> = {
  plain: 'info',
  good: 'success',
  halt: 'warning',
  busy: 'info',
  wait: 'info',
};

export function Notice({ tone = 'plain', title, text, children }: NoticeProps) {
  return (
    <div class="notice" data-tone={tone} role={tone === 'halt' ? 'alert' : undefined}>
      <Icon name={NOTICE_ICONS[tone]} />
      {title === undefined ? null : <p class="notice-title">{title}</p>}
      {text === undefined ? null : <p>{text}</p>}
      {children}
    </div>
  );
}

/** Why there is nothing here, and what would make something appear. */
export function EmptyState({ title, text, children }: Omit<NoticeProps, 'tone'> & { title: string }) {
  return (
    <div class="empty-state">
      <p class="empty-title">{title}</p>
      {text === undefined ? null : <p>{text}</p>}
      {children}
    </div>
  );
}
