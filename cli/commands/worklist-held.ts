/** The lines of `phr worklist` about held HL7 messages. */
import type { HeldQueue, HeldSummary } from '#client/sdk';

const GAPS = {
  failed: 'the node did not answer',
  elsewhere: 'their server may report to another node',
};

const timeOf = (timeMs: number): string =>
  `${new Date(timeMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

export function heldLines(held: HeldSummary | undefined): string[] {
  if (held === undefined) return [];
  return [
    ...held.queues.flatMap((queue) => [...countLines(queue), ...stateLines(queue)]),
    ...(held.gap ? [`NOT CHECKED: held HL7 messages, because ${GAPS[held.gap]}.`] : []),
  ];
}

function countLines({ messages, urgent, oldestMs, url, state }: HeldQueue): string[] {
  if (oldestMs === null) return [];
  const count = messages === 1 ? '1 HL7 message' : `${messages} HL7 messages`;
  return [
    `${urgent > 0 ? 'URGENT ' : ''}HELD${state === 'silent' ? ' when last heard' : ''}: ${count} that may be about your patients` +
      `${urgent > 0 ? `, ${urgent} with an urgent result` : ''}, waiting since ${timeOf(oldestMs)}.`,
    `  Review with "phr hl7 list"${url === null ? '' : ` or at ${url}`}`,
  ];
}

function stateLines({ state, heardMs, url, server, mayForget }: HeldQueue): string[] {
  const name = url === null ? 'an HL7 server' : `the HL7 server at ${URL.parse(url)?.host}`;
  if (state === 'current') return [];
  if (state === 'unreadable') return [`NOT CHECKED: what ${name} holds, because you lack a team's key.`];
  return [
    `NOT HEARD SINCE ${timeOf(heardMs)}: ${name}. Results may be missing, so tell its operator.`,
    ...(mayForget ? [`  If it is no longer in use, add --forget-server ${server}`] : []),
  ];
}
