/** How `phr member` shows proposals to voters. */
import { toHex } from '#crypto';
import { RULES, type MemberUpdate } from '#consensus/ledger';
import type { OpenProposal } from '#client/sdk';
import type { OlderClients } from '#node/api';

export const shortId = (id: Uint8Array): string => toHex(id).slice(0, 16);
export const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
export const minuteText = (timeMs: number): string =>
  `${new Date(timeMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

/** Collapses white space, so that an applicant cannot forge output lines through its chosen name. */
export const oneLine = (text: string): string => text.replaceAll(/\s+/g, ' ');

export function proposalTitle(proposal: OpenProposal): string {
  const name = oneLine(proposal.name);
  if (proposal.kind === 'rules') return `rules version ${proposal.version}`;
  if (proposal.kind !== 'update') return `${proposal.kind} ${name}`;
  return `new ${proposal.update.change.kind.replace('-', ' ')} for ${name}`;
}

type Row = readonly [label: string, text: string];

/** The lines below a proposal's title. */
export function proposalDetails(proposal: OpenProposal): string {
  const { id, fingerprint, votes, missing, openUntilMs } = proposal;
  const counts = votes.map(
    ({ name, given, needed, isRequired }) =>
      `${oneLine(name)} ${given} of ${needed}${isRequired ? ' (required)' : ''}`,
  );
  const rows: Row[] = [
    ['proposal', toHex(id)],
    ['fingerprint', fingerprint ?? ''],
    ...(proposal.kind === 'update' ? updateRows(proposal.update) : []),
    ['votes', counts.join(', ')],
    ['missing', missing === 0 ? 'none' : `at least ${plural(missing, 'vote')}`],
    ['expires', minuteText(openUntilMs)],
  ];
  return rows.map(([label, text]) => (text === '' ? '' : `${label.padEnd(12)} ${text}\n`)).join('');
}

function updateRows({ change, objectedBy, finishFromMs }: MemberUpdate): Row[] {
  const what: Row =
    change.kind === 'node-key'
      ? ['old key', change.isLost ? 'lost' : 'still held by the node']
      : change.kind === 'addresses'
        ? ['addresses', change.addresses.join(' ')]
        : ['suspends', change.suspend.map(shortId).join(', ')];
  return [
    what,
    ['disputed', objectedBy === null ? '' : `by the suspended administrator ${shortId(objectedBy)}`],
    ['finish', `from ${minuteText(finishFromMs)}, with "phr member finish"`],
  ];
}

export function openProposalJson(proposal: OpenProposal) {
  const { id, name, fingerprint, missing, openUntilMs } = proposal;
  const votes = proposal.votes.map(({ id: node, ...count }) => ({ node: toHex(node), ...count }));
  const common = { proposal: toHex(id), name, fingerprint, votes, missing, openUntilMs };
  if (proposal.kind === 'rules') return { ...common, kind: proposal.kind, version: proposal.version };
  if (proposal.kind !== 'update') return { ...common, kind: proposal.kind };
  const { change, finishFromMs, objectedBy } = proposal.update;
  return {
    ...common,
    kind: change.kind,
    finishFromMs,
    isDisputed: objectedBy !== null,
    ...(change.kind === 'node-key' && { isLost: change.isLost }),
    ...(change.kind === 'addresses' && { addresses: change.addresses }),
    ...(change.kind === 'administrators' && { suspend: change.suspend.map(toHex) }),
  };
}

export function olderClientsText(members: readonly OlderClients[], version: number, inForce: number): string {
  const lines = members.map(({ name, report }) => {
    const counts = report?.clients.map(
      ({ rules, by, signIns, lastDayMs }) =>
        `${plural(signIns, 'sign-in')} by ${by} (version ${rules} or older, last on ${minuteText(lastDayMs).slice(0, 10)})`,
    );
    const text = report
      ? `since ${minuteText(report.sinceMs)}: ${counts?.join(', ') || 'none'}`
      : 'unknown: its node is unreachable or needs an update';
    return `  ${oneLine(name).padEnd(20)} ${text}\n`;
  });
  const advice = ADVICE.filter(([since]) => inForce < since && since <= version).map(([, text]) => text);
  return `Older clients, which will stop working under rules version ${version}:\n${lines.join('')}${UPDATE_ADVICE}${advice.join('')}`;
}

const WITHHOLDING_ADVICE = `
Version 6 keeps some records out of shares. Before the vote, also update the
programs of release 0.4.0 or earlier that read shares or import records. An older
delegate's search is refused if it matches a withheld record, and an older
importer withholds nothing.
`;

const CONSENT_ADVICE = `
Version 7 lets a patient reopen her record, and administrators move a patient who
has only a card. If another institution has consented to a claim or a guardian
that is not finished by then, it must consent again.
`;

const ADVICE = [
  [RULES.withholding, WITHHOLDING_ADVICE],
  [RULES.handedMoves, CONSENT_ADVICE],
] as const;

const UPDATE_ADVICE = `
Before the vote, each institution must update the programs that read whole
blocks together with its node: its FHIR server, its backup, and any program that
replays the ledger or lists its events. The counts above may not include them.
Other installed SDKs, phr and gateways of release 0.3.0 or later keep working.
At each member, "phr doctor" lists the accounts and addresses behind its count.
`;
