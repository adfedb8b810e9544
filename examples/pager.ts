/**
 * A doctor's pager. It prints her worklist and each new item, and sends her answers: type an item's number and a text.
 * Run: `node pager.ts <node> <genesis file> <account> <passphrase file> [members]`. pager.test.ts needs no server.
 * With a second factor, give a keystore, whose name ends in `.keystore`, in place of the account.
 */
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Resource } from '@medplum/fhirtypes';
import {
  connect,
  derivePersonKeys,
  nobleBackend,
  unwrapRoot,
  type PhrClient,
  type TypedClient,
  type WorkItem,
} from 'phr-mesh';
import { directoryStore } from 'phr-mesh/node';

export class Pager {
  readonly #doctor: TypedClient<Resource>;
  readonly #print: (line: string) => void;
  readonly #shown: WorkItem[] = [];
  /** The shown items whose charts did not open. Each refresh tries them again. */
  readonly #withoutDetails = new Set<WorkItem>();
  /** The newest message that each item has shown, so that an answer does not close a later one. */
  readonly #lastRead = new Map<WorkItem, Uint8Array>();

  constructor(doctor: PhrClient, print: (line: string) => void) {
    this.#doctor = doctor as TypedClient<Resource>;
    // Other people wrote these texts, so they must not control the terminal.
    this.#print = (line) => print(line.replaceAll(/\p{Cc}/gu, ' '));
  }

  /** Prints the worklist, and keeps watching until `doctor.stop()`. */
  async start(): Promise<void> {
    await this.#doctor.start(async (event) => {
      if (event.kind === 'patients' || event.kind === 'time') await this.#refresh();
      if (event.kind === 'connection') this.#print(`The connection is ${event.state}.`);
      if (event.kind === 'error') this.#print(`Will try again: ${String(event.error)}`);
    });
  }

  async answer(number: number, text: string): Promise<void> {
    const item = this.#shown[number - 1];
    const answers = item && this.#lastRead.get(item);
    if (!item || !answers) throw new Error('Begin with the number of a message.');
    await this.#doctor.messages.send(this.#chartOf(item), { text, answers });
    this.#print(`Sent to ${item.person.name}.`);
  }

  async #refresh(): Promise<void> {
    const { items, held, complete } = await this.#doctor.worklist.list();
    if (held?.urgent) this.#print(`URGENT Held HL7 messages with an urgent result: ${held.urgent}`);
    if (!complete) this.#print('Not everything could be checked, so items may be missing.');
    for (const item of items) {
      const shown = this.#shown.find(({ id }) => id === item.id);
      if (!shown || this.#withoutDetails.has(shown)) await this.#show(shown ?? item);
    }
  }

  async #show(item: WorkItem): Promise<void> {
    const isRetry = this.#withoutDetails.delete(item);
    const number = isRetry ? this.#shown.indexOf(item) + 1 : this.#shown.push(item);
    const heading = `${number}. ${item.isUrgent ? 'URGENT ' : ''}${item.person.name}: ${item.text}`;
    if (!isRetry) this.#print(heading);
    try {
      const details = await this.#details(item);
      if (isRetry) this.#print(heading);
      for (const line of details) this.#print(`   ${line}`);
    } catch (error) {
      // One chart that does not open must not hold back the other items.
      this.#withoutDetails.add(item);
      if (!isRetry) this.#print(`   No details: ${String(error)}`);
    }
  }

  async #details(item: WorkItem): Promise<string[]> {
    if (item.kind === 'urgent-value') {
      const { entries } = await this.#chartOf(item).search({ type: 'Patient' });
      const contacts = entries.flatMap(({ resource }) => resource.telecom ?? []);
      return contacts.flatMap(({ system, value }) => (system === 'phone' && value ? `Call ${value}` : []));
    }
    if (item.kind !== 'message') return [];
    const { messages, complete } = await this.#doctor.messages.conversation(this.#chartOf(item));
    const newest = messages.at(-1);
    if (newest) this.#lastRead.set(item, newest.id);
    const waiting = messages.filter(({ isWaiting }) => isWaiting).map(({ text }) => `"${text}"`);
    return complete ? waiting : [...waiting, 'Some messages may be missing.'];
  }

  #chartOf({ patient, grant }: WorkItem) {
    return this.#doctor.chart(grant ? { grant } : { patient });
  }
}

if (process.argv[1] === import.meta.filename) {
  const [node = '', genesisFile = '', name = '', passphraseFile = '', members] = process.argv.slice(2);
  const [passphrase = ''] = new TextDecoder().decode(readFileSync(passphraseFile)).split(/\r?\n/);
  const root = name.endsWith('.keystore') && (await unwrapRoot({ wrapped: readFileSync(name), passphrase }));
  const doctor = await connect({
    node,
    genesis: readFileSync(genesisFile), // from a source that you trust
    ...(root
      ? { keys: derivePersonKeys(nobleBackend, root) }
      : { unlock: { kind: 'passphrase', name, passphrase } }),
    members, // needed once institutions have joined or left: see docs/SDK.md
    offlineStore: directoryStore('pager-data'),
  });
  const pager = new Pager(doctor, console.log);
  await pager.start();
  for await (const line of createInterface({ input: process.stdin })) {
    const [number, ...words] = line.split(' ');
    await pager
      .answer(Number(number), words.join(' '))
      .catch((error: unknown) => console.error(String(error)));
  }
  await doctor.stop();
}
