// test/openapi/client/examples.slow.test.ts compiles this file, and nothing runs it.
import { json, type RouteResult, splicedJson } from "../../../api/operations/handler.ts";
import type { Router } from "../../../api/rest/router.ts";

declare const router: Router;
const deleted = async (): Promise<RouteResult<"deleteConfig">> => json({ key: "k", revision: 1 });

router.bind("deleteConfig", deleted);
// @ts-expect-error: the reply of another operation
router.bind("grantLease", deleted);
// @ts-expect-error: a missing field
router.bind("deleteConfig", () => json({ key: "k" }));
// @ts-expect-error: an unknown field
router.bind("deleteConfig", async () => json({ key: "k", revision: 1, revison: 1 }));
// @ts-expect-error: a misspelt field
router.bind("runBatch", () => splicedJson({ answer: () => "[]" }));
// @ts-expect-error: a handler that names no operation
router.bind("deleteConfig", (): RouteResult => json({ key: "k", revision: 1 }));
