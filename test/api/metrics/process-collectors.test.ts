import { createHook } from "node:async_hooks";
import { expect, test } from "vitest";
import { createMetrics } from "../../../api/metrics/registry.ts";

const status = new Proxy(
  { members: [], snapshotsSending: [] },
  { get: (known, field) => known[field] ?? 0 },
);

test("the metrics start no timer", () => {
  const started = [];
  const hook = createHook({ init: (_, type) => void started.push(type) }).enable();
  createMetrics({ status: () => status });
  hook.disable();
  expect(started.filter((type) => /timeout|histogram/i.test(type))).toEqual([]);
});

test.runIf(process.platform === "linux")(
  "the metrics of the process keep their names",
  async () => {
    const { text } = await createMetrics({ status: () => status }).render();
    expect(text.match(/(?<=^# TYPE )(?!keyhold_)\w+/gm)).toEqual([
      "process_cpu_user_seconds_total",
      "process_cpu_system_seconds_total",
      "process_cpu_seconds_total",
      "process_start_time_seconds",
      "process_resident_memory_bytes",
      "process_virtual_memory_bytes",
      "process_heap_bytes",
      "process_open_fds",
      "process_max_fds",
      "nodejs_active_resources",
      "nodejs_active_resources_total",
      "nodejs_active_handles",
      "nodejs_active_handles_total",
      "nodejs_active_requests",
      "nodejs_active_requests_total",
      "nodejs_heap_size_total_bytes",
      "nodejs_heap_size_used_bytes",
      "nodejs_external_memory_bytes",
      "nodejs_heap_space_size_total_bytes",
      "nodejs_heap_space_size_used_bytes",
      "nodejs_heap_space_size_available_bytes",
      "nodejs_version_info",
      "nodejs_gc_duration_seconds",
    ]);
  },
);
