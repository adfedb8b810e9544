/** Builds acknowledgements in the original and the enhanced mode (HL7 v2.5.1, 2.9). A message gets at most one. */
import { randomBytes } from 'node:crypto';
import { HL7_CONDITIONS, type Hl7Error, type Segment } from '#client/clinical/hl7';

/**
 * @param header from `peekHeader`, so that echoed fields keep their bytes in any character set
 * @param outcome a remark on an accepted message, or the reason for refusing it
 */
export function acknowledgement(
  header: Segment | undefined,
  outcome: string | Hl7Error,
): Uint8Array | undefined {
  const error = typeof outcome === 'string' ? undefined : outcome;
  const code = acknowledgementCode(header, error);
  if (code === undefined || header?.at(9) === 'ACK') return undefined;
  const echo = (position: number, otherwise = ''): string => header?.raw(position) || otherwise;
  const [separator, encoding] = [echo(1, '|'), echo(2, '^~\\&')];
  const components = (...parts: readonly (string | number)[]): string => parts.join(encoding.charAt(0));
  const text = (typeof outcome === 'string' ? outcome : outcome.message).replaceAll(/\W/g, (sign) =>
    (separator + encoding).includes(sign) ? ' ' : sign,
  );
  const now = `${new Date().toISOString().replaceAll(/\D/g, '').slice(0, 14)}+0000`;
  const event = /^\w{3}$/.exec(header?.at(9, 2) ?? '')?.[0] ?? '';
  const version = echo(12, '2.5.1');
  const type = version < '2.3.1' ? components('ACK', event) : components('ACK', event, 'ACK');
  const charset = echo(18) === '' ? [] : ['', '', '', '', '', echo(18)];
  const route = [echo(5), echo(6), echo(3), echo(4)];
  const segments = [
    [
      'MSH',
      encoding,
      ...route,
      now,
      '',
      type,
      randomBytes(10).toString('hex'),
      echo(11, 'P'),
      version,
      ...charset,
    ],
    ['MSA', code, echo(10), text.slice(0, 80)],
  ];
  if (error !== undefined)
    segments.push([
      'ERR',
      '',
      '',
      components(HL7_CONDITIONS[error.code], '', 'HL70357'),
      'E',
      '',
      '',
      '',
      text,
    ]);
  return Buffer.from(segments.map((fields) => `${fields.join(separator)}\r`).join(''), 'latin1');
}

function acknowledgementCode(header: Segment | undefined, error: Hl7Error | undefined): string | undefined {
  const [accept = '', application = ''] = [header?.at(15), header?.at(16)];
  const isWanted = (condition: string): boolean => condition !== 'NE' && condition !== (error ? 'SU' : 'ER');
  const letter = error === undefined ? 'A' : HL7_CONDITIONS[error.code] < 200 ? 'E' : 'R';
  // CR applies only to errors in the message type, version and processing id, whereas AR also covers the
  // receiver's own failures.
  if (accept !== '' && isWanted(accept)) return error?.code === 'internal' ? 'CE' : `C${letter}`;
  return isWanted(application) ? `A${letter}` : undefined;
}
