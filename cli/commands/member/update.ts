/** The subcommands that propose, stop and finish an update of a member. */
import { resolve } from 'node:path';
import { fromHex, personIdOf, toHex, type PublicKeys } from '#crypto';
import type { MembershipUpdateBody, MemberUpdate } from '#consensus/ledger';
import { updateFingerprint, type PhrClient } from '#client/sdk';
import { printResult, UsageError, type CommandContext, type ExitCode } from '../../command.ts';
import { announceAddress } from '../../membership/announce-address.ts';
import {
  publicKeysFromText,
  publicKeysTextSchema,
  readJsonFile,
} from '../../membership/institution-entry.ts';
import { PEER_PORT_DEFAULT } from '../init.ts';
import { checkFingerprint, findMember, findOpenProposal, isIdOf } from './lookup.ts';
import { readKeyRequest } from './new-key.ts';
import { minuteText, openProposalJson, plural, proposalDetails, proposalTitle } from './proposal-text.ts';

const FULL_ID = /^[0-9a-f]{64}$/;

export async function proposeKey(client: PhrClient, args: CommandContext): Promise<ExitCode> {
  const body = readKeyRequest(args.options.requiredPath('request'));
  checkFingerprint('request', updateFingerprint(body), args);
  return await propose(client, body, args);
}

export async function proposeAddresses(client: PhrClient, args: CommandContext): Promise<ExitCode> {
  const { id: institution, addresses: current } = await findMember(client, 'institution', args);
  const port = Number(/\/tcp\/(\d+)/.exec(current.join(' '))?.[1] ?? PEER_PORT_DEFAULT);
  const addresses = args.options.list('announce').map((text) => announceAddress(text, port));
  return await propose(client, { institution, change: { kind: 'addresses', addresses } }, args);
}

export async function proposeAdministrators(client: PhrClient, args: CommandContext): Promise<ExitCode> {
  const { options, io } = args;
  const { id: institution, name } = await findMember(client, 'institution', args);
  const appoint = await Promise.all(options.list('administrator').map((text) => keysOf(client, text, args)));
  const roster = await client.consortium.roster({ signal: io.signal });
  const known = roster.find(({ id }) => toHex(id) === toHex(institution))?.administrators.map(personIdOf);
  const suspend = options.list('replace').map((text) => {
    const id = FULL_ID.test(text) ? fromHex(text) : known?.find((one) => isIdOf(text, one));
    if (id === undefined)
      throw new UsageError(`--replace names no administrator of ${name}: see "phr member list"`);
    return id;
  });
  return await propose(client, { institution, change: { kind: 'administrators', appoint, suspend } }, args);
}

async function keysOf(client: PhrClient, fileOrId: string, { io }: CommandContext): Promise<PublicKeys> {
  if (!FULL_ID.test(fileOrId))
    return publicKeysFromText(readJsonFile(resolve(io.cwd, fileOrId), publicKeysTextSchema));
  const applicant = await client.people.find(fromHex(fileOrId), { signal: io.signal });
  if (applicant === undefined)
    throw new UsageError(
      '--administrator names nobody who has applied: give the public file from "phr keys"',
    );
  return applicant.keys;
}

async function propose(
  client: PhrClient,
  body: MembershipUpdateBody,
  args: CommandContext,
): Promise<ExitCode> {
  const { hash } = await client.consortium.update(body, { signal: args.io.signal });
  const proposal = await findUpdate(client, hash, args);
  return printResult(
    args,
    openProposalJson(proposal),
    `proposed: ${proposalTitle(proposal)}\n${proposalDetails(proposal)}`,
  );
}

export async function object(client: PhrClient, args: CommandContext): Promise<ExitCode> {
  const { signal } = args.io;
  await client.signIn({ signal, toObject: true });
  const proposal = await findUpdate(client, args.options.requiredId('proposal'), args);
  await client.consortium.object(proposal.id, { signal });
  const isOpen = (await findOpenProposal(client, proposal.id, args)) !== undefined;
  const status = isOpen ? 'disputed' : 'stopped';
  const advice = isOpen
    ? 'Your account is suspended, so the proposal stays open. Call the other members.\n'
    : '';
  return printResult(
    args,
    { proposal: toHex(proposal.id), status },
    `${status}: ${proposalTitle(proposal)}\n${advice}`,
  );
}

export async function finish(client: PhrClient, args: CommandContext): Promise<ExitCode> {
  const proposal = await findUpdate(client, args.options.requiredId('proposal'), args);
  const { id, update, missing, isWaiting } = proposal;
  if (missing > 0)
    throw new Error(`The proposal needs at least ${plural(missing, 'more vote')}. Nothing was sent.`);
  // Check the clock too, because the newest block of an idle network can be a minute old.
  if (isWaiting && Date.now() < update.finishFromMs)
    throw new Error(`The waiting period ends at ${minuteText(update.finishFromMs)}. Nothing was sent.`);
  const isKey = update.change.kind === 'node-key';
  if (isKey) await checkKeyChange(client, update, args);
  const { height } = await client.consortium.finish(id, { signal: args.io.signal });
  const advice = isKey ? 'Now stop the node, rename node.key.next to node.key, and start it again.\n' : '';
  return printResult(
    args,
    { proposal: toHex(id), status: 'decided', height },
    `finished: ${proposalTitle(proposal)}\n${advice}`,
  );
}

/**
 * Checks that the other members can certify the next blocks alone, and hold enough shares if this member's
 * key is lost.
 */
async function checkKeyChange(
  client: PhrClient,
  { institution, change }: MemberUpdate,
  { options, io }: CommandContext,
): Promise<void> {
  const { signal } = io;
  const { validators, quorum } = await client.status({ signal });
  const others = validators.filter(
    ({ id, connected, self }) => (connected || self) && id !== toHex(institution),
  );
  if (others.length < quorum)
    throw new Error(
      `The change needs ${quorum} other members to be reachable, but only ${others.length} are. Nothing was sent.`,
    );
  if (change.kind !== 'node-key' || !change.isLost || options.flag('anyway')) return;
  const { waiting, needingAll } = await client.consortium.departure(institution, { signal });
  if (waiting + needingAll > 0)
    throw new Error(
      `Grants or deposits that cannot be opened without the lost key: ${waiting + needingAll}. Nothing was sent. ` +
        'Give --anyway if the key cannot be found; their owners must then create them again.',
    );
}

async function findUpdate(client: PhrClient, id: Uint8Array, args: CommandContext) {
  const proposal = await findOpenProposal(client, id, args);
  if (proposal?.kind !== 'update')
    throw new UsageError(
      '--proposal is not an open proposal of a new key, address or administrator: see "phr member list"',
    );
  return proposal;
}
