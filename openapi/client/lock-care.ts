/**
 * This file is what people and programs do about the locks of others: look at them, ask for them, and take them away.
 */
import type { LockClient } from "./locks.ts";
import { present } from "./options.ts";
import { ok } from "./result.ts";
import type { Transport } from "./transport.ts";

/** Makes these parts of the lock client. */
export function createLockCare(
  transport: Transport,
): Pick<LockClient, "inspect" | "list" | "cancelWait" | "askForRelease" | "break"> {
  const { rest } = transport;
  return {
    inspect: async (name, options = {}) => {
      const { timeoutMs, signal, ...query } = options;
      const reply = await transport.call({
        operation: "getLock",
        send: (target) => rest.GET("/v1/locks/{name}", { ...target, params: { path: { name }, query: present(query) } }),
        mutates: false,
        timeoutMs,
        signal,
      });
      return reply.ok ? ok(reply.value.data) : reply;
    },
    list: async (options = {}) => {
      const { timeoutMs, signal, ...query } = options;
      const reply = await transport.call({
        operation: "listLocks",
        send: (target) => rest.GET("/v1/locks", { ...target, params: { query: present(query) } }),
        mutates: false,
        timeoutMs,
        signal,
      });
      return reply.ok ? ok(reply.value.data) : reply;
    },
    cancelWait: async (name, ticket, options = {}) => {
      const reply = await transport.call({
        operation: "cancelWait",
        send: (target) => rest.DELETE("/v1/locks/{name}/queue/{ticket}", { ...target, params: { path: { name, ticket } } }),
        mutates: true,
        name: transport.nameRequest(options),
        timeoutMs: options.timeoutMs,
        signal: options.signal,
      });
      return reply.ok ? ok(reply.value.data) : reply;
    },
    askForRelease: async (name, { by, reason, ...options } = {}) => {
      const body = present({ by, reason });
      const reply = await transport.call({
        operation: "askForRelease",
        send: (target) => rest.POST("/v1/locks/{name}/ask", { ...target, params: { path: { name } }, body }),
        mutates: true,
        name: transport.nameRequest(options),
        timeoutMs: options.timeoutMs,
        signal: options.signal,
      });
      return reply.ok ? ok(reply.value.data) : reply;
    },
    break: async (name, { reason, ...options } = {}) => {
      const reply = await transport.call({
        operation: "breakLock",
        send: (target) =>
          rest.DELETE("/v1/locks/{name}/holder", { ...target, params: { path: { name }, query: present({ reason }) } }),
        mutates: true,
        name: transport.nameRequest(options),
        timeoutMs: options.timeoutMs,
        signal: options.signal,
      });
      return reply.ok ? ok(reply.value.data) : reply;
    },
  };
}
