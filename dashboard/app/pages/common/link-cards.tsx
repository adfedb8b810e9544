import './link-cards.css';
import { Icon, List, ListRow, Panel } from '../../design/index.ts';

/** Navigation links, each with a one-sentence description. */
export function LinkCards({ links }: { links: readonly { to: string; label: string; about: string }[] }) {
  return (
    <Panel>
      <List>
        {links.map(({ to, label, about }) => (
          <ListRow key={to} to={to} title={label} detail={about} action={<Icon name="next" />} />
        ))}
      </List>
    </Panel>
  );
}
