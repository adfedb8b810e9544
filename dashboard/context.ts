/** Koa's types, narrowed to this server. Koa allows HTTP/2 too, but our listeners speak only HTTP/1. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type Koa from 'koa';

export interface HttpFields {
  req: IncomingMessage;
  res: ServerResponse;
  /** Set by the router, for a route with parameters. */
  params?: Record<string, string>;
}

export type Context = Koa.Context<Koa.DefaultState, HttpFields>;
export type Middleware = Koa.Middleware<Koa.DefaultState, HttpFields>;
