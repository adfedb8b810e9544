/** The part of `pg` that the benchmark uses. The package has no declarations of its own. */
declare module 'pg' {
  export class Client {
    constructor(config: { host: string; port: number; user: string; password: string });
    connect(): Promise<void>;
    query(text: string, values?: unknown[]): Promise<{ rows: Record<string, unknown>[] }>;
    end(): Promise<void>;
  }
}
