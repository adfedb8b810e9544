import './list.css';
import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from './icon.tsx';

/** A dense list of `ListRow`s, usually inside a `Panel`. */
export function List({ label, children }: { label?: string; children: ComponentChildren }) {
  return (
    <ul class="list" aria-label={label}>
      {children}
    </ul>
  );
}

interface ListRowProps {
  icon?: IconName;
  title: ComponentChildren;
  /** Makes the title a link, and the whole row its target. */
  to?: string;
  /** The content: beside the title, or below it where there is no room. */
  children?: ComponentChildren;
  /** A second line of muted text. */
  detail?: ComponentChildren;
  time?: ComponentChildren;
  /** A button at the end of the row. */
  action?: ComponentChildren;
}

export function ListRow({ icon, title, to, children, detail, time, action }: ListRowProps) {
  return (
    <li class="list-row">
      {icon === undefined ? null : <Icon name={icon} />}
      <div class="list-body">
        {to === undefined ? (
          <span class="list-title">{title}</span>
        ) : (
          <a class="list-title" href={to}>
            {title}
          </a>
        )}
        {children === undefined ? null : <span>{children}</span>}
        {time === undefined ? null : <span class="list-time">{time}</span>}
        {detail === undefined ? null : <span class="list-detail">{detail}</span>}
      </div>
      {action}
    </li>
  );
}
