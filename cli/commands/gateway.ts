import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  EXIT,
  numberOption,
  requiredOption,
  textOption,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { admitGateway, inviteGateway } from './gateway-invite.ts';
import { readPassphrase } from '../files/passphrase-file.ts';
import { PERSON_OPTIONS } from '../connect.ts';

const PORT_DEFAULT = 7_480;
const NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;

interface GatewayPaths {
  readonly directory: string;
  readonly passphrase: string;
}

function gatewayPaths({ values, io }: CommandArgs): GatewayPaths {
  const directory = resolve(io.cwd, requiredOption(values, 'data'));
  return {
    directory,
    passphrase: readPassphrase(resolve(io.cwd, requiredOption(values, 'passphrase-file'))),
  };
}

/** Loaded when it is used: no other command pays for an MQTT client. */
const load = async () => await Promise.all([import('#client/gateway'), import('#crypto/native')]);

/** The name of an enrolment; undefined when none was given. */
function enrolmentOption({ values }: CommandArgs): string | undefined {
  const name = textOption(values, 'enrolment');
  if (name !== undefined && !NAME.test(name))
    throw new UsageError('--enrolment takes lowercase letters, digits and -');
  return name;
}

async function enrol(args: CommandArgs): Promise<ExitCode> {
  const { values, io } = args;
  const [
    [{ enrolGateway, DEFAULT_ENROLMENT }, { createNativeBackend }],
    { readSmallTextFile, writeNewPrivateFile },
  ] = await Promise.all([load(), import('../files/small-file.ts')]);
  const name = enrolmentOption(args);
  const answer = await enrolGateway({
    ...gatewayPaths(args),
    ...(name === undefined ? {} : { name }),
    backend: await createNativeBackend(),
    code: readSmallTextFile(resolve(io.cwd, requiredOption(values, 'code'))),
    nowMs: Date.now(),
  });
  writeNewPrivateFile(resolve(io.cwd, requiredOption(values, 'answer')), `${answer}\n`);
  io.out(
    `enrolled here as ${name ?? DEFAULT_ENROLMENT}; give the answer to the patient’s client\na gateway that runs takes the enrolment up by itself\n`,
  );
  return EXIT.ok;
}

async function list({ values, io }: CommandArgs): Promise<ExitCode> {
  const [{ listEnrolments }] = await load();
  const directory = resolve(io.cwd, requiredOption(values, 'data'));
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new UsageError('--data names no folder of a gateway');
  const enrolments = listEnrolments(directory);
  if (enrolments.length === 0) io.out('nobody is enrolled here\n');
  const width = Math.max(0, ...enrolments.map(({ name }) => name.length));
  for (const { name, patient, nodeUrl, isWithdrawn } of enrolments) {
    const facts = patient === null ? 'damaged' : `patient ${patient.slice(0, 16)}  ${nodeUrl}`;
    io.out(`${name.padEnd(width)}  ${facts}${isWithdrawn ? '  withdrawn, not all is sent yet' : ''}\n`);
  }
  return enrolments.some(({ patient }) => patient === null) ? EXIT.degraded : EXIT.ok;
}

async function run(args: CommandArgs): Promise<ExitCode> {
  const { values, io } = args;
  const [{ Gateway, openEnrolments, openGatewayEnrolment }, { createNativeBackend }] = await load();
  const segmentSeconds = numberOption(values, 'segment-seconds', { min: 1, max: 3_600 });
  const quietMinutes = numberOption(values, 'quiet-minutes', { min: 1, max: 1_440 });
  const mqttUrl = textOption(values, 'mqtt');
  const port = numberOption(values, 'port', { min: 0, max: 65_535 }) ?? PORT_DEFAULT;
  const place = { ...gatewayPaths(args), members: textOption(values, 'members') };
  const backend = await createNativeBackend();
  const { homes, leftOut } = await openEnrolments({ ...place, backend });
  const say = (event: string, facts: object): void => io.err(`${JSON.stringify({ event, ...facts })}\n`);
  for (const { name, error } of leftOut) say('left-out', { enrolment: name, ...failureLogFields(error) });
  const gateway = new Gateway({
    homes,
    leftOut: leftOut.map(({ name }) => name),
    backend,
    port,
    ...(mqttUrl === undefined ? {} : { mqttUrl }),
    ...(segmentSeconds === undefined ? {} : { segmentMs: segmentSeconds * 1000 }),
    ...(quietMinutes === undefined ? {} : { quietMs: quietMinutes * 60_000 }),
    open: (name) => openGatewayEnrolment({ ...place, backend, name }),
    onEnrolment: ({ kind, ...facts }) =>
      say(kind, 'error' in facts ? { enrolment: facts.enrolment, ...failureLogFields(facts.error) } : facts),
    onFailure: (error, enrolment) => say('failure', { enrolment, ...failureLogFields(error) }),
  });
  const opened = await gateway.start();
  const enrolments = homes.map(({ name }) => name);
  io.out(`${JSON.stringify({ event: 'started', port: opened, enrolments })}\n`);
  try {
    if (!io.signal.aborted)
      await new Promise<void>((done) => io.signal.addEventListener('abort', () => done(), { once: true }));
    return gateway.leftOut.length === 0 ? EXIT.ok : EXIT.degraded;
  } finally {
    await gateway.stop();
  }
}

/** Code and facts of a failure of ours; of any other its message, which comes from this machine. */
function failureLogFields(error: unknown): { code: string; message: string } {
  const code = error instanceof Error && 'code' in error ? String(error.code) : 'internal';
  return { code, message: error instanceof Error ? error.message : '' };
}

/** The secrets of an enrolment's sources, as often as they were withdrawn. */
async function openSecrets(args: CommandArgs) {
  const [{ sourceAddress, openGatewayEnrolment, SourceEpochs, SourceSecrets }, { createNativeBackend }] =
    await load();
  const name = enrolmentOption(args);
  const home = await openGatewayEnrolment({
    ...gatewayPaths(args),
    ...(name === undefined ? {} : { name }),
    backend: await createNativeBackend(),
  });
  const epochs = new SourceEpochs(home.directory, home.keys.root);
  const secrets = new SourceSecrets(home.keys.root, (source) => epochs.epochOf(source));
  return { epochs, secrets, address: (source: string) => sourceAddress(home.name, source) };
}

function sourceName({ values }: CommandArgs): string {
  const name = requiredOption(values, 'name');
  if (!NAME.test(name)) throw new UsageError('--name takes lowercase letters, digits and -');
  return name;
}

async function source(args: CommandArgs): Promise<ExitCode> {
  const name = sourceName(args);
  const [{ readingsTopic, authenticateMqttMessage }] = await load();
  const { secrets, address } = await openSecrets(args);
  const [secret, topic] = [secrets.secretOf(name), readingsTopic(address(name))];
  // Without a reading: what a device's code is checked against writes nothing when somebody sends it.
  const example = Buffer.from(
    authenticateMqttMessage(secret, topic, Buffer.from('{"readings":[]}')),
  ).toString();
  const line = { source: address(name), secret, topic, example };
  args.io.out(`${JSON.stringify(line)}\n`);
  return EXIT.ok;
}

/** With --name the secret of a source; without, a whole enrolment. */
async function withdraw(args: CommandArgs): Promise<ExitCode> {
  const { values, io } = args;
  const enrolment = enrolmentOption(args);
  if (textOption(values, 'name') === undefined) {
    if (enrolment === undefined)
      throw new UsageError('--name <source> or --enrolment <name> says what to withdraw');
    return await withdrawWhole(args, enrolment);
  }
  const name = sourceName(args);
  const { epochs, address } = await openSecrets(args);
  epochs.withdraw(name);
  io.out(
    `the secret of ${address(name)} is worth nothing from now on; "phr gateway source" prints its new one\n`,
  );
  return EXIT.ok;
}

async function withdrawWhole({ values, io }: CommandArgs, enrolment: string): Promise<ExitCode> {
  const [{ withdrawEnrolment }] = await load();
  const isGivenUp = values['give-up'] === true;
  const directory = resolve(io.cwd, requiredOption(values, 'data'));
  const result = withdrawEnrolment(directory, enrolment, isGivenUp ? 'give-up' : 'send-first');
  io.out(`${enrolment} is withdrawn: from now on nothing is taken for it\n`);
  if (result.kind === 'running')
    io.out(
      isGivenUp
        ? 'the gateway that runs destroys its keys, and says in its log how many readings were lost by that\n'
        : 'the gateway that runs sends what it has, then destroys the keys and says so in its log\n',
    );
  else if (result.kind === 'waits')
    io.out(
      `${countOf(result.readings)} not sent yet: start the gateway; it sends them, then destroys the keys\nwith --give-up they are lost, and the keys are destroyed now\n`,
    );
  else if (result.givenUp === 0) io.out('everything was sent; its keys are destroyed\n');
  else io.out(`its keys are destroyed; ${countOf(result.givenUp)} not sent and are lost\n`);
  return EXIT.ok;
}

const countOf = (readings: number): string =>
  readings === 1 ? '1 reading was' : `${readings} readings were`;

async function simulate(args: CommandArgs): Promise<ExitCode> {
  const { values, io } = args;
  const { runGatewayLoad } = await import('#client/gateway');
  const { secrets, address } = await openSecrets(args);
  const port = numberOption(values, 'port', { min: 1, max: 65_535 }) ?? PORT_DEFAULT;
  const report = await runGatewayLoad({
    url: `http://127.0.0.1:${port}`,
    secretOf: (name) => secrets.secretOf(name),
    addressOf: address,
    wearables: numberOption(values, 'wearables', { min: 1, max: 1_000 }) ?? 1,
    hz: numberOption(values, 'hz', { min: 1, max: 100 }) ?? 1,
    seconds: numberOption(values, 'seconds', { min: 1, max: 86_400 }) ?? 60,
    seed: numberOption(values, 'seed', { min: 0, max: 999_999_999 }) ?? 1,
    startMs: Date.now(),
    signal: io.signal,
  });
  io.out(`${JSON.stringify(report)}\n`);
  return report.accepted === report.sent ? EXIT.ok : EXIT.degraded;
}

const SUBCOMMANDS: Readonly<Record<string, (args: CommandArgs) => Promise<ExitCode>>> = {
  invite: inviteGateway,
  enrol,
  admit: admitGateway,
  list,
  run,
  source,
  withdraw,
  simulate,
};

export const gatewayCommand: Command = {
  name: 'gateway',
  summary: 'run a device gateway for one patient or a ward: readings in, encrypted records out',
  usage: '<step> [options]',
  help: `
A gateway takes readings of wearables, encrypts them in segments and writes them into its own lanes. It holds writer kits
alone: it can open and search nothing. Enrolment takes three steps and two texts:

  invite    at the patient: --node <url> --genesis <file> (--account <name> | --keystore <file> | --vault <file>)
            --passphrase-file <file>, or --recovery-code-file <file> in place of both, and --code <new file>
  enrol     at the gateway: --data <directory> --passphrase-file <file> --code <file> --answer <new file>
            [--enrolment <name>]: a name such as bed-12 for each patient of a gateway that serves several
  admit     at the patient: as invite, with --code <file> --answer <file> [--months <n>]; the code is used up
            [--categories <name>,...]: what it may write, such as laboratory; vital-signs unless given

  run       --data <directory> --passphrase-file <file> [--port <n>] [--mqtt <url>]
            [--segment-seconds <n>]: readings of a segment while somebody looks at the patient; 120 unless given
            [--quiet-minutes <n>]: while nobody does; 360 unless given. An unusual value goes out at once
            [--members <fingerprint> | --members trust-node]: confirms the current members if the log says
            members-unconfirmed; the gateway remembers them
            http: POST /v1/readings on 127.0.0.1:${PORT_DEFAULT}, with phr-source and authorization: Bearer <secret>
            mqtt: (mqtts, or a broker on this machine) QoS 1 on phr/<source>/readings, as <code>.<message>
            docs/DEVICES.md describes both, with an example to check a device's code against
  list      --data <directory>: who is enrolled here
  source    --data <directory> --passphrase-file <file> [--enrolment <name>] --name <source>: its address, secret,
            topic and an MQTT message without readings as an example, as one line of JSON; in an enrolment with a name the address is <name>/<source>
  withdraw  as source: its secret, lost with a device, is refused from the next message on
  withdraw  --data <directory> --enrolment <name> [--give-up]: a whole enrolment (the one without a name is called
            default). What was taken is sent first, then its keys are destroyed; with --give-up they are destroyed at
            once, and readings that were not sent are lost, and counted
  simulate  as run, with [--enrolment <name>] [--wearables <n>] [--hz <n>] [--seconds <n>] [--seed <n>]: seeded
            wearables in real time

A gateway that runs takes up a new enrolment, and ends a withdrawn one, within seconds: see the lines of JSON that it
writes. Over MQTT the answer of the gateway is on phr/<source>/answers: a device keeps its readings until it is there.`,
  options: {
    ...PERSON_OPTIONS,
    'give-up': { type: 'boolean' },
    ...Object.fromEntries(
      [
        'code',
        'answer',
        'months',
        'categories',
        'data',
        'port',
        'mqtt',
        'segment-seconds',
        'quiet-minutes',
        'name',
        'enrolment',
        'wearables',
        'hz',
        'seconds',
        'seed',
      ].map((name) => [name, { type: 'string' as const }]),
    ),
  },
  positionals: { min: 1, max: 1 },
  async run(args) {
    const [verb = ''] = args.positionals;
    const step = Object.hasOwn(SUBCOMMANDS, verb) ? SUBCOMMANDS[verb] : undefined;
    if (step === undefined) throw new UsageError(`no step "${verb.slice(0, 32)}"`);
    return await step(args);
  },
};
