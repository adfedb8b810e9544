import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deriveNodeKeys, equalBytes, nobleBackend, toHex } from '#crypto';
import {
  decodeGenesis,
  membershipMajority,
  RULES_KNOWN,
  type Ballot,
  type InstitutionEntry,
  type Proposal,
  type RuleChange,
  type RulesProposal,
} from '#consensus/ledger';
import type { ConsortiumView, NodeStatus, PhrClient } from '#client/sdk';
import {
  admissionFromApplication,
  applicationSchema,
  createMemberApplication,
} from '../membership/application.ts';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  printResult,
  required,
  UsageError,
  type Command,
  type CommandArgs,
  type CommandContext,
  type ExitCode,
} from '../command.ts';
import { readGenesisFile } from '../membership/genesis-file.ts';
import { entryFingerprint, institutionEntrySchema, readJsonFile } from '../membership/institution-entry.ts';
import { readNodeKeyFile } from '#node/node-key.ts';
import { asPerson, connectPerson, GENESIS_OPTION, PERSON_OPTIONS } from '../connect.ts';
import { rulesRows } from './status.ts';

/** A change is stated for so many blocks ahead unless the proposer says otherwise. */
const ACTIVATION_DELAY_BLOCKS = 16;

/** At the applicant: signs its entry for the network. No node is asked. */
function apply({ options, io }: CommandArgs): ExitCode {
  const directory = options.requiredPath('dir');
  const genesis = decodeGenesis(readGenesisFile(options.requiredPath('genesis')));
  const entry = readJsonFile(join(directory, 'institution.json'), institutionEntrySchema);
  const keys = deriveNodeKeys(nobleBackend, readNodeKeyFile(join(directory, 'node.key')).root);
  const application = createMemberApplication(nobleBackend, { genesis, entry, keys, nowMs: Date.now() });
  const out = options.requiredPath('out');
  writeFileSync(out, `${JSON.stringify(application, undefined, 2)}\n`, { flag: 'wx' });
  const [node, fingerprint] = [toHex(keys.id), entryFingerprint(entry)];
  const text =
    `${entry.name} applies to ${genesis.name}\nnode         ${node}\nfingerprint  ${fingerprint}\n` +
    `good until   ${new Date(application.expiresAtMs).toISOString()}\n`;
  return printResult({ options, io }, { name: entry.name, node, fingerprint }, text);
}

async function list(client: PhrClient, { options, io }: CommandArgs): Promise<ExitCode> {
  const view = await client.consortium.view({ signal: io.signal });
  const proposals = await client.consortium.proposals({ signal: io.signal });
  const rules = await rulesOf(client, io.signal);
  if (options.flag('peers')) {
    const peers = view.members.map(({ id, peerId, addresses }) => ({ node: toHex(id), peerId, addresses }));
    io.out(jsonLine(peers));
  } else if (options.flag('json')) {
    const { change, status } = rules;
    const rulesJson = { ...change, proposals: rules.proposals.map(rulesProposalJson), nodes: status.rules };
    io.out(jsonLine({ ...viewJson(view), proposals: proposals.map(proposalJson), rules: rulesJson }));
  } else io.out(viewText(view, proposals) + rulesText(rules));
  return EXIT.ok;
}

async function admit({ options, io }: CommandArgs): Promise<ExitCode> {
  const application = readJsonFile(options.requiredPath('application'), applicationSchema);
  const client = await connectPerson({ options, io });
  const admission = admissionFromApplication(nobleBackend, client.genesis, application);
  const fingerprint = entryFingerprint(application.entry);
  const said = options.requiredText('fingerprint').replaceAll(/[ :-]/g, '').toLowerCase();
  if (said !== fingerprint)
    throw new UsageError(`the application has another fingerprint than --fingerprint: ${fingerprint}`);
  const fromHeight = await heightOf(client, { options, io });
  const { hash } = await client.consortium.admit({ ...admission, fromHeight }, { signal: io.signal });
  return printProposal({ options, io }, hash, `admit ${application.entry.name}`, fromHeight);
}

/** The member whose name or node id the option gives. @throws UsageError */
export async function findMember(
  client: PhrClient,
  option: string,
  { options, io }: CommandContext,
): Promise<InstitutionEntry> {
  const wanted = options.requiredText(option);
  const { members } = await client.consortium.view({ signal: io.signal });
  const found = members.filter(({ id, name }) => name === wanted || toHex(id) === wanted);
  const [member] = found;
  if (member === undefined || found.length > 1)
    throw new UsageError(`--${option} names ${found.length} members: give the node id`);
  return member;
}

async function remove(client: PhrClient, { options, io }: CommandArgs): Promise<ExitCode> {
  const member = await findMember(client, 'institution', { options, io });
  await checkRemovalImpact(client, member.id, { options, io });
  const fromHeight = await heightOf(client, { options, io });
  const body = { institution: member.id, fromHeight };
  const { hash } = await client.consortium.remove(body, { signal: io.signal });
  return printProposal({ options, io }, hash, `remove ${member.name}`, fromHeight);
}

/**
 * Counts what a departure would cost people, and says it. The ledger itself refuses the deciding vote only once rules of
 * version 2 are in force.
 */
async function checkRemovalImpact(
  client: PhrClient,
  institution: Uint8Array,
  { options, io }: CommandContext,
): Promise<void> {
  const { waiting, needingAll } = await client.consortium.departure(institution, { signal: io.signal });
  if (needingAll > 0)
    io.err(
      `${pluralize(needingAll)} made so that every institution is needed, and ends when any of them leaves: ` +
        'who made it has to make it again.\n',
    );
  if (waiting === 0) return;
  const what = `${pluralize(waiting)} still on the way to the present members and would be lost if this one left now.`;
  if (!options.flag('anyway'))
    throw new Error(`${what} Nothing was sent. Try again in some minutes, or give --anyway.`);
  io.err(`${what}\n`);
}

const pluralize = (n: number): string => (n === 1 ? '1 grant or deposit is' : `${n} grants and deposits are`);

async function vote(client: PhrClient, { options, io }: CommandArgs): Promise<ExitCode> {
  const proposalId = options.requiredId('proposal');
  const wanted = (await client.consortium.proposals({ signal: io.signal })).find(
    ({ id, kind }) => kind === 'remove' && equalBytes(id, proposalId),
  );
  if (wanted !== undefined) await checkRemovalImpact(client, wanted.institution, { options, io });
  const { proposal, rulesProposal } = await client.consortium.vote(proposalId, { signal: io.signal });
  if (rulesProposal !== undefined) {
    const text = `rules version ${rulesProposal.version}: ${statusText(rulesProposal)}\n`;
    return printResult({ options, io }, rulesProposalJson(rulesProposal), text);
  }
  if (proposal === undefined) throw new UsageError('the proposal is not in the state');
  const shown = proposalJson(proposal);
  const text = `${shown.kind} ${shown.institution.slice(0, 16)}: ${statusText(proposal)}\n`;
  return printResult({ options, io }, shown, text);
}

/** Proposes that the ledger goes on by newer rules, once every node that has to has said that it knows them. */
async function proposeRulesUpgrade(client: PhrClient, { options, io }: CommandArgs): Promise<ExitCode> {
  const version = options.integer('rules', { min: 2, max: 65_535 }) ?? RULES_KNOWN;
  const fromHeight = await heightOf(client, { options, io });
  const { hash } = await client.consortium.proposeRules({ version, fromHeight }, { signal: io.signal });
  return printProposal({ options, io }, hash, `rules version ${version}`, fromHeight);
}

async function heightOf(client: PhrClient, { options, io }: CommandContext): Promise<number> {
  const stated = options.integer('from-height', { min: 1, max: 999_999_999 });
  return stated ?? (await client.head({ signal: io.signal })).height + ACTIVATION_DELAY_BLOCKS;
}

function printProposal(args: CommandContext, hash: Uint8Array, what: string, fromHeight: number): ExitCode {
  const proposal = toHex(hash);
  const text = `proposed: ${what} from height ${fromHeight}\nproposal  ${proposal}\n`;
  return printResult(args, { proposal, fromHeight }, text);
}

const memberJson = ({ id, name, index, fromHeight }: InstitutionEntry) => ({
  node: toHex(id),
  name,
  index,
  fromHeight,
});

function viewJson({ height, fingerprint, coming, members }: ConsortiumView) {
  return { height, fingerprint, coming, members: members.map(memberJson) };
}

const ballotJson = ({ fromHeight, status, effectiveHeight, voices }: Proposal | RulesProposal) => ({
  fromHeight,
  status,
  effectiveHeight,
  voices: voices.map((one) => ({ node: toHex(one.institution), person: toHex(one.administrator) })),
});

function proposalJson(proposal: Proposal) {
  const { id, kind, institution } = proposal;
  return { proposal: toHex(id), kind, institution: toHex(institution), ...ballotJson(proposal) };
}

function statusText({ status, effectiveHeight, voices }: Ballot): string {
  return status === 'decided'
    ? `decided, from height ${effectiveHeight}`
    : `open, ${voices.length} ${voices.length === 1 ? 'vote' : 'votes'}`;
}

function viewText(view: ConsortiumView, proposals: readonly Proposal[]): string {
  const { members, coming } = view;
  const lines = [
    `height       ${view.height}`,
    `fingerprint  ${view.fingerprint}`,
    ...members.map(({ id, name, index }) => `  ${name.padEnd(20)} ${toHex(id).slice(0, 16)} share ${index}`),
    `${members.length} institutions; a change takes two administrators each of ${membershipMajority(members.length)}`,
    ...(coming === null ? [] : [`from height ${coming.fromHeight}: fingerprint ${coming.fingerprint}`]),
    ...proposals.map(
      (one) => `${one.kind} ${toHex(one.institution).slice(0, 16)} ${toHex(one.id)}: ${statusText(one)}`,
    ),
  ];
  return `${lines.join('\n')}\n`;
}

interface RulesView {
  readonly change: RuleChange;
  readonly proposals: readonly RulesProposal[];
  /** What nodes say of themselves: not proven. */
  readonly status: NodeStatus;
}

async function rulesOf(client: PhrClient, signal: AbortSignal): Promise<RulesView> {
  const [change, proposals, status] = await Promise.all([
    client.consortium.rules({ signal }),
    client.consortium.rulesProposals({ signal }),
    client.status({ signal }),
  ]);
  return { change, proposals, status };
}

function rulesProposalJson(proposal: RulesProposal) {
  return { proposal: toHex(proposal.id), kind: 'rules', version: proposal.version, ...ballotJson(proposal) };
}

function rulesText({ proposals, status }: RulesView): string {
  const lines = [
    ...rulesRows(status).map(([label, text]) => `${label.padEnd(12)} ${text}`),
    ...proposals.map((one) => `rules version ${one.version} ${toHex(one.id)}: ${statusText(one)}`),
  ];
  return lines.length === 0 ? '' : `${lines.join('\n')}\n`;
}

const COMMON_OPTIONS = { ...JSON_OPTION, ...PERSON_OPTIONS };
const PROPOSAL_OPTIONS = {
  '--from-height <n>': `first height of the change, postponed if the vote ends later (default: ${ACTIVATION_DELAY_BLOCKS} blocks ahead)`,
  ...COMMON_OPTIONS,
};
const ANYWAY_OPTION = {
  '--anyway': 'proceed even if the removal would lose grants or deposits that are still being re-shared',
};

export const memberCommand: Command = {
  name: 'member',
  summary: 'list the members, apply to join, and vote on changes',
  description: `
A change of members needs the votes of two administrators from each of more than two thirds of the institutions. One
change is decided at a time, and the nodes then re-share the grants automatically. To replace a lost member, admit
another and remove the lost one. docs/GENESIS.md describes the procedure.`,
  subcommands: [
    {
      name: 'list',
      summary: 'list the members, their fingerprint and the proposals',
      options: { '--peers': `print the "peers" setting for a new member's configuration`, ...COMMON_OPTIONS },
      run: asPerson(list),
    },
    {
      name: 'apply',
      summary: 'write an application to join; needs no running node',
      options: {
        '--dir <directory>': required('the directory that "phr init" created'),
        '--genesis <file>': { ...GENESIS_OPTION, required: true },
        '--out <file>': required('where to write the application'),
        ...JSON_OPTION,
      },
      run: apply,
    },
    {
      name: 'admit',
      summary: 'propose that an applicant joins',
      options: {
        '--application <file>': required('the file from "phr member apply"'),
        '--fingerprint <digits>': required('the 16 digits that the applicant reads out to you'),
        ...PROPOSAL_OPTIONS,
      },
      run: admit,
    },
    {
      name: 'remove',
      summary: 'propose that a member leaves',
      options: {
        '--institution <name>': required('name or node id of the member'),
        ...ANYWAY_OPTION,
        ...PROPOSAL_OPTIONS,
      },
      run: asPerson(remove),
    },
    {
      name: 'adopt',
      summary: 'propose a newer version of the ledger rules',
      description:
        'Proposes a newer version of the ledger rules. "phr member list" shows which nodes are not ready for it.',
      options: {
        '--rules <version>': 'the version (default: the newest that this program knows)',
        ...PROPOSAL_OPTIONS,
      },
      run: asPerson(proposeRulesUpgrade),
    },
    {
      name: 'vote',
      summary: 'vote for a proposal',
      options: {
        '--proposal <id>': required('the id that "phr member list" shows'),
        ...ANYWAY_OPTION,
        ...COMMON_OPTIONS,
      },
      run: asPerson(vote),
    },
  ],
};
