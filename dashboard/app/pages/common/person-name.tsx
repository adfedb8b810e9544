import './common.css';
import { Literal } from '../../design/index.ts';

/** The number of id characters that distinguish two people on one page. */
const SHORT = 8;

export const shortId = (id: string): string => id.slice(0, SHORT);

/**
 * The name if the user may know it, or else the start of the account number. The tooltip has the full number.
 */
export function PersonName({ name, id }: { name: string; id: string }) {
  return (
    <span title={id} class={name === '' ? 'short-id' : undefined}>
      {name === '' ? <Literal isCode>{shortId(id)}</Literal> : <Literal>{name}</Literal>}
    </span>
  );
}
