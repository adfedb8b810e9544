import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from './icon.tsx';
import { OutdatedMark } from './outdated.tsx';

/**
 * The layout of a page: its title as the only h1, a one-sentence introduction, its actions and its content.
 */
export function PageLayout(props: {
  title: string;
  /** A link to the parent page, above the title. */
  back?: { to: string; label: string };
  lead?: ComponentChildren;
  actions?: ComponentChildren;
  /** Uses the full width instead of one text column. */
  isWide?: boolean;
  children?: ComponentChildren;
}) {
  const { title, back, lead, actions, isWide, children } = props;
  return (
    <div class={isWide === true ? 'page is-wide' : 'page'}>
      <header class="page-head">
        <div>
          {back === undefined ? null : (
            <a class="back no-print" href={back.to}>
              <Icon name="back" />
              {back.label}
            </a>
          )}
          <h1 tabIndex={-1}>{title}</h1>
          {lead === undefined ? null : <p class="lead">{lead}</p>}
        </div>
        {actions === undefined ? null : <div class="actions">{actions}</div>}
      </header>
      {children}
    </div>
  );
}

/** A card with its own heading. `actions` appear beside the heading and are not printed. */
export function Panel(props: {
  title?: string;
  icon?: IconName;
  actions?: ComponentChildren;
  children: ComponentChildren;
}) {
  return (
    <section class="panel" aria-label={props.title}>
      {props.title === undefined ? null : (
        <div class="panel-head">
          <h2>
            {props.icon === undefined ? null : <Icon name={props.icon} />}
            {props.title}
          </h2>
          {props.actions}
          <OutdatedMark />
        </div>
      )}
      {props.children}
      {props.title === undefined ? <OutdatedMark /> : null}
    </section>
  );
}
