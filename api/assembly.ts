/**
 * This file puts the API of a node together as far as it needs no socket: what all parts share, and what happens to a request from
 * its head on. The server puts it on a port; the simulator calls it directly.
 */

import type { IncomingMessage } from "node:http";
import express from "express";
import type { KeyholdService } from "../src/service/service.ts";
import { createApp } from "./app.ts";
import type { Authentication } from "./auth/authenticate.ts";
import { JwtConnections } from "./auth/jwt-connections.ts";
import type { ApiContext, ApiLimits, Logger } from "./context.ts";
import type { Contract } from "./contract/contract.ts";
import { type Problem, problemReply } from "./contract/problem.ts";
import { bindEtcdFace } from "./etcd/face.ts";
import { createAdmission } from "./http/connection-errors.ts";
import { preflightReply } from "./http/cors.ts";
import { createHostCheck } from "./http/hosts.ts";
import { type AppResponse, createNativeClasses, type NativeClasses } from "./http/native-classes.ts";
import type { Pages } from "./http/page-files.ts";
import { LoadShedding } from "./limits/load-shedding.ts";
import { Places } from "./limits/places.ts";
import { PrincipalBudgets } from "./limits/principal-budgets.ts";
import { Resumptions } from "./limits/resumptions.ts";
import { Slices } from "./limits/slices.ts";
import type { Metrics } from "./metrics/registry.ts";
import type { ApiPorts } from "./ports.ts";
import { Answers } from "./rest/answers.ts";
import { BodyBudget } from "./rest/body-budget.ts";
import { createBulkTurns } from "./rest/bulk-turns.ts";
import { fewAtOnce } from "./rest/few-at-once.ts";
import { createResponder } from "./rest/respond.ts";
import { TargetSets } from "./watch/target-sets.ts";

/** What the API of a node is made of. */
export type AssemblyOptions = {
  readonly service: KeyholdService;
  readonly ports: ApiPorts;
  /** keyhold.yaml, parsed, and compiled from it. */
  readonly document: object;
  readonly contract: Contract;
  readonly metrics: Metrics;
  readonly logger: Logger;
  readonly limits: ApiLimits;
  /** The files of our pages, by their path; default: none. */
  readonly pages?: Pages;
  /** Whether callers must say who they are. */
  readonly auth: Authentication;
  /** Whether clients of etcd are served as well; default: no. */
  readonly etcdFace?: boolean;
  /** Names by which clients may call this node besides its own addresses: `name` or `name:port`. */
  readonly hostNames: readonly string[];
  /** Advice when this node may never find a leader, for `/readyz`; undefined when there is none. */
  readonly noLeaderAdvice: () => string | undefined;
  readonly certificateDaysLeft: () => number | null;
  readonly hasPeerCertificate: boolean;
  /** Requests that have arrived and were not read yet; default: none ever wait. */
  readonly unread?: () => number;
  /** Called with every unexpected error. */
  readonly onInternalError: (error: unknown) => void;
};

/** The API of a node, to be put on a server. */
export type Assembly = {
  readonly context: ApiContext;
  /** The classes of which the server makes requests and responses. */
  readonly classes: NativeClasses;
  /** Checks every request before anything else handles it: a problem refuses it, null lets it pass. */
  readonly admit: (request: IncomingMessage) => Problem | null;
  /** Answers one request; with `refusal` if one is given and the request has no other fault. */
  handle(request: IncomingMessage, response: AppResponse, refusal: Problem | null): void;
  /** From now on every answer is the last on its connection, and no watch or wait is begun. */
  beginClosing(): void;
  /** Stops the timers. To be called when the last answer is written or given up. */
  close(): void;
};

/** Milliseconds between two looks at how much principals were sent. */
const meterMs = 1_000;

/** The API of one node, without a port. It has timers until `close`. */
export function assembleApi(options: AssemblyOptions): Assembly {
  const { service, ports, document, metrics, logger, limits } = options;
  const slicing = { sliceMs: limits.watch.sliceMs, nowMs: ports.clock.monotonicMs, soon: ports.turns.soon };
  const slices = new Slices(slicing);
  const answers = new Answers(limits.answers, logger, { timers: ports.timers, slices });
  const { principals } = limits;
  const budgets = new PrincipalBudgets(principals, ports.clock.monotonicMs);
  const stopMetering = principals.bytesPerSecond > 0 ? ports.timers.every(meterMs, () => budgets.tick()) : () => undefined;
  let closing = false;
  const context: ApiContext = {
    service,
    ports,
    contract: options.contract,
    document,
    pages: options.pages ?? new Map(),
    responder: createResponder({ service, ports, metrics, logger, answers, closing: () => closing }),
    answers,
    slices,
    resumptions: { callers: new Resumptions(slicing), streams: new Resumptions(slicing) },
    bodies: new BodyBudget(limits.bodies, ports.clock.monotonicMs),
    targetSets: new TargetSets(limits.watch.targetCharactersMax),
    wideTransactions: fewAtOnce(ports),
    bulkTurns: createBulkTurns(ports, () => service.status().pendingProposals),
    budgets,
    shedding: new LoadShedding(limits.shedding, { ...ports, unread: options.unread ?? (() => 0) }),
    watches: new Places({
      all: { limit: "watchesPerNode", max: limits.watch.watchesMax },
      each: { limit: "watchesPerPrincipal", max: principals.watchesMax },
    }),
    waiters: new Places({
      all: { limit: "waitersPerNode", max: limits.waitersMax },
      each: { limit: "waitersPerPrincipal", max: principals.waitersMax },
    }),
    metrics,
    logger,
    limits,
    auth: options.auth,
    jwts: ports.verifyJwt && new JwtConnections(ports.verifyJwt, ports),
    closing: () => closing,
    endless: new Set(),
    noLeaderAdvice: options.noLeaderAdvice,
    certificateDaysLeft: options.certificateDaysLeft,
    hasPeerCertificate: options.hasPeerCertificate,
    version: (options.document as { readonly info: { readonly version: string } }).info.version,
    onInternalError: options.onInternalError,
  };
  const app = express();
  const classes = createNativeClasses(app, ports.clock);
  const routes = createApp(app, context, options.etcdFace === true ? [bindEtcdFace] : []);
  const admit = createAdmission(context, createHostCheck({ names: options.hostNames, ownUrl: () => ownUrlOf(service) }));
  return {
    context,
    classes,
    admit,
    handle(request, response, refusal) {
      const refused = admit(request) ?? refusal;
      if (refused === null) {
        const preflight = preflightReply(request);
        if (preflight === undefined) routes(request, response);
        else context.responder.send(response, preflight);
        return;
      }
      response.shouldKeepAlive = false;
      context.responder.send(response, problemReply(refused));
    },
    beginClosing() {
      closing = true;
      for (const end of context.endless) end();
    },
    close() {
      answers.close();
      context.jwts?.close();
      stopMetering();
    },
  };
}

/** This node's API URL in the membership. */
function ownUrlOf(service: KeyholdService): string | undefined {
  const { nodeId, members } = service.status();
  return members.find((member) => member.id === nodeId)?.address.apiUrl;
}
