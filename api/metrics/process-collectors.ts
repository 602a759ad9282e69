/// <reference path="./collector.d.ts" />
import type { Registry } from "@prometheus-io/client";
import gc from "@prometheus-io/client/lib/metrics/gc.js";
import heapSizeAndUsed from "@prometheus-io/client/lib/metrics/heapSizeAndUsed.js";
import heapSpacesSizeAndUsed from "@prometheus-io/client/lib/metrics/heapSpacesSizeAndUsed.js";
import osMemoryHeap from "@prometheus-io/client/lib/metrics/osMemoryHeap.js";
import processCpuTotal from "@prometheus-io/client/lib/metrics/processCpuTotal.js";
import processHandles from "@prometheus-io/client/lib/metrics/processHandles.js";
import processMaxFileDescriptors from "@prometheus-io/client/lib/metrics/processMaxFileDescriptors.js";
import processOpenFileDescriptors from "@prometheus-io/client/lib/metrics/processOpenFileDescriptors.js";
import processRequests from "@prometheus-io/client/lib/metrics/processRequests.js";
import processResources from "@prometheus-io/client/lib/metrics/processResources.js";
import processStartTime from "@prometheus-io/client/lib/metrics/processStartTime.js";
import version from "@prometheus-io/client/lib/metrics/version.js";

/**
 * The library's default metrics, without the two that sample the event loop. Each of those runs a
 * timer, and `collectDefaultMetrics` cannot leave them out. The node has its own gauges for that.
 */
export const processCollectors: readonly ((registry: Registry) => void)[] = [
  processCpuTotal,
  processStartTime,
  osMemoryHeap,
  processOpenFileDescriptors,
  processMaxFileDescriptors,
  processResources,
  processHandles,
  processRequests,
  heapSizeAndUsed,
  heapSpacesSizeAndUsed,
  version,
  gc,
];
