import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  Options,
  allCommands,
  buildProgram,
  phrCommandLine,
  runCommandLine,
  type CliIo,
  type Command,
} from '#cli';
import { configSchema, listSettings } from '#node/config';
import { obtainPassphrase } from '../../../cli/passphrase.ts';
import { phr } from './run-phr.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const line = phrCommandLine(() => Promise.reject(new Error('no node in this test')));
afterEach(() => vi.unstubAllEnvs());

/** The option values with which `phr` would run a command. */
async function parse(text: string, errors: string[] = []): Promise<unknown> {
  let parsed: unknown;
  const recording = (command: Command): Command => ({
    ...command,
    subcommands: command.subcommands?.map(recording),
    run: ({ options }) => {
      parsed = options.values;
      return 0;
    },
  });
  const io = {
    out: () => {},
    err: (said: string) => void errors.push(said),
    cwd: '/',
    signal: new AbortController().signal,
  };
  await runCommandLine({ ...line, commands: line.commands.map(recording) }, text.split(' '), io);
  return parsed ?? errors[0];
}

describe('options', () => {
  it('accepts options before or after the subcommand', async () => {
    const values = { emergency: 'e', out: 'list', keyword: ['a', 'b'], json: true };
    expect(await parse('emergency open --emergency e --out list --keyword a --keyword=b --json')).toEqual(
      values,
    );
    expect(await parse('emergency --out list --keyword a --json open --emergency e --keyword b')).toEqual(
      values,
    );
  });

  it("accept a sibling subcommand's option for backward compatibility, but hide it from help", async () => {
    expect(await parse('backup create --config c --backup b --yes')).toMatchObject({ backup: 'b' });
    expect((await phr(['backup', 'create', '--help'])).out).not.toContain('--yes');
    expect(await parse('backup create --config c --backup b --peers')).toContain("unknown option '--peers'");
  });

  it.each([
    ['team add p --dry-run', 'team merge'],
    ['team --dry-run patients --fill', 'team merge'],
    ['share add-late g --from 2015-01', 'share view'],
    ['share allow e --delegate d', 'share view'],
    ['audit save --out o --to 9', 'audit export'],
    ['backup create --config c --backup b --height 9', 'backup restore'],
    ['emergency countersign --emergency e --minutes 5', 'emergency ask'],
    ['gateway invite --code c --months 1', 'gateway admit'],
    ['gateway withdraw --data d --patient p', 'gateway invite'],
    ['member finish --proposal p --fingerprint 1', 'member admit'],
    ['outbox send --patient p', 'outbox add'],
  ])('"%s" does nothing, because only "%s" would respect the limit', async (text, owner) => {
    expect(await parse(text)).toContain(`is an option of "phr ${owner}", not of this command`);
  });

  it.each([
    ['audit verify --genesis g f --account anna', 'account'],
    ['backup create --config c --backup b --yes', 'yes'],
    ['gateway admit --code c --answer a --patient p', 'patient'],
    ['share list --from 2015-01', 'from'],
  ])('"%s" runs, with a warning about --%s', async (text, name) => {
    const said: string[] = [];
    expect(await parse(text, said)).toHaveProperty(name);
    expect(said).toEqual([expect.stringContaining(`Warning: --${name} is ignored`)]);
  });

  it('an option that needs a value does not consume the next option', async () => {
    expect(await parse('init --name n --dir --devnet')).toContain('--dir needs a value');
    expect(await parse('upload --title=--draft f')).toEqual({ title: '--draft' });
  });

  it.each([
    ['stauts', 'did you mean status?'],
    ['member vot', 'did you mean vote?'],
    ['member vote --proposel 1', 'did you mean --proposal?'],
    ['member vote', 'phr member vote: --proposal is missing'],
    ['genesis --network n --time 2026-01-01 --out o a b c', 'entries of 4 to 64 institutions, not 3'],
    ['genesis --pilot --network n --time 2026-01-01 --out o a', 'two or three institutions, not 1'],
    ['genesis --pilot --network n --time 2026-01-01 --out o a b c d', 'two or three institutions, not 4'],
  ])('"%s" reports "%s"', async (text, answer) => {
    expect(await phr(text.split(' '))).toMatchObject({
      code: 2,
      out: '',
      err: expect.stringContaining(answer),
    });
  });
});

describe('defaults from the environment', () => {
  it('uses environment defaults unless the command line gives the option or another sign-in method', async () => {
    vi.stubEnv('PHR_NODE_URL', 'n');
    vi.stubEnv('PHR_ACCOUNT', 'anna');
    vi.stubEnv('PHR_KEYSTORE', '');
    expect(await parse('member list')).toEqual({ node: 'n', account: 'anna' });
    expect(await parse('member --node m list --vault v')).toEqual({ node: 'm', vault: 'v' });
    expect(await parse('recover --config c')).toEqual({ config: 'c', account: 'anna' });
    expect(await parse('open --node m --vault v')).toEqual({ node: 'm', vault: 'v' });
  });

  it('are never used as the passphrase for new keys', async () => {
    vi.stubEnv('PHR_PASSPHRASE_FILE', 'p');
    expect(await parse('keys --out o --public q')).toEqual({ out: 'o', public: 'q' });
  });

  it('does not treat these variables as node settings or as misspelt settings', async () => {
    const variables = allCommands(buildProgram(line)).flatMap(({ options }) =>
      options.flatMap(({ envVar }) => envVar ?? []),
    );
    expect(variables).toContain('PHR_NODE_URL');
    expect(listSettings(configSchema).filter(({ variable }) => variables.includes(variable))).toEqual([]);
    const folder = mkdtempSync(join(tmpdir(), 'phr-options-'));
    const file = join(folder, 'config.json');
    writeFileSync(
      file,
      JSON.stringify({ name: 'north', listen: ['/ip4/127.0.0.1/tcp/9'], api: { port: 1 } }),
    );
    for (const variable of variables) vi.stubEnv(variable, file);
    const result = await phr(['config', 'show']);
    rmSync(folder, { recursive: true });
    expect(result).toMatchObject({ code: 0, err: '' });
  });
});

describe('errors under --json', () => {
  it.each([
    ['status --config /absent.json --json', 'config-unreadable', 1],
    ['explain nothing --json', 'failed', 1],
    ['status --json', 'usage', 2],
    ['status --cofnig x --json', 'usage', 2],
    ['stauts --json', 'usage', 2],
    ['member --json', 'usage', 2],
  ])('"%s" writes one object with the code %s', async (text, code, exitCode) => {
    const result = await phr(text.split(' '), { columns: 40 });
    expect([result.code, result.out]).toEqual([exitCode, '']);
    expect(JSON.parse(result.err)).toMatchObject({ error: { code, exitCode, message: expect.any(String) } });
  });
});

it('JSON output keeps the control characters of a text, as escapes', async () => {
  const { err } = await phr(['O\u0092Brien', '--json']);
  expect(err).toContain(String.raw`O\u0092Brien`);
});

describe('the passphrase prompt', () => {
  const GOOD = 'seven quiet lanterns';
  async function type(answers: string[], isNew: boolean) {
    const said: string[] = [];
    const io = {
      askSecret: () => Promise.resolve(answers.shift()),
      err: (text: string) => void said.push(text.trim()),
    } as CliIo;
    return {
      passphrase: await obtainPassphrase(
        { options: new Options({}, '/'), io },
        { label: 'Passphrase', isNew },
      ),
      said,
    };
  }

  it('asks once for an existing passphrase, and normalizes it like one read from a file', async () => {
    expect(await type([`\uFB01ve ${GOOD}`], false)).toEqual({ passphrase: `five ${GOOD}`, said: [] });
  });

  it('asks twice for a new passphrase, and gives up after three attempts', async () => {
    expect(await type(['short', GOOD, `${GOOD}!`, GOOD, GOOD], true)).toEqual({
      passphrase: GOOD,
      said: ['a passphrase needs at least 12 characters', 'the passphrases do not match'],
    });
    await expect(type(['a', 'b', 'c', GOOD, GOOD], true)).rejects.toThrow('after 3 attempts');
  });

  it('names the option to use when there is no terminal', async () => {
    expect(await phr(['keys', '--out', 'absent/k', '--public', 'absent/p'])).toMatchObject({
      code: 2,
      err: expect.stringContaining('--passphrase-file is missing, and there is no terminal'),
    });
  });
});

describe('completion in bash', () => {
  it.each([
    ['phr sta', 'start status'],
    ['phr member --json ad', 'admit adopt'],
    ['phr backup create --s', '--since'],
    ['phr export --format b', 'bundle bulk'],
    ['phr completion z', 'zsh'],
    // When there are no suggestions, bash completes file names.
    ['phr status --config s', ''],
  ])('completes "%s" with "%s"', async (text, offered) => {
    const { out } = await phr(['completion', 'bash']);
    const input = `${out}\nCOMP_WORDS=(${text}); COMP_CWORD=${text.split(' ').length - 1}; _phr; echo "\${COMPREPLY[*]}"`;
    expect(execFileSync('bash', { input, encoding: 'utf8' }).trim()).toBe(offered);
  });
});

describe('an options file', () => {
  const withFile = async (text: string, words = 'fhir') => {
    const folder = scratchDirectory();
    writeFileSync(join(folder, 'options.json'), text);
    return { folder, values: await parse(`${words} --options ${folder}/options.json`) };
  };

  it('ranks between the command line and the environment, and has paths relative to itself', async () => {
    vi.stubEnv('PHR_KEYSTORE', 'mine').stubEnv('PHR_GENESIS', 'other');
    const text = '\uFEFF{"data": "d", "public-url": "u", "port": 1, "genesis": "g", "account": "a"}';
    const { folder, values } = await withFile(text, 'gateway serve --port 2');
    expect(values).toMatchObject({ data: `${folder}/d`, genesis: `${folder}/g`, port: '2', account: 'a' });
    expect(values).not.toHaveProperty('keystore');
    expect((await withFile(text, 'gateway serve --vault v')).values).not.toHaveProperty('account');
  });

  it.each([
    ['a passphrase', 'is not JSON'],
    ['[]', 'is not a JSON object'],
    ['{"__proto__": {}}', 'unknown option'],
    ['{"options": "more.json"}', 'unknown option'],
    ['{"port": [1, 2]}', '"port" takes a number'],
    ['{"hl7-allow": [null]}', '"hl7-allow" takes a number'],
    ['{"index": ""}', '"index" takes a number'],
  ])('is refused if it holds %s', async (text, issue) => {
    expect((await withFile(text)).values).toContain(issue);
  });
});
