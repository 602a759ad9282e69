// Made from keyhold.yaml by generate.ts. Do not edit.

/** The OpenAPI document, as served under /openapi.json. */
export const document: Record<string, unknown> = {
  "openapi": "3.1.0",
  "info": {
    "title": "Keyhold",
    "version": "1.0.0",
    "summary": "A Raft-backed lock and config service.",
    "description": "Locks are leases with fencing tokens; config is versioned values with compare-and-set; changes are watched as\nserver-sent events (`GET /v1/watch`) or over Socket.IO (`x-socket-io`).\n\n- Any node answers any request: followers forward, they never redirect.\n- **Revision** is the store's own counter: one per committed change, dense, never reused, below 2^53.\n- Keys and lock names are paths such as `payments/db/pool`: UTF-8, 1 to 480 bytes, no control characters, no `.` or `..`\n  between slashes (clients and proxies would resolve them). Slashes may be sent raw or as `%2F`.\n- Every error is `application/problem+json` (RFC 9457) with a stable `code`. Unknown query parameters are refused under\n  `/v1`, so that a typo is not silently ignored. An unknown path answers 404 `not_found`, a known path with another\n  method 405 `method_not_allowed` with `Allow`. What is refused before that is under `x-refused`.\n- A mutation with an `Idempotency-Key` and `Keyhold-Request-Since` is carried out at most once however often, how late and to\n  whatever node it is sent; what may have been forgotten meanwhile answers 504 `outcome_unknown` with `forgotten`. With the\n  `Idempotency-Key` alone this holds as long as the key is remembered: 24 hours of cluster time after its answer, and no longer\n  than through the next 100,000 named requests. `PATCH` takes them together with `If-Match`. An operation without them does\n  the same when it is repeated: its `x-repeat` says why.\n- **Store**: fences, leases, tickets and revisions mean something in the store that gave them out, and a cluster that is made again at the same\n  addresses begins a new one, where the same numbers are somebody else's. Send the `storeId` of the hold (or the `Keyhold-Store` of any\n  answer) as `Keyhold-Store`, with any request: a node of another store then does nothing, and answers 412 `store_changed`.\n- A node with `auth: required` wants a token with everything but probes, this document and the pages for people: `Authorization: Bearer khk_...`, or `auth.token` of\n  Socket.IO. `x-permission` of an operation says what it takes: `open`, `authenticated` (any valid token; what is asked for belongs to the\n  caller, or is checked one by one), or the rights, as `kind:verb`. A name that is forbidden is answered alike whether or not it exists.\n- 503 means that nothing was written; 504 `outcome_unknown` that the write may or may not happen: repeat it with the same\n  `Idempotency-Key` to learn its outcome.\n\nThe examples assume `KEYHOLD` to hold the URL of any node. Every node also serves pages for people: `/ui` shows the cluster and what it\nholds, `/docs` this document, `/sdk` the SDK.\n",
    "license": {
      "name": "MIT",
      "identifier": "MIT"
    }
  },
  "servers": [
    {
      "url": "/",
      "description": "Any node of the cluster."
    }
  ],
  "security": [
    {
      "token": []
    },
    {}
  ],
  "tags": [
    {
      "name": "config",
      "description": "Versioned values with compare-and-set."
    },
    {
      "name": "leases",
      "description": "A lease ends unless it is renewed. It never expires before its TTL has passed, whatever fails."
    },
    {
      "name": "locks",
      "description": "Locks for one holder, or for several (`limit`), with a FIFO queue inside the replicated state and a fence for every hold."
    },
    {
      "name": "coordination",
      "description": "Elections, groups and barriers."
    },
    {
      "name": "batch",
      "description": "Many operations on config, leases and locks in one request."
    },
    {
      "name": "cluster",
      "description": "The state of the cluster and its members. Only a leader changes the members; other nodes forward the request to it."
    },
    {
      "name": "identity",
      "description": "Who may do what. Principals have roles, roles have grants, and tokens prove who a principal is."
    },
    {
      "name": "ops",
      "description": "Probes, metrics and this document."
    }
  ],
  "paths": {
    "/v1/config": {
      "get": {
        "operationId": "listConfig",
        "x-permission": "config:read",
        "tags": [
          "config"
        ],
        "summary": "List keys under a prefix",
        "description": "Keys in byte order of their UTF-8. All pages of one list are read at the revision of the first. When that revision was\ncompacted meanwhile, the next page answers 410, and the client begins the list again.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Prefix"
          },
          {
            "$ref": "#/components/parameters/Limit"
          },
          {
            "$ref": "#/components/parameters/Cursor"
          },
          {
            "name": "keysOnly",
            "in": "query",
            "description": "Leave the values out.",
            "schema": {
              "type": "boolean",
              "default": false
            }
          },
          {
            "name": "revision",
            "in": "query",
            "description": "List the keys as they were at this revision. A cursor has its own.",
            "schema": {
              "$ref": "#/components/schemas/Revision"
            }
          },
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/config?prefix=payments/&limit=10\""
          }
        ],
        "responses": {
          "200": {
            "description": "One page.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigPage"
                },
                "example": {
                  "revision": 42,
                  "cursor": null,
                  "items": [
                    {
                      "key": "payments/db/pool",
                      "value": {
                        "size": 20
                      },
                      "contentType": "application/json",
                      "version": 3,
                      "createRevision": 7,
                      "modRevision": 41,
                      "leaseId": null,
                      "author": null,
                      "comment": "more load",
                      "updatedAt": "2026-11-21T08:00:00.000Z"
                    }
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidReadRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "410": {
            "$ref": "#/components/responses/Compacted"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      }
    },
    "/v1/config/{key}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "get": {
        "operationId": "getConfig",
        "x-permission": "config:read",
        "tags": [
          "config"
        ],
        "summary": "Read a key",
        "description": "With `raw` the answer is the value as it was written, byte for byte, under its own content type.",
        "parameters": [
          {
            "name": "raw",
            "in": "query",
            "description": "The bytes of the value instead of the entry.",
            "schema": {
              "type": "boolean",
              "default": false
            }
          },
          {
            "name": "revision",
            "in": "query",
            "description": "Read the key as it was at this revision.",
            "schema": {
              "$ref": "#/components/schemas/Revision"
            }
          },
          {
            "name": "waitMs",
            "in": "query",
            "description": "A long poll. For up to so many ms the answer is held back while it would be 304, or, without `If-None-Match`, 404. Not with `revision`.",
            "schema": {
              "type": "integer",
              "minimum": 0,
              "maximum": 60000
            }
          },
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          },
          {
            "$ref": "#/components/parameters/IfMatch"
          },
          {
            "$ref": "#/components/parameters/IfNoneMatch"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/config/payments/db/pool\""
          },
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/config/payments/db/pool?raw=true\""
          }
        ],
        "responses": {
          "200": {
            "description": "The entry, or with `raw` its bytes.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigEntry"
                },
                "example": {
                  "key": "payments/db/pool",
                  "value": {
                    "size": 20
                  },
                  "contentType": "application/json",
                  "version": 3,
                  "createRevision": 7,
                  "modRevision": 41,
                  "leaseId": null,
                  "author": null,
                  "comment": "more load",
                  "updatedAt": "2026-11-21T08:00:00.000Z"
                }
              },
              "*/*": {
                "schema": {
                  "description": "With `raw`: the bytes of the value."
                }
              }
            }
          },
          "304": {
            "description": "The key still has the ETag that was asked for.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidReadRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/KeyNotFound"
          },
          "410": {
            "$ref": "#/components/responses/Compacted"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      },
      "put": {
        "operationId": "putConfig",
        "x-permission": "config:write",
        "tags": [
          "config"
        ],
        "summary": "Write a key",
        "description": "The body is the value, kept byte for byte with its content type, at most 1 MiB. A JSON type (`application/json`, `*+json`)\nmust parse; `text/*` must be UTF-8; no `Content-Type` means `application/octet-stream`. Form types and content\nencodings are refused with 415: curl sends `application/x-www-form-urlencoded` unless it is told otherwise, which is hardly ever meant.\n`If-Match` and `If-None-Match` together are refused. JSON of more than 64 KiB takes turns with batches, and is refused as `overloaded` where one would be.\n\nA key that begins with `_schemas/` has a JSON Schema (2020-12) as its value: that of `_schemas/payments/` is for the values of all keys that begin with\n`payments/`. What breaks one is refused with `schema_violation`, by whatever way it is written; and so is a schema that values break\nwhich are there already, unless `force` is given. Setting one takes the right to read what it is for.\n\nIn the same way the value of `_policies/payments/` is a policy (`Policy`): whether writes must be conditional (428) or have a comment, and how\nmany keys and bytes there may be (507).\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IfMatch"
          },
          {
            "$ref": "#/components/parameters/IfNoneMatch"
          },
          {
            "name": "lease",
            "in": "query",
            "description": "Delete the key when this lease ends.",
            "schema": {
              "$ref": "#/components/schemas/LeaseId"
            }
          },
          {
            "name": "force",
            "in": "query",
            "description": "Set a schema whatever the values are that are there. They stay, and must keep it when they are written again.",
            "schema": {
              "type": "boolean",
              "default": false
            }
          },
          {
            "name": "Keyhold-Comment",
            "in": "header",
            "description": "The reason for the change, for people. UTF-8, percent-encoded where a header cannot carry it (and `%` itself as `%25`).",
            "schema": {
              "type": "string",
              "maxLength": 1024
            }
          },
          {
            "$ref": "#/components/parameters/GuardLock"
          },
          {
            "$ref": "#/components/parameters/GuardFence"
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X PUT \"$KEYHOLD/v1/config/payments/db/pool\" -H 'content-type: application/json' -H 'keyhold-comment: more load' -d '{\"size\":20}'"
          },
          {
            "lang": "curl",
            "source": "curl -X PUT \"$KEYHOLD/v1/config/payments/db/pool\" -H 'content-type: application/json' -H 'if-match: \"41\"' -d '{\"size\":24}'"
          },
          {
            "lang": "curl",
            "source": "curl -X PUT \"$KEYHOLD/v1/config/_schemas/payments/\" -H 'content-type: application/json' -d '{\"type\":\"object\",\"required\":[\"size\"]}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "description": "Any JSON."
              },
              "example": {
                "size": 20
              }
            },
            "*/*": {
              "schema": {
                "description": "Text or bytes."
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The key was overwritten.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigWritten"
                },
                "example": {
                  "key": "payments/db/pool",
                  "created": false,
                  "version": 3,
                  "createRevision": 7,
                  "modRevision": 41
                }
              }
            }
          },
          "201": {
            "description": "The key was created.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigWritten"
                },
                "example": {
                  "key": "payments/db/pool",
                  "created": true,
                  "version": 1,
                  "createRevision": 7,
                  "modRevision": 7
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/LeaseNotFound"
          },
          "409": {
            "$ref": "#/components/responses/WriteRefused"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RefusedWrite"
          },
          "428": {
            "$ref": "#/components/responses/PreconditionRequired"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/NoRoom"
          }
        }
      },
      "patch": {
        "operationId": "patchConfig",
        "x-permission": "config:read config:write",
        "tags": [
          "config"
        ],
        "summary": "Change a part of a JSON value",
        "description": "A JSON merge patch (RFC 7396): members of objects take the place of those that are there, and null takes one away. It is merged with the newest\nversion and written only over that one, again if somebody else wrote meanwhile. What says nothing new makes no\nversion. An `Idempotency-Key` needs the ETag of a version in `If-Match`: that one is what a repeat is merged with, too. Numbers keep all of their digits. A key that is on a lease stays on it, whoever has that lease.\nA node does the patches of one key one after the other; one that has waited for half its time is refused as `overloaded`, and nothing of it is written.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IfMatch"
          },
          {
            "$ref": "#/components/parameters/IfNoneMatch"
          },
          {
            "name": "Keyhold-Comment",
            "in": "header",
            "description": "As in a `PUT`.",
            "schema": {
              "type": "string",
              "maxLength": 1024
            }
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X PATCH \"$KEYHOLD/v1/config/payments/db/pool\" -H 'content-type: application/merge-patch+json' -d '{\"size\":24,\"idle\":null}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/merge-patch+json": {
              "schema": {
                "description": "Any JSON."
              },
              "example": {
                "size": 24,
                "idle": null
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The key has the merged value.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigWritten"
                },
                "example": {
                  "key": "payments/db/pool",
                  "created": false,
                  "version": 4,
                  "createRevision": 7,
                  "modRevision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/KeyNotFound"
          },
          "409": {
            "$ref": "#/components/responses/ApprovalRequired"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RefusedWrite"
          },
          "428": {
            "$ref": "#/components/responses/PreconditionRequired"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/NoRoom"
          }
        }
      },
      "delete": {
        "operationId": "deleteConfig",
        "x-permission": "config:delete",
        "tags": [
          "config"
        ],
        "summary": "Delete a key",
        "description": "Without `If-Match` a key that does not exist answers 404; with it 412 (`actual` null).",
        "parameters": [
          {
            "$ref": "#/components/parameters/IfMatch"
          },
          {
            "$ref": "#/components/parameters/IfNoneMatch"
          },
          {
            "$ref": "#/components/parameters/GuardLock"
          },
          {
            "$ref": "#/components/parameters/GuardFence"
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X DELETE \"$KEYHOLD/v1/config/payments/db/pool\""
          }
        ],
        "responses": {
          "200": {
            "description": "The key is gone.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigDeleted"
                },
                "example": {
                  "key": "payments/db/pool",
                  "revision": 43
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/KeyNotFound"
          },
          "409": {
            "$ref": "#/components/responses/WriteRefused"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "428": {
            "$ref": "#/components/responses/PreconditionRequired"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/leases": {
      "get": {
        "operationId": "listLeases",
        "x-permission": "authenticated",
        "tags": [
          "leases"
        ],
        "summary": "List leases",
        "description": "Leases in the order of their grant. Each page is read at its own revision.",
        "parameters": [
          {
            "name": "owner",
            "in": "query",
            "description": "Only those with this owner.",
            "schema": {
              "$ref": "#/components/schemas/Owner"
            }
          },
          {
            "$ref": "#/components/parameters/Limit"
          },
          {
            "$ref": "#/components/parameters/Cursor"
          },
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/leases\""
          }
        ],
        "responses": {
          "200": {
            "description": "One page.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LeasePage"
                },
                "example": {
                  "revision": 50,
                  "cursor": null,
                  "items": [
                    {
                      "leaseId": "l44",
                      "ttlMs": 15000,
                      "remainingMs": 9000,
                      "owner": "worker-1",
                      "grantRevision": 44,
                      "ownedByLock": "orders/42",
                      "holdings": [
                        {
                          "kind": "lock",
                          "name": "orders/42"
                        }
                      ]
                    }
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      },
      "post": {
        "operationId": "grantLease",
        "x-permission": "lease:write",
        "tags": [
          "leases"
        ],
        "summary": "Grant a lease",
        "description": "Locks and config keys can be attached to it; all of them end with it.",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/leases\" -H 'content-type: application/json' -d '{\"ttlMs\":15000,\"owner\":\"worker-1\"}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/LeaseRequest"
              },
              "example": {
                "ttlMs": 15000,
                "owner": "worker-1"
              }
            }
          }
        },
        "responses": {
          "201": {
            "description": "The lease was granted; its TTL counts from now.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LeaseGranted"
                },
                "example": {
                  "leaseId": "l44",
                  "ttlMs": 15000,
                  "remainingMs": 14998,
                  "revision": 44
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/QuotaExceeded"
          }
        }
      }
    },
    "/v1/leases/{id}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LeaseIdInPath"
        }
      ],
      "get": {
        "operationId": "getLease",
        "x-permission": "authenticated",
        "tags": [
          "leases"
        ],
        "summary": "Inspect a lease",
        "parameters": [
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/leases/l44\""
          }
        ],
        "responses": {
          "200": {
            "description": "The lease and what is attached to it.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/Lease"
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "404": {
            "$ref": "#/components/responses/LeaseNotFound"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      },
      "delete": {
        "operationId": "revokeLease",
        "x-permission": "authenticated",
        "tags": [
          "leases"
        ],
        "summary": "End a lease now",
        "description": "Its locks are released to the next waiters and its keys deleted, at most 64 of them in a revision.",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X DELETE \"$KEYHOLD/v1/leases/l44\""
          }
        ],
        "responses": {
          "200": {
            "description": "The lease has ended.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LeaseRevoked"
                },
                "example": {
                  "leaseId": "l44",
                  "revision": 51
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "404": {
            "$ref": "#/components/responses/LeaseNotFound"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/leases/{id}/keepalive": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LeaseIdInPath"
        }
      ],
      "post": {
        "operationId": "keepAliveLease",
        "x-permission": "authenticated",
        "x-repeat": "Renewing twice does the same as renewing once.",
        "tags": [
          "leases"
        ],
        "summary": "Renew a lease",
        "description": "The full TTL counts again from a moment after this request was sent. It needs no `Idempotency-Key`, because renewing twice\ndoes the same as renewing once. A lease that has ended stays ended.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/leases/l44/keepalive\""
          }
        ],
        "responses": {
          "200": {
            "description": "Renewed.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LeaseRenewed"
                },
                "example": {
                  "leaseId": "l44",
                  "ttlMs": 15000
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "404": {
            "$ref": "#/components/responses/LeaseNotFound"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/locks": {
      "get": {
        "operationId": "listLocks",
        "x-permission": "lock:read",
        "tags": [
          "locks"
        ],
        "summary": "List locks that are held or waited for",
        "description": "Names in byte order of their UTF-8. Each page is read at its own revision and shows no waiters; `getLock` shows them.",
        "parameters": [
          {
            "$ref": "#/components/parameters/Prefix"
          },
          {
            "$ref": "#/components/parameters/Limit"
          },
          {
            "$ref": "#/components/parameters/Cursor"
          },
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/locks?prefix=orders/\""
          }
        ],
        "responses": {
          "200": {
            "description": "One page.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockPage"
                },
                "example": {
                  "items": [
                    {
                      "name": "orders/42",
                      "holders": [
                        {
                          "fence": 44,
                          "leaseId": "l44",
                          "owner": "worker-1",
                          "limit": 1,
                          "grantedAt": "2026-11-21T08:00:00.000Z",
                          "ttlMs": 15000,
                          "remainingMs": 9000
                        }
                      ],
                      "queueLength": 0,
                      "queue": []
                    }
                  ],
                  "cursor": null,
                  "revision": 44
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      }
    },
    "/v1/locks/{name}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "get": {
        "operationId": "getLock",
        "x-permission": "lock:read",
        "tags": [
          "locks"
        ],
        "summary": "Inspect a lock",
        "description": "A free lock, also one that nobody ever held, has no holders and no queue. Shows at most 100 waiters.",
        "parameters": [
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/locks/orders/42\""
          }
        ],
        "responses": {
          "200": {
            "description": "Who holds it and who waits.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/Lock"
                },
                "example": {
                  "name": "orders/42",
                  "holders": [
                    {
                      "fence": 44,
                      "leaseId": "l44",
                      "owner": "worker-1",
                      "limit": 1,
                      "grantedAt": "2026-11-21T08:00:00.000Z",
                      "ttlMs": 15000,
                      "remainingMs": 9000
                    }
                  ],
                  "queueLength": 1,
                  "queue": [
                    {
                      "ticket": 46,
                      "position": 1,
                      "owner": "worker-2",
                      "remainingMs": 20000,
                      "leaseId": "l46",
                      "ttlMs": 15000
                    }
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      }
    },
    "/v1/locks/{name}/acquire": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "post": {
        "operationId": "acquireLock",
        "x-permission": "lock:acquire",
        "tags": [
          "locks"
        ],
        "summary": "Acquire a lock, waiting in its queue if asked to",
        "description": "With `ttlMs` the hold gets a lease of its own; with `leaseId` it is attached to that lease. With `waitMs` 0 the request\ntries once (409 `lock_held`); otherwise it joins the FIFO queue for at most `waitMs`, and the answer is held back for up to\n`holdMs`. A request that is still in the queue then is answered 202. To go on waiting, repeat the very same request with\nthe `idempotencyKey` of the 202; the place in the queue stays.\n\nA place in the queue needs a lease that has not ended. A lease of its own begins with the wait, and its full TTL counts\nagain from the grant. While a response is held back, its node renews the lease as long as the connection is open; every\nrepeat of the request renews it as well. Between them, keep it alive yourself (`POST /v1/leases/{id}/keepalive`) if\nthat takes longer than the TTL. So a waiter whose client is gone leaves the queue within one TTL after its connection\nended, and does not keep others waiting for longer; a later repeat answers 410 `lease_gone`. A client that still wants the\nlock joins again, at the end of the queue, with a new `Idempotency-Key`. The end of `waitMs` and a cancel also end a wait.\n\nWith a `limit` above 1 others may hold the lock as well. Nobody passes the queue: while somebody waits who must be alone, everybody\nwho comes later waits, too.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/HoldMs"
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/locks/orders/42/acquire\" -H 'content-type: application/json' -d '{\"ttlMs\":15000,\"waitMs\":30000,\"owner\":\"worker-1\"}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/LockRequest"
              },
              "examples": {
                "ownLease": {
                  "value": {
                    "ttlMs": 15000,
                    "waitMs": 30000,
                    "owner": "worker-1"
                  }
                },
                "existingLease": {
                  "value": {
                    "leaseId": "l44",
                    "waitMs": 0
                  }
                }
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The lock is held. The fence is the revision of the grant; for one name it only ever increases.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockGranted"
                },
                "example": {
                  "name": "orders/42",
                  "fence": 44,
                  "storeId": "926a1b0dabd4396d",
                  "leaseId": "l44",
                  "ttlMs": 15000,
                  "remainingMs": 14998,
                  "ticket": null
                }
              }
            }
          },
          "202": {
            "description": "Still in the queue.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockQueued"
                },
                "example": {
                  "name": "orders/42",
                  "ticket": 46,
                  "position": 1,
                  "leaseId": "l46",
                  "ttlMs": 15000,
                  "remainingMs": 14998,
                  "idempotencyKey": "3f0c5f1e-6a57-4a43-9d7a-9d1c5f7f4f10"
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/LeaseNotFound"
          },
          "409": {
            "$ref": "#/components/responses/NotAcquired"
          },
          "410": {
            "$ref": "#/components/responses/LeaseGone"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/QuotaExceeded"
          }
        }
      }
    },
    "/v1/locks/{name}/release": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "post": {
        "operationId": "releaseLock",
        "x-permission": "lock:acquire",
        "tags": [
          "locks"
        ],
        "summary": "Release a hold",
        "description": "The next waiter is granted in the same log entry, at a revision of its own. A hold's own lease ends with it. A hold that was entered several times ends with as many releases, so give each an `Idempotency-Key`.",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/locks/orders/42/release\" -H 'content-type: application/json' -d '{\"leaseId\":\"l44\",\"fence\":44}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/ReleaseRequest"
              },
              "example": {
                "leaseId": "l44",
                "fence": 44
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "Released.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockReleased"
                },
                "example": {
                  "name": "orders/42",
                  "fence": 44,
                  "revision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/NotHolder"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/locks/{name}/verify": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "post": {
        "operationId": "verifyLock",
        "x-permission": "lock:read",
        "x-repeat": "It changes nothing.",
        "tags": [
          "locks"
        ],
        "summary": "Ask whether a fence still holds the lock",
        "description": "A linearizable read. The answer may be out of date when it arrives; what protects a resource is that it compares fences itself.",
        "parameters": [
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/locks/orders/42/verify\" -H 'content-type: application/json' -d '{\"fence\":44}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/VerifyRequest"
              },
              "example": {
                "fence": 44
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "It held the lock when it was asked.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockVerified"
                },
                "example": {
                  "name": "orders/42",
                  "fence": 44,
                  "storeId": "926a1b0dabd4396d",
                  "leaseId": "l44",
                  "owner": "worker-1",
                  "remainingMs": 9000
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/NotHolder"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          }
        }
      }
    },
    "/v1/locks/{name}/queue/{ticket}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        },
        {
          "name": "ticket",
          "in": "path",
          "required": true,
          "description": "The ticket that a 202 returned, or that the lock's queue shows.",
          "schema": {
            "$ref": "#/components/schemas/Ticket"
          }
        }
      ],
      "delete": {
        "operationId": "cancelWait",
        "x-permission": "lock:acquire",
        "tags": [
          "locks"
        ],
        "summary": "Take a waiter out of the queue",
        "description": "Answers 404 `ticket_not_found` when nobody waits under this ticket (any more), also when it was granted meanwhile.",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X DELETE \"$KEYHOLD/v1/locks/orders/42/queue/46\""
          }
        ],
        "responses": {
          "200": {
            "description": "The waiter has left the queue.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/WaitCancelled"
                },
                "example": {
                  "name": "orders/42",
                  "ticket": 46,
                  "revision": 53
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/TicketNotFound"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/locks/{name}/holder": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "delete": {
        "operationId": "breakLock",
        "x-permission": "lock:break",
        "tags": [
          "locks"
        ],
        "summary": "End a hold without its holder",
        "description": "For administrators. Of several holders it ends the one who has had the lock for longest. The old holder may still believe for a while that it holds the lock; only fences protect against\nthat. A free lock answers 409 `not_holder`.\n",
        "parameters": [
          {
            "name": "reason",
            "in": "query",
            "description": "Why. The audit trail records it, and watchers get it as the `comment` of the release.",
            "schema": {
              "type": "string",
              "minLength": 1,
              "maxLength": 256
            }
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X DELETE \"$KEYHOLD/v1/locks/orders/42/holder\""
          }
        ],
        "responses": {
          "200": {
            "description": "The hold with this fence has ended.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockReleased"
                },
                "example": {
                  "name": "orders/42",
                  "fence": 44,
                  "revision": 54
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/NotHolder"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/locks/{name}/ask": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "post": {
        "operationId": "askForRelease",
        "x-permission": "lock:break",
        "tags": [
          "locks"
        ],
        "summary": "Ask the holder to let go",
        "description": "For whoever could also break the lock, and would rather wait. Everybody who holds it is told with the next renewal of their lease (`releaseAsked`), and at once over Socket.IO\n(`lock:asked`). Nothing else happens: the hold goes on for as long as its holder likes. A free lock answers 409 `not_holder`.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/locks/orders/42/ask\" -H 'content-type: application/json' -d '{\"by\":\"ann\",\"reason\":\"a new release is waiting\"}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/AskRequest"
              },
              "example": {
                "by": "ann",
                "reason": "a new release is waiting"
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The holds with these fences are told.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/HoldersAsked"
                },
                "example": {
                  "name": "orders/42",
                  "revision": 52,
                  "fences": [
                    44
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/NotHolder"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/QuotaExceeded"
          }
        }
      }
    },
    "/v1/batch": {
      "post": {
        "operationId": "runBatch",
        "x-permission": "authenticated",
        "x-repeat": "Each of its operations has an `idempotencyKey` and a `requestSince` of its own.",
        "tags": [
          "batch"
        ],
        "summary": "Many operations in one request",
        "description": "Up to 512 operations in at most 1 MiB, each with its own answer, in the same order. Each is what a request of its own would be, for much\nless work: an operation that fails does not affect the others, and **nothing is atomic**. An operation that does not fit its schema is\nanswered with `invalid_request` in its place; only a body that is no batch at all, or is beyond the bounds of any JSON body, is refused as a whole.\n\nOperations on the same key, lock name or lease are carried out one after the other, in the order of the batch; one that names a lease for\nits key or lock also keeps its place among the renewals and revocations of that lease. With `inOrder: false` all\nbegin together, like requests that are sent at the same moment, which takes less time when keys repeat.\n\nThe answer comes when the last operation has ended; `Keyhold-Timeout-Ms` is the time for all of them. One whose turn comes later is not\nbegun, and answers 503 `overloaded` with the limit `batchTimeoutMs`. Answers to reads have 1 MiB together: a read beyond that answers 503\n`overloaded` with the limit `batchAnswerBytes`. Send these again.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/batch\" -H 'content-type: application/json' -d '{\"operations\":[{\"operation\":\"putConfig\",\"key\":\"payments/db/pool\",\"value\":{\"size\":20}},{\"operation\":\"getConfig\",\"key\":\"payments/db/host\"}]}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/BatchRequest"
              },
              "example": {
                "operations": [
                  {
                    "operation": "putConfig",
                    "key": "payments/db/pool",
                    "value": {
                      "size": 24
                    },
                    "expect": 41,
                    "idempotencyKey": "3f0c5f1e-6a57-4a43-9d7a-9d1c5f7f4f10"
                  },
                  {
                    "operation": "getConfig",
                    "key": "payments/db/host"
                  },
                  {
                    "operation": "acquireLock",
                    "name": "orders/42",
                    "ttlMs": 15000,
                    "owner": "worker-1"
                  },
                  {
                    "operation": "keepAliveLease",
                    "leaseId": "l44"
                  }
                ]
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The answers, in the order of the operations.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/BatchAnswers"
                },
                "example": {
                  "answers": [
                    {
                      "status": 200,
                      "body": {
                        "key": "payments/db/pool",
                        "created": false,
                        "version": 4,
                        "createRevision": 7,
                        "modRevision": 52
                      }
                    },
                    {
                      "status": 404,
                      "body": {
                        "type": "urn:keyhold:problem:key_not_found",
                        "title": "The key does not exist",
                        "status": 404,
                        "code": "key_not_found",
                        "detail": "There is no such key at the revision that was read."
                      }
                    },
                    {
                      "status": 200,
                      "body": {
                        "name": "orders/42",
                        "fence": 53,
                        "storeId": "0b8b3a52-6c0e-4f5e-9f57-6a3c1d2e4f50",
                        "leaseId": "l53",
                        "ttlMs": 15000,
                        "remainingMs": 14998,
                        "ticket": null
                      }
                    },
                    {
                      "status": 200,
                      "body": {
                        "leaseId": "l44",
                        "ttlMs": 15000
                      }
                    }
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "503": {
            "$ref": "#/components/responses/Overloaded"
          }
        }
      }
    },
    "/v1/add/{key}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "post": {
        "operationId": "addConfig",
        "x-permission": "config:read config:write",
        "tags": [
          "config"
        ],
        "summary": "Count",
        "description": "Adds `by` to the whole number that a key has, and answers the sum. A key that does not exist counts as 0, and is created. However many add at once, each\nhas a sum of its own, and none is lost. With `min` or `max` a sum beyond it is refused (`out_of_range`) and nothing is written: so `{\"by\":-1,\"min\":0}` takes one of what is left.\n\nThe content type of the key stays, and so does its lease unless `leaseId` names another one. Schemas and policies count as for a `PUT`; an addition meets what a policy asks for with\n`preconditionRequired` by itself, since it overwrites nothing.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IfMatch"
          },
          {
            "$ref": "#/components/parameters/IfNoneMatch"
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/add/payments/number\" -H 'content-type: application/json' -d '{\"by\":1}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/AddRequest"
              },
              "example": {
                "by": -1,
                "min": 0
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The sum, which is the value of the key now.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigAdded"
                },
                "example": {
                  "key": "payments/number",
                  "value": 41,
                  "created": false,
                  "version": 3,
                  "createRevision": 7,
                  "modRevision": 52
                }
              }
            }
          },
          "201": {
            "description": "The key was created, with `by` as its value.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigAdded"
                },
                "example": {
                  "key": "payments/number",
                  "value": 1,
                  "created": true,
                  "version": 1,
                  "createRevision": 7,
                  "modRevision": 7
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/LeaseNotFound"
          },
          "409": {
            "$ref": "#/components/responses/NotAddedTo"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RefusedWrite"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/NoRoom"
          }
        }
      }
    },
    "/v1/check/{key}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "post": {
        "operationId": "checkConfig",
        "x-permission": "config:write",
        "x-repeat": "It changes nothing.",
        "tags": [
          "config"
        ],
        "summary": "Ask whether a value could be written",
        "description": "Holds the body against the schemas of the key as a `PUT` would, and writes nothing. With a schema as the value, for a key that begins with\n`_schemas/`, it tells which values that are there would break it. Whether the version is as expected, and whether there is room, is decided when something is written.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/check/payments/db/pool\" -H 'content-type: application/json' -d '{\"size\":20}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "description": "Any JSON."
              },
              "example": {
                "size": 20
              }
            },
            "*/*": {
              "schema": {
                "description": "Text or bytes."
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "No schema speaks against it.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigChecked"
                },
                "example": {
                  "key": "payments/db/pool",
                  "valid": true
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/SchemaViolation"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          }
        }
      }
    },
    "/v1/policies": {
      "get": {
        "operationId": "getPolicies",
        "x-permission": "config:read",
        "tags": [
          "config"
        ],
        "summary": "The policies that count, and how much room they leave",
        "description": "Those for prefixes of which the caller may read everything. A policy is set as the value of a key: `PUT /v1/config/_policies/payments/`.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/policies\""
          }
        ],
        "responses": {
          "200": {
            "description": "All of them.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/Policies"
                },
                "example": {
                  "items": [
                    {
                      "prefix": "payments/",
                      "policy": {
                        "keysMax": 1000
                      },
                      "keys": 42,
                      "bytes": 1964,
                      "counting": false
                    }
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      }
    },
    "/v1/resolve/{key}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "get": {
        "operationId": "resolveConfig",
        "x-permission": "config:read",
        "tags": [
          "config"
        ],
        "summary": "Read a key with the values that it refers to",
        "description": "An object such as `{\"$ref\":\"keyhold:payments/db/host\"}` in a JSON value refers to another key. The answer has the value of that key in its place, and all of them are\nas they were at `revision`. References may be in values that were referred to. At most 256 are followed, 8 one after the other, and all values have together as many bytes as one may have.\nIt takes the right to read every key on the way.\n",
        "parameters": [
          {
            "name": "revision",
            "in": "query",
            "description": "Read everything as it was at this revision.",
            "schema": {
              "$ref": "#/components/schemas/Revision"
            }
          },
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/resolve/payments/app\""
          }
        ],
        "responses": {
          "200": {
            "description": "The value without references.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigResolved"
                },
                "example": {
                  "key": "payments/app",
                  "value": {
                    "host": "db-2",
                    "size": 20
                  },
                  "revision": 52,
                  "references": {
                    "payments/db/host": 41
                  }
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidReadRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/KeyNotFound"
          },
          "409": {
            "$ref": "#/components/responses/ReferenceBroken"
          },
          "410": {
            "$ref": "#/components/responses/Compacted"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      }
    },
    "/v1/history/{key}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "get": {
        "operationId": "getConfigHistory",
        "x-permission": "config:read",
        "tags": [
          "config"
        ],
        "summary": "The versions that a key had",
        "description": "The newest first, as far back as they are kept; who wrote each, when and why, and the revision that replaced or deleted it. A key that does not\nexist any more has a history; one that never existed has an empty one.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Limit"
          },
          {
            "$ref": "#/components/parameters/Cursor"
          },
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/history/payments/db/pool?limit=10\""
          }
        ],
        "responses": {
          "200": {
            "description": "One page.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigHistoryPage"
                },
                "example": {
                  "revision": 42,
                  "cursor": null,
                  "items": [
                    {
                      "key": "payments/db/pool",
                      "value": {
                        "size": 20
                      },
                      "contentType": "application/json",
                      "version": 2,
                      "createRevision": 7,
                      "modRevision": 41,
                      "leaseId": null,
                      "author": null,
                      "comment": "more load",
                      "updatedAt": "2026-11-21T08:00:00.000Z",
                      "endRevision": null
                    },
                    {
                      "key": "payments/db/pool",
                      "value": {
                        "size": 10
                      },
                      "contentType": "application/json",
                      "version": 1,
                      "createRevision": 7,
                      "modRevision": 7,
                      "leaseId": null,
                      "author": null,
                      "comment": null,
                      "updatedAt": "2026-11-20T08:00:00.000Z",
                      "endRevision": 41
                    }
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      }
    },
    "/v1/watch": {
      "get": {
        "operationId": "streamChanges",
        "x-permission": "config:read",
        "tags": [
          "config"
        ],
        "summary": "Changes as they are committed, as server-sent events",
        "description": "One event for each revision that changes something under `prefix`, in order, none left out and none twice: `id` is the revision, `event` is\n`change`, and `data` a `WatchBatch`. Now and then a `progress` event says up to which revision there was nothing more. An `EventSource` goes on by itself\nat any node where it was, since it sends the last `id` as `Last-Event-ID`. The last event may be `end`, with a `WatchError` that says why.\nWhere nodes ask for tokens, use `fetch` or the SDK: an `EventSource` cannot send one.\n\nWith `kind=audit` each `event` is `audit`, with an `AuditRecord` as `data`; `id` and `from` are numbers of records then, not revisions.\n\nOther kinds than config take the right to read those. Whoever watches a lot, or wants the present first, uses the Socket.IO protocol (`x-socket-io`), as the SDK does.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Prefix"
          },
          {
            "name": "kind",
            "in": "query",
            "description": "What is watched. Members and the audit trail have no names, so `prefix` says nothing there.",
            "schema": {
              "type": "string",
              "enum": [
                "config",
                "lock",
                "lease",
                "election",
                "group",
                "member",
                "audit"
              ],
              "default": "config"
            }
          },
          {
            "name": "key",
            "in": "query",
            "description": "One name instead of a prefix. An election and a group need it.",
            "schema": {
              "$ref": "#/components/schemas/Key"
            }
          },
          {
            "name": "events",
            "in": "query",
            "description": "Only these kinds of events, with commas between them.",
            "schema": {
              "type": "string",
              "maxLength": 256,
              "example": "configDeleted"
            }
          },
          {
            "name": "previous",
            "in": "query",
            "description": "Changes of config come with the version that they ended.",
            "schema": {
              "type": "boolean",
              "default": false
            }
          },
          {
            "name": "from",
            "in": "query",
            "description": "The first revision of interest; by default the next one. `Last-Event-ID` comes before it.",
            "schema": {
              "$ref": "#/components/schemas/Revision"
            }
          },
          {
            "name": "waitMs",
            "in": "query",
            "description": "End when nothing came for so long. 0 gives what is there already. By default the stream has no end.",
            "schema": {
              "type": "integer",
              "minimum": 0,
              "maximum": 86400000
            }
          },
          {
            "name": "Last-Event-ID",
            "in": "header",
            "description": "The revision of the last event that was received.",
            "schema": {
              "$ref": "#/components/schemas/Revision"
            }
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -N \"$KEYHOLD/v1/watch?prefix=payments/\""
          },
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/watch?prefix=payments/&from=42&waitMs=0\""
          }
        ],
        "responses": {
          "200": {
            "description": "The events, until the client has heard enough.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "text/event-stream": {
                "schema": {
                  "type": "string"
                },
                "example": "id: 42\nevent: change\ndata: {\"revision\":42,\"wallTimeMs\":1782000000000,\"events\":[{\"kind\":\"configDeleted\",\"key\":\"payments/db/host\",\"reason\":\"deleted\"}]}\n"
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidReadRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "410": {
            "$ref": "#/components/responses/Compacted"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          }
        }
      }
    },
    "/v1/txn": {
      "post": {
        "operationId": "runTransaction",
        "x-permission": "authenticated",
        "tags": [
          "config"
        ],
        "summary": "Write several keys together, if conditions hold",
        "description": "Makes all of `writes` at one revision when every condition holds, and all of `otherwise` when one does not; which is decided at the moment\nwhen they are written. Watchers get them as one batch. With a `lock` and its `fence` among the conditions, a write counts only while its\nauthor still holds that lock: whoever was paused, and lost it, changes nothing.\n\n`reads` are answered as the keys are at the `revision` of the transaction, after its writes, each as `getConfig` would be: one that fails undoes nothing.\n\nA schema and the values that it asks for can be written together: they are checked against the schemas as they will be.\n\nUp to 64 conditions and 64 writes in at most 1 MiB; a list writes each key once. A write that is refused (an unknown lease, no room)\nrefuses all of them. It takes the rights for everything that is named: `config:read` and `lock:read` for conditions, `config:write` and\n`config:delete` for writes.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/txn\" -H 'content-type: application/json' -d '{\"conditions\":[{\"key\":\"payments/db/host\",\"expect\":\"absent\"}],\"writes\":[{\"key\":\"payments/db/host\",\"value\":\"db-2\"},{\"key\":\"payments/db/pool\",\"value\":{\"size\":20}}]}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/TransactionRequest"
              },
              "example": {
                "conditions": [
                  {
                    "lock": "orders/42",
                    "fence": 44
                  },
                  {
                    "key": "orders/42/state",
                    "expect": 41
                  }
                ],
                "writes": [
                  {
                    "key": "orders/42/state",
                    "value": "shipped"
                  },
                  {
                    "key": "orders/42/draft",
                    "delete": true
                  }
                ]
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "Which of the two lists was carried out. `unmet` is the first condition that did not hold.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/TransactionAnswer"
                },
                "example": {
                  "succeeded": true,
                  "unmet": null,
                  "revision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/LeaseNotFound"
          },
          "409": {
            "$ref": "#/components/responses/ApprovalRequired"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RefusedWrite"
          },
          "428": {
            "$ref": "#/components/responses/PreconditionRequired"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/NoRoom"
          }
        }
      }
    },
    "/v1/acquire": {
      "post": {
        "operationId": "acquireLocks",
        "x-permission": "lock:acquire",
        "tags": [
          "locks"
        ],
        "summary": "Acquire several locks, all or none",
        "description": "Tries once, in one log entry: either all locks are granted, each with a fence of its own, or none is, and `lock_held` names the first that is taken.\nIt never holds one lock while it waits for another, so it cannot deadlock; to wait, queue for the lock that was named, and ask for the others with its lease.\nWhile hundreds of expired holds of these locks are still being ended, it can answer `lock_held` with `remainingMs` 0: ask again.\n\nWith `ttlMs`, or with the lease that a hold owns, the locks also end together: releasing or breaking any of them ends all, and the lease.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/acquire\" -H 'content-type: application/json' -d '{\"names\":[\"accounts/1\",\"accounts/2\"],\"ttlMs\":15000}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/LocksRequest"
              },
              "example": {
                "names": [
                  "accounts/1",
                  "accounts/2"
                ],
                "ttlMs": 15000
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "All are held.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LocksGranted"
                },
                "example": {
                  "locks": [
                    {
                      "name": "accounts/1",
                      "fence": 44
                    },
                    {
                      "name": "accounts/2",
                      "fence": 45
                    }
                  ],
                  "storeId": "926a1b0dabd4396d",
                  "leaseId": "l44",
                  "ttlMs": 15000,
                  "remainingMs": 14998
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/LeaseNotFound"
          },
          "409": {
            "$ref": "#/components/responses/NotFree"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/QuotaExceeded"
          }
        }
      }
    },
    "/v1/keepalive": {
      "post": {
        "operationId": "keepAliveLeases",
        "x-permission": "authenticated",
        "x-repeat": "Renewing twice does the same as renewing once.",
        "tags": [
          "leases"
        ],
        "summary": "Renew many leases",
        "description": "Up to 1,000 leases in one log entry. One that has ended does not affect the others.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/keepalive\" -H 'content-type: application/json' -d '{\"leaseIds\":[\"l44\",\"l46\"]}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/LeaseKeepalive"
              },
              "example": {
                "leaseIds": [
                  "l44",
                  "l46"
                ]
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "In the order of the request.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LeasesRenewed"
                },
                "example": {
                  "renewals": [
                    {
                      "leaseId": "l44",
                      "ttlMs": 15000
                    },
                    {
                      "leaseId": "l46",
                      "ttlMs": null
                    }
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/elections/{name}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "get": {
        "operationId": "getElection",
        "x-permission": "lock:read",
        "tags": [
          "coordination"
        ],
        "summary": "Who leads",
        "description": "An election is the lock of the same name: its holder leads, its waiters are the other candidates. To observe it, watch the target `election`, over Socket.IO or\nwith `GET /v1/watch?kind=election&key=`.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/elections/scheduler\""
          }
        ],
        "responses": {
          "200": {
            "description": "The leader; null while there is none.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/Election"
                },
                "example": {
                  "name": "scheduler",
                  "leader": {
                    "value": "worker-1",
                    "fence": 44,
                    "leaseId": "l44",
                    "remainingMs": 9000
                  },
                  "waiting": 2
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      }
    },
    "/v1/elections/{name}/campaign": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "post": {
        "operationId": "campaign",
        "x-permission": "lock:acquire",
        "tags": [
          "coordination"
        ],
        "summary": "Stand for election",
        "description": "Waits in the queue as `acquireLock` does, by default for a day, and is repeated in the same way after a 202. The leader keeps its lease alive.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/HoldMs"
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/elections/scheduler/campaign\" -H 'content-type: application/json' -d '{\"ttlMs\":15000,\"value\":\"worker-1\"}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/CampaignRequest"
              },
              "example": {
                "ttlMs": 15000,
                "value": "worker-1"
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "This candidate leads.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockGranted"
                },
                "example": {
                  "name": "scheduler",
                  "fence": 44,
                  "storeId": "926a1b0dabd4396d",
                  "leaseId": "l44",
                  "ttlMs": 15000,
                  "remainingMs": 14998,
                  "ticket": null
                }
              }
            }
          },
          "202": {
            "description": "Another one still does.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockQueued"
                },
                "example": {
                  "name": "scheduler",
                  "ticket": 46,
                  "position": 1,
                  "leaseId": "l46",
                  "ttlMs": 15000,
                  "remainingMs": 14998,
                  "idempotencyKey": "3f0c5f1e-6a57-4a43-9d7a-9d1c5f7f4f10"
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/LeaseNotFound"
          },
          "409": {
            "$ref": "#/components/responses/NotAcquired"
          },
          "410": {
            "$ref": "#/components/responses/LeaseGone"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/QuotaExceeded"
          }
        }
      }
    },
    "/v1/elections/{name}/proclaim": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "post": {
        "operationId": "proclaim",
        "x-permission": "lock:acquire",
        "tags": [
          "coordination"
        ],
        "summary": "Change the leader's value",
        "description": "The leader and its fence stay; observers get `lockUpdated`. It gives any hold of a lock another `owner` in the same way.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/elections/scheduler/proclaim\" -H 'content-type: application/json' -d '{\"leaseId\":\"l44\",\"fence\":44,\"value\":\"worker-1, draining\"}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/ProclaimRequest"
              },
              "example": {
                "leaseId": "l44",
                "fence": 44,
                "value": "worker-1, draining"
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "Proclaimed.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/Proclaimed"
                },
                "example": {
                  "name": "scheduler",
                  "fence": 44,
                  "revision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/NotHolder"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/QuotaExceeded"
          }
        }
      }
    },
    "/v1/elections/{name}/resign": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "post": {
        "operationId": "resign",
        "x-permission": "lock:acquire",
        "tags": [
          "coordination"
        ],
        "summary": "Stop leading",
        "description": "The next candidate leads from the same log entry on.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/elections/scheduler/resign\" -H 'content-type: application/json' -d '{\"leaseId\":\"l44\",\"fence\":44}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/ReleaseRequest"
              },
              "example": {
                "leaseId": "l44",
                "fence": 44
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "Resigned.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockReleased"
                },
                "example": {
                  "name": "scheduler",
                  "fence": 44,
                  "revision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/NotHolder"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/groups/{name}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "get": {
        "operationId": "listGroup",
        "x-permission": "lock:read",
        "tags": [
          "coordination"
        ],
        "summary": "Who is in a group",
        "description": "A member is whoever holds the lock `{name}/{member}`, so it is gone with its lease. To follow a group, watch the target `group`, over Socket.IO or with\n`GET /v1/watch?kind=group&key=`.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Limit"
          },
          {
            "$ref": "#/components/parameters/Cursor"
          },
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/groups/workers\""
          }
        ],
        "responses": {
          "200": {
            "description": "One page of members in the order of names.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/GroupPage"
                },
                "example": {
                  "items": [
                    {
                      "member": "w1",
                      "value": "http://10.0.0.5",
                      "fence": 44,
                      "leaseId": "l44",
                      "remainingMs": 9000
                    }
                  ],
                  "cursor": null,
                  "revision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      }
    },
    "/v1/groups/{name}/join": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "post": {
        "operationId": "joinGroup",
        "x-permission": "lock:acquire",
        "tags": [
          "coordination"
        ],
        "summary": "Join a group",
        "description": "A name that another member has answers 409 `lock_held`. The member keeps its lease alive.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/groups/workers/join\" -H 'content-type: application/json' -d '{\"member\":\"w1\",\"ttlMs\":15000,\"value\":\"http://10.0.0.5\"}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/JoinRequest"
              },
              "example": {
                "member": "w1",
                "ttlMs": 15000,
                "value": "http://10.0.0.5"
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The hold that is the membership.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockGranted"
                },
                "example": {
                  "name": "workers/w1",
                  "fence": 44,
                  "storeId": "926a1b0dabd4396d",
                  "leaseId": "l44",
                  "ttlMs": 15000,
                  "remainingMs": 14998,
                  "ticket": null
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/LeaseNotFound"
          },
          "409": {
            "$ref": "#/components/responses/NotFree"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/QuotaExceeded"
          }
        }
      }
    },
    "/v1/groups/{name}/leave": {
      "parameters": [
        {
          "$ref": "#/components/parameters/LockName"
        },
        {
          "$ref": "#/components/parameters/LockNameInQuery"
        }
      ],
      "post": {
        "operationId": "leaveGroup",
        "x-permission": "lock:acquire",
        "tags": [
          "coordination"
        ],
        "summary": "Leave a group",
        "description": "Takes what the join answered.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/groups/workers/leave\" -H 'content-type: application/json' -d '{\"member\":\"w1\",\"leaseId\":\"l44\",\"fence\":44}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/LeaveRequest"
              },
              "example": {
                "member": "w1",
                "leaseId": "l44",
                "fence": 44
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The member is gone.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LockReleased"
                },
                "example": {
                  "name": "workers/w1",
                  "fence": 44,
                  "revision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/NotHolder"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/barriers/{key}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "post": {
        "operationId": "arriveAtBarrier",
        "x-permission": "config:read config:write",
        "tags": [
          "coordination"
        ],
        "summary": "Wait until all parties have arrived",
        "description": "A barrier is a counter of arrivals under `key`: each `parties` of them are a round, and pass together. It can be used again at once, so arriving a second time\nwaits until all are done. All parties name the same number. A party that has arrived counts for good, even if it dies; deleting the key resets the barrier, and\nanswers those who still wait with 404.\n\nThe answer is held back for up to `holdMs`. After a 202, ask again with its `ticket`, which only waits; a request without one is another arrival.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/HoldMs"
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/barriers/payments/start?holdMs=0\" -H 'content-type: application/json' -d '{\"parties\":3}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/BarrierRequest"
              },
              "example": {
                "parties": 3
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "All have arrived.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/BarrierArrival"
                },
                "example": {
                  "key": "payments/start",
                  "passed": true,
                  "round": 1,
                  "position": 2,
                  "ticket": "40.41.2"
                }
              }
            }
          },
          "202": {
            "description": "Some are missing.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/BarrierArrival"
                },
                "example": {
                  "key": "payments/start",
                  "passed": false,
                  "round": 1,
                  "position": 2,
                  "ticket": "40.41.2"
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/KeyNotFound"
          },
          "409": {
            "$ref": "#/components/responses/NotAddedTo"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RefusedWrite"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/NoRoom"
          }
        }
      }
    },
    "/v1/diff/{key}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "get": {
        "operationId": "diffConfig",
        "x-permission": "config:read",
        "tags": [
          "config"
        ],
        "summary": "What changed between two revisions",
        "description": "The difference as a JSON Patch (RFC 6902), in which each operation also says what was there `before`. Objects are compared member by member; lists, text and bytes\n(in base64) as a whole, and so are values with more than 1,000 differences, or 256 KiB together. A key that existed at neither revision is not found.\n",
        "parameters": [
          {
            "name": "from",
            "in": "query",
            "required": true,
            "description": "The earlier revision.",
            "schema": {
              "$ref": "#/components/schemas/Revision"
            }
          },
          {
            "name": "to",
            "in": "query",
            "description": "The later one; by default the newest.",
            "schema": {
              "$ref": "#/components/schemas/Revision"
            }
          },
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/diff/payments/db/pool?from=1\""
          }
        ],
        "responses": {
          "200": {
            "description": "`from` and `to` are the modRevisions of the two versions; null where the key did not exist.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigDiff"
                },
                "example": {
                  "key": "payments/db/pool",
                  "from": 7,
                  "to": 41,
                  "changes": [
                    {
                      "op": "replace",
                      "path": "/size",
                      "before": 10,
                      "value": 20
                    }
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidReadRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/KeyNotFound"
          },
          "410": {
            "$ref": "#/components/responses/Compacted"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      }
    },
    "/v1/rollback/{key}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "post": {
        "operationId": "rollbackConfig",
        "x-permission": "config:read config:write",
        "tags": [
          "config"
        ],
        "summary": "Bring an old version back",
        "description": "Writes a new version with the value and the content type that the key had at `toRevision`; history loses nothing. It is a `PUT` in all other respects: the key is on no\nlease afterwards, and schemas and policies count. 404 when the key did not exist then.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IfMatch"
          },
          {
            "$ref": "#/components/parameters/IfNoneMatch"
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/rollback/payments/db/pool\" -H 'content-type: application/json' -d '{\"toRevision\":1}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/RollbackRequest"
              },
              "example": {
                "toRevision": 1
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The key has the old value.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigWritten"
                },
                "example": {
                  "key": "payments/db/pool",
                  "created": false,
                  "version": 4,
                  "createRevision": 7,
                  "modRevision": 52
                }
              }
            }
          },
          "201": {
            "description": "It had been deleted.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigWritten"
                },
                "example": {
                  "key": "payments/db/pool",
                  "created": true,
                  "version": 1,
                  "createRevision": 52,
                  "modRevision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidReadRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/KeyNotFound"
          },
          "409": {
            "$ref": "#/components/responses/ApprovalRequired"
          },
          "410": {
            "$ref": "#/components/responses/Compacted"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RefusedWrite"
          },
          "428": {
            "$ref": "#/components/responses/PreconditionRequired"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/NoRoom"
          }
        }
      }
    },
    "/v1/rollback": {
      "post": {
        "operationId": "rollbackPrefix",
        "x-permission": "config:read",
        "tags": [
          "config"
        ],
        "summary": "Bring all keys under a prefix back to a revision",
        "description": "Undoes what happened to them between `toRevision` and `fromRevision` (by default the newest), in one transaction: keys that were changed or deleted get their old values, and those\nthat were created are deleted, which takes `config:write` and `config:delete` for each of them. If one of these has changed since `fromRevision`, nothing is written (412). Keys on leases, staged changes, and\nkeys that the caller may not read are left alone. As in any transaction, at most 64 keys and 1 MiB may differ (413).\n\n`dryRun` only says what would be done. An `Idempotency-Key` needs `fromRevision`, such as that of a dry run, so that a repeat is the same transaction.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/rollback\" -H 'content-type: application/json' -d '{\"prefix\":\"payments/\",\"toRevision\":1,\"dryRun\":true}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/PrefixRollbackRequest"
              },
              "example": {
                "prefix": "payments/",
                "toRevision": 1,
                "dryRun": true
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "What was done; `revision` is null in a dry run.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/PrefixRolledBack"
                },
                "example": {
                  "fromRevision": 51,
                  "revision": 52,
                  "restored": [
                    "payments/db/pool"
                  ],
                  "deleted": [
                    "payments/db/draft"
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidReadRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/ApprovalRequired"
          },
          "410": {
            "$ref": "#/components/responses/Compacted"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RefusedWrite"
          },
          "428": {
            "$ref": "#/components/responses/PreconditionRequired"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/NoRoom"
          }
        }
      }
    },
    "/v1/rollouts/{key}/start": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "post": {
        "operationId": "startRollout",
        "x-permission": "config:write",
        "tags": [
          "config"
        ],
        "summary": "Give a new value to some clients first",
        "description": "The key keeps its value and gets a `rollout` beside it, which every read and every watch shows; each client decides by `Rollout` which of the two is its own, as `config.live` does. The start, each step and\nthe end are versions of the key. When the last step is over the value is promoted. Starting again replaces a rollout that is under way, and any other write to the key ends it.\n\nThe value is JSON, and is checked against schemas and policies now. `healthKey`, which takes the right to read it, must be `true` now (409 `rollout_unhealthy`); once it is anything else, or gone, the rollout is aborted.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IfMatch"
          },
          {
            "$ref": "#/components/parameters/IfNoneMatch"
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/rollouts/payments/db/pool/start\" -H 'content-type: application/json' -d '{\"value\":{\"size\":24},\"steps\":[{\"percent\":10,\"forMs\":600000},{\"percent\":50}]}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/RolloutRequest"
              },
              "example": {
                "value": {
                  "size": 24
                },
                "steps": [
                  {
                    "percent": 10,
                    "forMs": 600000
                  },
                  {
                    "percent": 50
                  }
                ]
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The first step has begun.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigWritten"
                },
                "example": {
                  "key": "payments/db/pool",
                  "created": false,
                  "version": 4,
                  "createRevision": 7,
                  "modRevision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/KeyNotFound"
          },
          "409": {
            "$ref": "#/components/responses/RolloutRefused"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RefusedWrite"
          },
          "428": {
            "$ref": "#/components/responses/PreconditionRequired"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/NoRoom"
          }
        }
      }
    },
    "/v1/rollouts/{key}/promote": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "post": {
        "operationId": "promoteRollout",
        "x-permission": "config:write",
        "tags": [
          "config"
        ],
        "summary": "Give the value of a rollout to all clients",
        "description": "It becomes the value of the key, whatever step the rollout is at.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IfMatch"
          },
          {
            "$ref": "#/components/parameters/IfNoneMatch"
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/rollouts/payments/db/pool/promote\" -H 'content-type: application/json' -d '{}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/RolloutEndRequest"
              },
              "example": {}
            }
          }
        },
        "responses": {
          "200": {
            "description": "Promoted.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigWritten"
                },
                "example": {
                  "key": "payments/db/pool",
                  "created": false,
                  "version": 4,
                  "createRevision": 7,
                  "modRevision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/RolloutNotFound"
          },
          "409": {
            "$ref": "#/components/responses/ApprovalRequired"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "428": {
            "$ref": "#/components/responses/PreconditionRequired"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/rollouts/{key}/abort": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "post": {
        "operationId": "abortRollout",
        "x-permission": "config:write",
        "tags": [
          "config"
        ],
        "summary": "Take a rollout back",
        "description": "All clients use the value of the key again. No policy and no quota refuses this.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IfMatch"
          },
          {
            "$ref": "#/components/parameters/IfNoneMatch"
          },
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/rollouts/payments/db/pool/abort\" -H 'content-type: application/json' -d '{}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/RolloutEndRequest"
              },
              "example": {}
            }
          }
        },
        "responses": {
          "200": {
            "description": "Aborted.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "ETag": {
                "$ref": "#/components/headers/ETag"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ConfigWritten"
                },
                "example": {
                  "key": "payments/db/pool",
                  "created": false,
                  "version": 4,
                  "createRevision": 7,
                  "modRevision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/RolloutNotFound"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/approve/{key}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/Key"
        },
        {
          "$ref": "#/components/parameters/KeyInQuery"
        }
      ],
      "post": {
        "operationId": "approveChange",
        "x-permission": "config:read",
        "tags": [
          "config"
        ],
        "summary": "Make a change that somebody else has staged",
        "description": "Under a policy with `approvalRequired` one principal writes the new value to `_staged/{key}`, or `null` with the content type `application/vnd.keyhold.deletion+json` for a deletion. Another one\napproves it, and names the modRevision of what it has reviewed: the key is changed and the staged change deleted, in one transaction. To reject a change, delete it.\n\nIt takes the rights to read and delete the staged change, and to read and write (or delete) the key.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/approve/payments/db/pool\" -H 'content-type: application/json' -d '{\"revision\":51}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/ApproveRequest"
              },
              "example": {
                "revision": 51
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "The change is made.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ChangeApproved"
                },
                "example": {
                  "key": "payments/db/pool",
                  "stagedBy": "ann",
                  "revision": 52
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/KeyNotFound"
          },
          "409": {
            "$ref": "#/components/responses/ApprovalRequired"
          },
          "412": {
            "$ref": "#/components/responses/RevisionMismatch"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RefusedWrite"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "507": {
            "$ref": "#/components/responses/NoRoom"
          }
        }
      }
    },
    "/v1/dump": {
      "get": {
        "operationId": "dumpConfig",
        "x-permission": "config:read",
        "tags": [
          "config"
        ],
        "summary": "All keys under a prefix in one answer",
        "description": "One entry on each line, all at one revision, made while they are sent. The last line has no key: it says `revision` and `count`, and an answer without it is not complete.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Prefix"
          },
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/MinRevision"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/dump?prefix=payments/\""
          }
        ],
        "responses": {
          "200": {
            "description": "The lines.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/x-ndjson": {
                "schema": {
                  "$ref": "#/components/schemas/DumpLine"
                },
                "example": {
                  "revision": 52,
                  "count": 0
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          },
          "504": {
            "$ref": "#/components/responses/RevisionNotReached"
          }
        }
      }
    },
    "/v1/compact": {
      "post": {
        "operationId": "compactHistory",
        "x-permission": "cluster:manage",
        "x-repeat": "Compacting to a revision twice does the same as once.",
        "tags": [
          "cluster"
        ],
        "summary": "Drop old revisions now",
        "description": "History is compacted by itself; this is for what must not stay readable, such as a secret that was overwritten. `revision` becomes the oldest that can be read, whatever watchers still need; versions that a policy\nkeeps stay. It takes a log entry for each 128 revisions: `compactRevision` of `GET /v1/cluster` shows how far it is.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Store"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/compact\" -H 'content-type: application/json' -d '{\"revision\":0}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/Compaction"
              },
              "example": {
                "revision": 0
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "Compaction has begun.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/Compaction"
                },
                "example": {
                  "revision": 0
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidReadRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/cluster": {
      "get": {
        "operationId": "getCluster",
        "x-permission": "cluster:read",
        "tags": [
          "cluster"
        ],
        "summary": "The state of the answering node and of its cluster",
        "description": "The node that was asked answers from what it knows. No leader is needed.",
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/cluster\""
          }
        ],
        "responses": {
          "200": {
            "description": "The node's view.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ClusterStatus"
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          }
        }
      }
    },
    "/v1/cluster/nodes": {
      "get": {
        "operationId": "listNodes",
        "x-permission": "cluster:read",
        "tags": [
          "cluster"
        ],
        "summary": "How every node sees itself",
        "description": "The node that was asked asks the other members, and waits for a second at most. A learner that has not joined yet is not asked. Answers may be half a second old.",
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/cluster/nodes\""
          }
        ],
        "responses": {
          "200": {
            "description": "All members, in the order of their ids.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/ClusterNodes"
                },
                "example": {
                  "nodes": [
                    {
                      "id": "n3",
                      "kind": "voter",
                      "apiUrl": "http://10.0.0.3:7001",
                      "status": null
                    }
                  ]
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          }
        }
      }
    },
    "/v1/cluster/members": {
      "post": {
        "operationId": "addMember",
        "x-permission": "cluster:manage",
        "x-repeat": "A learner with these addresses is there already, and the answer says so.",
        "tags": [
          "cluster"
        ],
        "summary": "Add a node as a learner",
        "description": "A learner receives all entries and has no vote. The node may be started before or after this request (`keyhold server --join`).\nAdding a learner again under the same addresses changes nothing, and is answered once a majority has agreed. The id of a\nremoved member is refused for ever; a cluster has at most 8,192 ids, those of removed members included.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/cluster/members\" -H 'content-type: application/json' -d '{\"id\":\"n4\",\"peerUrl\":\"http://10.0.0.4:7101\",\"apiUrl\":\"http://10.0.0.4:7001\"}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/AddMemberRequest"
              },
              "example": {
                "id": "n4",
                "peerUrl": "http://10.0.0.4:7101",
                "apiUrl": "http://10.0.0.4:7001"
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "It is a learner already.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/MembershipChanged"
                }
              }
            }
          },
          "201": {
            "description": "It is a learner now.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/MembershipChanged"
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/NotAdded"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/AdminUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "508": {
            "$ref": "#/components/responses/ForwardLoop"
          }
        }
      }
    },
    "/v1/cluster/members/{id}": {
      "parameters": [
        {
          "$ref": "#/components/parameters/MemberId"
        }
      ],
      "delete": {
        "operationId": "removeMember",
        "x-permission": "cluster:manage",
        "x-repeat": "What is no member stays so.",
        "tags": [
          "cluster"
        ],
        "summary": "Remove a member",
        "description": "A voter leaves through a joint phase, and the answer comes when that is over. A leader that removes itself steps down\nafterwards. The removed node stops by itself. Removing it again changes nothing.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X DELETE \"$KEYHOLD/v1/cluster/members/n3\""
          }
        ],
        "responses": {
          "200": {
            "description": "It is not a member.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/MembershipChanged"
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/NotMember"
          },
          "409": {
            "$ref": "#/components/responses/NotRemoved"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/AdminUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "508": {
            "$ref": "#/components/responses/ForwardLoop"
          }
        }
      }
    },
    "/v1/cluster/members/{id}/promote": {
      "parameters": [
        {
          "$ref": "#/components/parameters/MemberId"
        }
      ],
      "post": {
        "operationId": "promoteMember",
        "x-permission": "cluster:manage",
        "x-repeat": "A voter stays one.",
        "tags": [
          "cluster"
        ],
        "summary": "Make a learner a voter",
        "description": "Refused while the learner lags, with the number of entries that it lacks. Promoting a voter changes nothing.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/cluster/members/n4/promote\""
          }
        ],
        "responses": {
          "200": {
            "description": "It is a voter.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/MembershipChanged"
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/NotMember"
          },
          "409": {
            "$ref": "#/components/responses/NotPromoted"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/AdminUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "508": {
            "$ref": "#/components/responses/ForwardLoop"
          }
        }
      }
    },
    "/v1/cluster/members/{id}/replace": {
      "parameters": [
        {
          "$ref": "#/components/parameters/MemberId"
        }
      ],
      "post": {
        "operationId": "replaceMember",
        "x-permission": "cluster:manage",
        "x-repeat": "What was replaced stays so.",
        "tags": [
          "cluster"
        ],
        "summary": "Put a learner in the place of a voter",
        "description": "Removes the voter and promotes the learner `by` in one joint change, so that the number of voters stays the same; the\nvoter may be dead. Repeating a replacement that was made changes nothing.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/cluster/members/n3/replace\" -H 'content-type: application/json' -d '{\"by\":\"n4\"}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/ReplaceMemberRequest"
              },
              "example": {
                "by": "n4"
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "It was replaced.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/MembershipChanged"
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/NotMember"
          },
          "409": {
            "$ref": "#/components/responses/NotReplaced"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/AdminUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "508": {
            "$ref": "#/components/responses/ForwardLoop"
          }
        }
      }
    },
    "/v1/cluster/transfer": {
      "post": {
        "operationId": "transferLeadership",
        "x-permission": "cluster:manage",
        "x-repeat": "The node `to` leads already. Without `to` leadership moves on once more, which costs some milliseconds.",
        "tags": [
          "cluster"
        ],
        "summary": "Hand leadership over",
        "description": "To the voter `to`, or to the one with the longest log. Writes wait for some milliseconds meanwhile. Handing over to the node\nthat leads already changes nothing.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/cluster/transfer\" -H 'content-type: application/json' -d '{\"to\":\"n2\"}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/TransferRequest"
              },
              "example": {
                "to": "n2"
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "Another node leads.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/LeadershipTransferred"
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/NotTransferred"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/AdminUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          },
          "508": {
            "$ref": "#/components/responses/ForwardLoop"
          }
        }
      }
    },
    "/v1/snapshot": {
      "get": {
        "operationId": "getSnapshot",
        "x-permission": "config:read lock:read lease:read",
        "tags": [
          "cluster"
        ],
        "summary": "Save the whole store",
        "description": "Everything that the store holds at one revision, while writes go on: one JSON object a line, as the schema `SnapshotLine` says. First comes\nthe head, last the end, with a checksum of all that precedes it. **Without its end a snapshot is incomplete**: the node breaks the\nconnection off when it cannot go on, among others when history was compacted before the client had read it all.\n\nLocks and leases are there to be looked at. `keyhold snapshot restore` makes a new cluster of the keys that belong to no lease.\nA node without a leader answers with `consistency=stale`.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/Consistency"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl --fail \"$KEYHOLD/v1/snapshot\" -o store.keyhold"
          }
        ],
        "responses": {
          "200": {
            "description": "The store.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/jsonl": {
                "schema": {
                  "type": "string",
                  "contentMediaType": "application/json",
                  "contentSchema": {
                    "$ref": "#/components/schemas/SnapshotLine"
                  }
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          }
        }
      }
    },
    "/v1/identity/self": {
      "get": {
        "operationId": "getSelf",
        "x-permission": "authenticated",
        "tags": [
          "identity"
        ],
        "summary": "Who the caller is, and what it may do",
        "description": "With identity off there is no principal, and everything is allowed.",
        "parameters": [
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/identity/self\""
          }
        ],
        "responses": {
          "200": {
            "description": "The caller.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/Self"
                },
                "example": {
                  "principal": "billing",
                  "roles": [
                    "billing-config"
                  ],
                  "grants": [
                    {
                      "kind": "config",
                      "verbs": [
                        "read"
                      ],
                      "prefix": "billing/"
                    }
                  ],
                  "token": {
                    "id": "3f9c2d71a0b54e88",
                    "principal": "billing",
                    "label": "ci",
                    "expiresAt": "2027-01-01T00:00:00.000Z",
                    "createdAt": "2026-12-01T08:00:00.000Z"
                  }
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          }
        }
      }
    },
    "/v1/identity/permission": {
      "get": {
        "operationId": "getPermission",
        "x-permission": "authenticated",
        "tags": [
          "identity"
        ],
        "summary": "Whether the caller may do something",
        "description": "Asks without doing it. Without `name` and `prefix` it is asked for everything of the kind.",
        "parameters": [
          {
            "name": "verb",
            "in": "query",
            "required": true,
            "description": "What is to be done.",
            "schema": {
              "$ref": "#/components/schemas/Verb"
            }
          },
          {
            "name": "kind",
            "in": "query",
            "required": true,
            "description": "To what.",
            "schema": {
              "$ref": "#/components/schemas/ResourceKind"
            }
          },
          {
            "name": "name",
            "in": "query",
            "description": "One key or lock.",
            "schema": {
              "$ref": "#/components/schemas/Key"
            }
          },
          {
            "name": "prefix",
            "in": "query",
            "description": "All keys or locks that begin with it.",
            "schema": {
              "type": "string",
              "maxLength": 480
            }
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/identity/permission?verb=write&kind=config&name=payments/db/pool\""
          }
        ],
        "responses": {
          "200": {
            "description": "The answer.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/Permission"
                },
                "example": {
                  "allowed": true
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          }
        }
      }
    },
    "/v1/identity/roles": {
      "get": {
        "operationId": "listRoles",
        "x-permission": "identity:read",
        "tags": [
          "identity"
        ],
        "summary": "List roles",
        "description": "In byte order of their names. `admin` is built in and grants everything.",
        "parameters": [
          {
            "$ref": "#/components/parameters/Limit"
          },
          {
            "$ref": "#/components/parameters/Cursor"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/identity/roles\""
          }
        ],
        "responses": {
          "200": {
            "description": "One page.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/RolePage"
                },
                "example": {
                  "items": [
                    {
                      "name": "payments",
                      "grants": [
                        {
                          "kind": "config",
                          "verbs": [
                            "read",
                            "write"
                          ],
                          "prefix": "payments/"
                        }
                      ]
                    }
                  ],
                  "cursor": null,
                  "revision": 44
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          }
        }
      }
    },
    "/v1/identity/roles/{role}": {
      "parameters": [
        {
          "name": "role",
          "in": "path",
          "required": true,
          "description": "The role.",
          "schema": {
            "$ref": "#/components/schemas/IdentityName"
          }
        }
      ],
      "put": {
        "operationId": "putRole",
        "x-permission": "identity:manage",
        "tags": [
          "identity"
        ],
        "summary": "Make a role, or replace what it grants",
        "description": "It counts at once, for every principal that has the role. There are no grants that forbid; what is not granted is refused.",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X PUT \"$KEYHOLD/v1/identity/roles/billing-config\" -H 'content-type: application/json' -d '{\"grants\":[{\"kind\":\"config\",\"verbs\":[\"read\"],\"prefix\":\"billing/\"}]}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/RoleRequest"
              },
              "example": {
                "grants": [
                  {
                    "kind": "config",
                    "verbs": [
                      "read"
                    ],
                    "prefix": "billing/"
                  },
                  {
                    "kind": "lock",
                    "verbs": [
                      "read",
                      "acquire"
                    ],
                    "prefix": "billing/"
                  }
                ]
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "It is in force.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/IdentityWritten"
                },
                "example": {
                  "created": true
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "409": {
            "$ref": "#/components/responses/RoleFixed"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      },
      "delete": {
        "operationId": "deleteRole",
        "x-permission": "identity:manage",
        "tags": [
          "identity"
        ],
        "summary": "Delete a role that nobody has",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X DELETE \"$KEYHOLD/v1/identity/roles/billing-config\""
          }
        ],
        "responses": {
          "200": {
            "description": "It is gone.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/IdentityDeleted"
                },
                "example": {
                  "deleted": true
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/RoleNotFound"
          },
          "409": {
            "$ref": "#/components/responses/RoleKept"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/identity/principals": {
      "get": {
        "operationId": "listPrincipals",
        "x-permission": "identity:read",
        "tags": [
          "identity"
        ],
        "summary": "List principals",
        "description": "People and programs with their roles, in byte order of their names.",
        "parameters": [
          {
            "$ref": "#/components/parameters/Limit"
          },
          {
            "$ref": "#/components/parameters/Cursor"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/identity/principals\""
          }
        ],
        "responses": {
          "200": {
            "description": "One page.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/PrincipalPage"
                },
                "example": {
                  "items": [
                    {
                      "name": "billing",
                      "roles": [
                        "payments"
                      ]
                    }
                  ],
                  "cursor": null,
                  "revision": 44
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          }
        }
      }
    },
    "/v1/identity/principals/{principal}": {
      "parameters": [
        {
          "name": "principal",
          "in": "path",
          "required": true,
          "description": "The principal.",
          "schema": {
            "$ref": "#/components/schemas/IdentityName"
          }
        }
      ],
      "put": {
        "operationId": "putPrincipal",
        "x-permission": "identity:manage",
        "tags": [
          "identity"
        ],
        "summary": "Make a principal, or replace its roles",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X PUT \"$KEYHOLD/v1/identity/principals/billing\" -H 'content-type: application/json' -d '{\"roles\":[\"admin\"]}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/PrincipalRequest"
              },
              "example": {
                "roles": [
                  "billing-config"
                ]
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "It is in force.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/IdentityWritten"
                },
                "example": {
                  "created": true
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/RoleNotFound"
          },
          "409": {
            "$ref": "#/components/responses/LastAdmin"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      },
      "delete": {
        "operationId": "deletePrincipal",
        "x-permission": "identity:manage",
        "tags": [
          "identity"
        ],
        "summary": "Delete a principal with all its tokens",
        "description": "What it holds stays until its leases end. Nobody renews them any more.",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X DELETE \"$KEYHOLD/v1/identity/principals/billing\""
          }
        ],
        "responses": {
          "200": {
            "description": "It is gone.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/IdentityDeleted"
                },
                "example": {
                  "deleted": true
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/PrincipalNotFound"
          },
          "409": {
            "$ref": "#/components/responses/LastAdmin"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/identity/principals/{principal}/limits": {
      "parameters": [
        {
          "name": "principal",
          "in": "path",
          "required": true,
          "description": "The principal.",
          "schema": {
            "$ref": "#/components/schemas/IdentityName"
          }
        }
      ],
      "put": {
        "operationId": "limitPrincipal",
        "x-permission": "identity:manage",
        "tags": [
          "identity"
        ],
        "summary": "Say how many leases a principal may have",
        "description": "Each hold and each wait has a lease, unless it names one. One more is answered 429 `limit_reached`; renewals and releases never are. Leases from before there was a limit\ncount from their next renewal on.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X PUT \"$KEYHOLD/v1/identity/principals/billing/limits\" -H 'content-type: application/json' -d '{\"leasesMax\":100}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/PrincipalLimits"
              },
              "example": {
                "leasesMax": 100
              }
            }
          }
        },
        "responses": {
          "200": {
            "description": "It is in force.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/IdentityWritten"
                },
                "example": {
                  "created": false
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/PrincipalNotFound"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/identity/tokens": {
      "get": {
        "operationId": "listTokens",
        "x-permission": "identity:read",
        "tags": [
          "identity"
        ],
        "summary": "List tokens",
        "description": "In byte order of their ids. The secret in a token is shown once, when it is created.",
        "parameters": [
          {
            "$ref": "#/components/parameters/Limit"
          },
          {
            "$ref": "#/components/parameters/Cursor"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/identity/tokens\""
          }
        ],
        "responses": {
          "200": {
            "description": "One page.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/TokenPage"
                },
                "example": {
                  "items": [
                    {
                      "id": "3f0c5f1e6a574a43",
                      "principal": "billing",
                      "label": "staging",
                      "expiresAt": null,
                      "createdAt": "2026-11-21T08:00:00.000Z"
                    }
                  ],
                  "cursor": null,
                  "revision": 44
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          }
        }
      },
      "post": {
        "operationId": "createToken",
        "x-permission": "identity:manage",
        "tags": [
          "identity"
        ],
        "summary": "Create a token for a principal",
        "description": "Its older tokens go on to count, so that a new one can take their place without a gap: create, distribute, revoke. The answer is the\nonly one with the whole token. With an `Idempotency-Key` a repeat creates no second one: it is answered 422 `request_mismatch` with the id of\nthe first. Revoke that, and create another one under a new key.\n",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X POST \"$KEYHOLD/v1/identity/tokens\" -H 'content-type: application/json' -d '{\"principal\":\"billing\",\"expiresInMs\":2592000000,\"label\":\"ci\"}'"
          }
        ],
        "requestBody": {
          "required": true,
          "content": {
            "application/json": {
              "schema": {
                "$ref": "#/components/schemas/TokenRequest"
              },
              "example": {
                "principal": "billing",
                "expiresInMs": 2592000000,
                "label": "ci"
              }
            }
          }
        },
        "responses": {
          "201": {
            "description": "The token.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/TokenCreated"
                },
                "example": {
                  "id": "3f0c5f1e6a574a43",
                  "token": "khk_3f0c5f1e6a574a43_...",
                  "principal": "billing",
                  "expiresAt": null
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/PrincipalNotFound"
          },
          "413": {
            "$ref": "#/components/responses/TooLarge"
          },
          "415": {
            "$ref": "#/components/responses/UnsupportedMediaType"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "429": {
            "$ref": "#/components/responses/LimitReached"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/identity/tokens/{token}": {
      "parameters": [
        {
          "name": "token",
          "in": "path",
          "required": true,
          "description": "The id of the token; never the token itself.",
          "schema": {
            "$ref": "#/components/schemas/TokenId"
          }
        }
      ],
      "delete": {
        "operationId": "revokeToken",
        "x-permission": "identity:manage",
        "tags": [
          "identity"
        ],
        "summary": "Revoke a token",
        "description": "From the moment of the answer no node takes a write with it, nor answers a linearizable read. Its watches end.",
        "parameters": [
          {
            "$ref": "#/components/parameters/IdempotencyKey"
          },
          {
            "$ref": "#/components/parameters/RequestSince"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl -X DELETE \"$KEYHOLD/v1/identity/tokens/3f9c2d71a0b54e88\""
          }
        ],
        "responses": {
          "200": {
            "description": "It is gone.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/IdentityDeleted"
                },
                "example": {
                  "deleted": true
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "404": {
            "$ref": "#/components/responses/TokenNotFound"
          },
          "409": {
            "$ref": "#/components/responses/LastAdmin"
          },
          "422": {
            "$ref": "#/components/responses/RequestMismatch"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/WriteUnavailable"
          },
          "504": {
            "$ref": "#/components/responses/OutcomeUnknown"
          }
        }
      }
    },
    "/v1/audit": {
      "get": {
        "operationId": "listAudit",
        "x-permission": "audit:read",
        "tags": [
          "identity"
        ],
        "summary": "List who did what",
        "description": "One record for each thing that was done to identity, to members, or to the lock of somebody else, the newest first. There are no values in\nit. The last 10,000 of broken locks are kept, and the last 10,000 of everything else, so that neither displaces the other. Numbers rise\nby one over both, so that whoever collects them (`after`) sees whether one is missing. What was refused changed nothing, and is in the log of\nthe node that refused it.\n",
        "parameters": [
          {
            "name": "principal",
            "in": "query",
            "description": "Only what this one did.",
            "schema": {
              "$ref": "#/components/schemas/IdentityName"
            }
          },
          {
            "name": "action",
            "in": "query",
            "description": "Only this.",
            "schema": {
              "$ref": "#/components/schemas/AuditAction"
            }
          },
          {
            "name": "after",
            "in": "query",
            "description": "Only records with higher numbers.",
            "schema": {
              "type": "integer",
              "minimum": 0,
              "maximum": 9007199254740991
            }
          },
          {
            "$ref": "#/components/parameters/Limit"
          },
          {
            "$ref": "#/components/parameters/Cursor"
          },
          {
            "$ref": "#/components/parameters/Timeout"
          }
        ],
        "x-codeSamples": [
          {
            "lang": "curl",
            "source": "curl \"$KEYHOLD/v1/audit?action=tokenCreated\""
          }
        ],
        "responses": {
          "200": {
            "description": "One page.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              },
              "Keyhold-Consistency": {
                "$ref": "#/components/headers/Keyhold-Consistency"
              },
              "Keyhold-Staleness-Ms": {
                "$ref": "#/components/headers/Keyhold-Staleness-Ms"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/AuditPage"
                },
                "example": {
                  "items": [
                    {
                      "number": 12,
                      "at": "2026-01-05T09:00:00.000Z",
                      "action": "principalPut",
                      "target": "billing",
                      "about": [
                        "billing-config"
                      ],
                      "principal": "ann",
                      "tokenId": "3f9c2d71a0b54e88",
                      "address": "10.0.0.7",
                      "requestId": "Zk3vWm1Q-4f"
                    }
                  ],
                  "cursor": null,
                  "revision": 41
                }
              }
            }
          },
          "400": {
            "$ref": "#/components/responses/InvalidRequest"
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          },
          "500": {
            "$ref": "#/components/responses/Internal"
          },
          "503": {
            "$ref": "#/components/responses/Unavailable"
          }
        }
      }
    },
    "/livez": {
      "get": {
        "operationId": "getLiveness",
        "x-permission": "open",
        "tags": [
          "ops"
        ],
        "summary": "Whether the process serves requests",
        "parameters": [
          {
            "$ref": "#/components/parameters/Verbose"
          }
        ],
        "responses": {
          "200": {
            "description": "The process serves requests.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/Health"
                },
                "example": {
                  "status": "ok"
                }
              }
            }
          }
        }
      }
    },
    "/readyz": {
      "get": {
        "operationId": "getReadiness",
        "x-permission": "open",
        "tags": [
          "ops"
        ],
        "summary": "Whether the node should get traffic",
        "description": "A node is ready when it knows a leader, lags at most 1,000 entries in applying what is committed, does not lack a part of its log that was lost, and is not shutting down.",
        "parameters": [
          {
            "$ref": "#/components/parameters/Verbose"
          }
        ],
        "responses": {
          "200": {
            "description": "Ready.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "$ref": "#/components/schemas/Health"
                },
                "example": {
                  "status": "ok",
                  "checks": [
                    {
                      "name": "leader",
                      "ok": true,
                      "detail": "n1 in term 4"
                    }
                  ]
                }
              }
            }
          },
          "503": {
            "$ref": "#/components/responses/NotReady"
          }
        }
      }
    },
    "/metrics": {
      "get": {
        "operationId": "getMetrics",
        "x-permission": "cluster:read",
        "tags": [
          "ops"
        ],
        "summary": "Prometheus metrics",
        "responses": {
          "200": {
            "description": "The text exposition format.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "text/plain": {
                "schema": {
                  "type": "string"
                }
              }
            }
          },
          "401": {
            "$ref": "#/components/responses/Unauthenticated"
          },
          "403": {
            "$ref": "#/components/responses/PermissionDenied"
          }
        }
      }
    },
    "/openapi.json": {
      "get": {
        "operationId": "getOpenApi",
        "x-permission": "open",
        "tags": [
          "ops"
        ],
        "summary": "This document as JSON",
        "responses": {
          "200": {
            "description": "OpenAPI 3.1.",
            "headers": {
              "Keyhold-Revision": {
                "$ref": "#/components/headers/Keyhold-Revision"
              },
              "Keyhold-Term": {
                "$ref": "#/components/headers/Keyhold-Term"
              },
              "Keyhold-Served-By": {
                "$ref": "#/components/headers/Keyhold-Served-By"
              },
              "Keyhold-Leader": {
                "$ref": "#/components/headers/Keyhold-Leader"
              },
              "Keyhold-Store": {
                "$ref": "#/components/headers/Keyhold-Store"
              },
              "Keyhold-Position": {
                "$ref": "#/components/headers/Keyhold-Position"
              }
            },
            "content": {
              "application/json": {
                "schema": {
                  "type": "object",
                  "additionalProperties": true
                }
              }
            }
          }
        }
      }
    }
  },
  "components": {
    "securitySchemes": {
      "token": {
        "type": "http",
        "scheme": "bearer",
        "description": "`keyhold token create` makes one; a JWT of the configured identity provider counts as well. It is never part of a URL."
      }
    },
    "parameters": {
      "Key": {
        "name": "key",
        "in": "path",
        "required": true,
        "description": "The key. Slashes raw or as `%2F`.",
        "schema": {
          "$ref": "#/components/schemas/Key"
        }
      },
      "LockName": {
        "name": "name",
        "in": "path",
        "required": true,
        "description": "The lock's name. Slashes raw or as `%2F`.",
        "schema": {
          "$ref": "#/components/schemas/Key"
        }
      },
      "KeyInQuery": {
        "name": "key",
        "in": "query",
        "description": "The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a\nleading or trailing slash, or special characters. Proxies normalize paths, but not query strings.\n",
        "schema": {
          "$ref": "#/components/schemas/Key"
        }
      },
      "LockNameInQuery": {
        "name": "name",
        "in": "query",
        "description": "The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty\nsegments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.\n",
        "schema": {
          "$ref": "#/components/schemas/Key"
        }
      },
      "MemberId": {
        "name": "id",
        "in": "path",
        "required": true,
        "description": "The member.",
        "schema": {
          "$ref": "#/components/schemas/NodeId"
        }
      },
      "LeaseIdInPath": {
        "name": "id",
        "in": "path",
        "required": true,
        "description": "The lease.",
        "schema": {
          "$ref": "#/components/schemas/LeaseId"
        }
      },
      "HoldMs": {
        "name": "holdMs",
        "in": "query",
        "description": "How long the answer may be held back. It may differ between repeats under one `Idempotency-Key`.",
        "schema": {
          "type": "integer",
          "minimum": 0,
          "maximum": 60000,
          "default": 60000
        }
      },
      "GuardLock": {
        "name": "lock",
        "in": "query",
        "description": "With `fence`, the write counts only while that hold has this lock; else 409 `not_holder`. It takes the right to read the lock.",
        "schema": {
          "$ref": "#/components/schemas/Key"
        }
      },
      "GuardFence": {
        "name": "fence",
        "in": "query",
        "description": "See `lock`.",
        "schema": {
          "$ref": "#/components/schemas/Fence"
        }
      },
      "Prefix": {
        "name": "prefix",
        "in": "query",
        "description": "Only names that start with it; an empty prefix selects all.",
        "schema": {
          "type": "string",
          "maxLength": 480,
          "default": ""
        }
      },
      "Limit": {
        "name": "limit",
        "in": "query",
        "description": "The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a\npage may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.\n",
        "schema": {
          "type": "integer",
          "minimum": 1,
          "maximum": 1000,
          "default": 100
        }
      },
      "Cursor": {
        "name": "cursor",
        "in": "query",
        "description": "The cursor that the previous page returned; opaque.",
        "schema": {
          "type": "string",
          "minLength": 1,
          "maxLength": 2048
        }
      },
      "Consistency": {
        "name": "consistency",
        "in": "query",
        "description": "A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied.",
        "schema": {
          "$ref": "#/components/schemas/Consistency"
        }
      },
      "MinRevision": {
        "name": "minRevision",
        "in": "query",
        "description": "Wait until this node has reached this revision, for example to read your own writes with `stale`.",
        "schema": {
          "$ref": "#/components/schemas/Revision"
        }
      },
      "IfMatch": {
        "name": "If-Match",
        "in": "header",
        "description": "The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag\n(`W/\"41\"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.\n",
        "schema": {
          "type": "string",
          "example": "\"41\""
        }
      },
      "IfNoneMatch": {
        "name": "If-None-Match",
        "in": "header",
        "description": "The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.\nComparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.\n",
        "schema": {
          "type": "string",
          "example": "*"
        }
      },
      "IdempotencyKey": {
        "name": "Idempotency-Key",
        "in": "header",
        "description": "Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a\ndifferent request under it answers 422. Each principal has names of its own.\n",
        "schema": {
          "$ref": "#/components/schemas/IdempotencyKey"
        }
      },
      "RequestSince": {
        "name": "Keyhold-Request-Since",
        "in": "header",
        "description": "A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request\nthat may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.\n",
        "schema": {
          "$ref": "#/components/schemas/Position"
        }
      },
      "Store": {
        "name": "Keyhold-Store",
        "in": "header",
        "description": "The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers\n412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.\n",
        "schema": {
          "$ref": "#/components/schemas/StoreId"
        }
      },
      "Timeout": {
        "name": "Keyhold-Timeout-Ms",
        "in": "header",
        "description": "For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is\nknown then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its\nown settings say (5 s by default).\n",
        "schema": {
          "type": "integer",
          "minimum": 1,
          "maximum": 86400000
        }
      },
      "Verbose": {
        "name": "verbose",
        "in": "query",
        "description": "Also list the single checks. The value does not matter, and may be left out.",
        "allowEmptyValue": true,
        "schema": {
          "type": "string"
        }
      }
    },
    "headers": {
      "Keyhold-Revision": {
        "description": "The revision that the answering node had reached. For a GET of one key, lock or lease it is the one at which that was read, so a watch from the next revision misses nothing. After a write it can be later than the revision of the write, which the body has.",
        "required": true,
        "schema": {
          "$ref": "#/components/schemas/Revision"
        }
      },
      "Keyhold-Term": {
        "description": "The Raft term of the answering node.",
        "required": true,
        "schema": {
          "type": "integer",
          "minimum": 0,
          "maximum": 9007199254740991
        }
      },
      "Keyhold-Served-By": {
        "description": "The node that answered.",
        "required": true,
        "schema": {
          "type": "string"
        }
      },
      "Keyhold-Leader": {
        "description": "Where clients reach the leader, when that is another node than the one that answered. A write sent there is not passed on from node to node, and so takes less time.",
        "required": false,
        "schema": {
          "type": "string",
          "format": "uri"
        }
      },
      "Keyhold-Store": {
        "description": "A random name of this store, which another store never has. Revisions and fences of two stores are not comparable.",
        "required": true,
        "schema": {
          "$ref": "#/components/schemas/StoreId"
        }
      },
      "Keyhold-Position": {
        "description": "The store and the last applied index of the answering node, for `Keyhold-Request-Since`.",
        "required": true,
        "schema": {
          "$ref": "#/components/schemas/Position"
        }
      },
      "Keyhold-Consistency": {
        "description": "How the read was done.",
        "required": true,
        "schema": {
          "$ref": "#/components/schemas/Consistency"
        }
      },
      "Keyhold-Staleness-Ms": {
        "description": "On stale reads: how long ago the node last heard a leader; 0 on the leader. What it shows may be that old, and older while it catches up. Absent when it has heard no leader since it started.",
        "required": false,
        "schema": {
          "type": "integer",
          "minimum": 0
        }
      },
      "ETag": {
        "description": "The key's modRevision in quotes.",
        "required": true,
        "schema": {
          "$ref": "#/components/schemas/EntityTag"
        }
      },
      "Retry-After": {
        "description": "Seconds, at least 1.",
        "required": true,
        "schema": {
          "type": "integer",
          "minimum": 1
        }
      }
    },
    "responses": {
      "Unauthenticated": {
        "description": "`unauthenticated`: the node asks for an identity, and there is no token, or none that counts.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "WWW-Authenticate": {
            "description": "`Bearer`",
            "required": true,
            "schema": {
              "const": "Bearer"
            }
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/UnauthenticatedProblem"
            }
          }
        }
      },
      "PermissionDenied": {
        "description": "`permission_denied`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/PermissionDeniedProblem"
            }
          }
        }
      },
      "RoleNotFound": {
        "description": "`role_not_found`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/RoleNotFoundProblem"
            }
          }
        }
      },
      "RoleFixed": {
        "description": "`role_fixed`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/RoleFixedProblem"
            }
          }
        }
      },
      "RoleKept": {
        "description": "`role_fixed`, `role_in_use`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/RoleFixedProblem"
                },
                {
                  "$ref": "#/components/schemas/RoleInUseProblem"
                }
              ]
            }
          }
        }
      },
      "PrincipalNotFound": {
        "description": "`principal_not_found`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/PrincipalNotFoundProblem"
            }
          }
        }
      },
      "TokenNotFound": {
        "description": "`token_not_found`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/TokenNotFoundProblem"
            }
          }
        }
      },
      "LastAdmin": {
        "description": "`last_admin`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/LastAdminProblem"
            }
          }
        }
      },
      "InvalidRequest": {
        "description": "`invalid_request`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/InvalidRequestProblem"
            }
          }
        }
      },
      "InvalidReadRequest": {
        "description": "`invalid_request`, `future_revision`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/InvalidRequestProblem"
                },
                {
                  "$ref": "#/components/schemas/FutureRevisionProblem"
                }
              ]
            }
          }
        }
      },
      "KeyNotFound": {
        "description": "`key_not_found`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/KeyNotFoundProblem"
            }
          }
        }
      },
      "LeaseNotFound": {
        "description": "`lease_not_found`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/LeaseNotFoundProblem"
            }
          }
        }
      },
      "TicketNotFound": {
        "description": "`ticket_not_found`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/TicketNotFoundProblem"
            }
          }
        }
      },
      "NotFound": {
        "description": "`not_found`: no operation has this path.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/NotFoundProblem"
            }
          }
        }
      },
      "MethodNotAllowed": {
        "description": "`method_not_allowed`: the path exists, but not with this method.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Allow": {
            "description": "The methods of the path.",
            "required": true,
            "schema": {
              "type": "string"
            }
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/MethodNotAllowedProblem"
            }
          }
        }
      },
      "NotAcquired": {
        "description": "`lock_held`, `already_held`, `wait_timeout`, `wait_cancelled`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "description": "With `lock_held`: whole seconds until the hold ends, unless it is renewed or released.",
            "schema": {
              "type": "integer",
              "minimum": 1
            }
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/LockHeldProblem"
                },
                {
                  "$ref": "#/components/schemas/AlreadyHeldProblem"
                },
                {
                  "$ref": "#/components/schemas/WaitTimeoutProblem"
                },
                {
                  "$ref": "#/components/schemas/WaitCancelledProblem"
                }
              ]
            }
          }
        }
      },
      "NotHolder": {
        "description": "`not_holder`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/NotHolderProblem"
            }
          }
        }
      },
      "LeaseGone": {
        "description": "`lease_gone`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/LeaseGoneProblem"
            }
          }
        }
      },
      "Compacted": {
        "description": "`compacted`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/CompactedProblem"
            }
          }
        }
      },
      "RevisionMismatch": {
        "description": "`revision_mismatch`; the answer has an ETag when the key exists.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "ETag": {
            "description": "The ETag that the key has.",
            "schema": {
              "$ref": "#/components/schemas/EntityTag"
            }
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/RevisionMismatchProblem"
            }
          }
        }
      },
      "TooLarge": {
        "description": "`too_large`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/TooLargeProblem"
            }
          }
        }
      },
      "UnsupportedMediaType": {
        "description": "`unsupported_media_type`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/UnsupportedMediaTypeProblem"
            }
          }
        }
      },
      "RequestMismatch": {
        "description": "`request_mismatch`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/RequestMismatchProblem"
            }
          }
        }
      },
      "NotAddedTo": {
        "description": "`out_of_range`, `approval_required`: nothing was written.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/OutOfRangeProblem"
                },
                {
                  "$ref": "#/components/schemas/ApprovalRequiredProblem"
                }
              ]
            }
          }
        }
      },
      "ApprovalRequired": {
        "description": "`approval_required`: nothing was written.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/ApprovalRequiredProblem"
            }
          }
        }
      },
      "WriteRefused": {
        "description": "`not_holder`, `approval_required`: nothing was written.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/NotHolderProblem"
                },
                {
                  "$ref": "#/components/schemas/ApprovalRequiredProblem"
                }
              ]
            }
          }
        }
      },
      "RolloutRefused": {
        "description": "`rollout_unhealthy`, `approval_required`: nothing was written.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/RolloutUnhealthyProblem"
                },
                {
                  "$ref": "#/components/schemas/ApprovalRequiredProblem"
                }
              ]
            }
          }
        }
      },
      "RolloutNotFound": {
        "description": "`rollout_not_found`: nothing was written.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/RolloutNotFoundProblem"
            }
          }
        }
      },
      "NotFree": {
        "description": "`lock_held`, `already_held`: nothing was written.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/LockHeldProblem"
                },
                {
                  "$ref": "#/components/schemas/AlreadyHeldProblem"
                }
              ]
            }
          }
        }
      },
      "ReferenceBroken": {
        "description": "`reference_broken`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/ReferenceBrokenProblem"
            }
          }
        }
      },
      "PreconditionRequired": {
        "description": "`precondition_required`: nothing was written.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/PreconditionRequiredProblem"
            }
          }
        }
      },
      "NoRoom": {
        "description": "`quota_exceeded`, `prefix_full`: nothing was written. Deletes, releases, renewals and puts that make their key no larger are never refused for lack of room.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/QuotaExceededProblem"
                },
                {
                  "$ref": "#/components/schemas/PrefixFullProblem"
                }
              ]
            }
          }
        }
      },
      "SchemaViolation": {
        "description": "`schema_violation`: nothing was written.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/SchemaViolationProblem"
            }
          }
        }
      },
      "RefusedWrite": {
        "description": "`request_mismatch`, `schema_violation`: nothing was written.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/RequestMismatchProblem"
                },
                {
                  "$ref": "#/components/schemas/SchemaViolationProblem"
                }
              ]
            }
          }
        }
      },
      "LimitReached": {
        "description": "`limit_reached`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "$ref": "#/components/headers/Retry-After"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/LimitReachedProblem"
            }
          }
        }
      },
      "QuotaExceeded": {
        "description": "`quota_exceeded`: nothing was written. Deletes, releases, renewals and puts that make their key no larger are never refused for lack of room.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/QuotaExceededProblem"
            }
          }
        }
      },
      "Malformed": {
        "description": "`invalid_request`: not HTTP/1.1 as this server reads it, or without one Host header.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/InvalidRequestProblem"
            }
          }
        }
      },
      "OriginNotAllowed": {
        "description": "`origin_not_allowed`: sent by a page of another origin.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/OriginNotAllowedProblem"
            }
          }
        }
      },
      "StoreChanged": {
        "description": "`store_changed`: `Keyhold-Store` names another store than that of this node. Nothing was done.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/StoreChangedProblem"
            }
          }
        }
      },
      "RequestTimeout": {
        "description": "`request_timeout`: the head or the body did not arrive in time; the connection is closed.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/RequestTimeoutProblem"
            }
          }
        }
      },
      "ExpectationFailed": {
        "description": "`expectation_failed`: `Expect` asks for something else than `100-continue`.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/ExpectationFailedProblem"
            }
          }
        }
      },
      "MisdirectedRequest": {
        "description": "`misdirected_request`: `Host` is not a name of this node.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/MisdirectedRequestProblem"
            }
          }
        }
      },
      "HeaderTooLarge": {
        "description": "`header_too_large`: more than 16 KiB or 100 headers; the connection is closed.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/HeaderTooLargeProblem"
            }
          }
        }
      },
      "RateLimited": {
        "description": "`rate_limited`: the principal has used up what it may use each second on this node. Nothing was done. Renewals and releases are refused for it only when they name no lease, hold or wait that the caller has.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "$ref": "#/components/headers/Retry-After"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/RateLimitedProblem"
            }
          }
        }
      },
      "TooManyConnections": {
        "description": "`overloaded`: the node has as many connections as it takes.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "$ref": "#/components/headers/Retry-After"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/OverloadedProblem"
            }
          }
        }
      },
      "Overloaded": {
        "description": "`overloaded`: nothing was done.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "$ref": "#/components/headers/Retry-After"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/OverloadedProblem"
            }
          }
        }
      },
      "Internal": {
        "description": "`internal`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/InternalProblem"
            }
          }
        }
      },
      "Unavailable": {
        "description": "`no_leader`, `overloaded`, `shutting_down`; `recovering`: this node lost data and does not have it back yet; another one can answer.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "$ref": "#/components/headers/Retry-After"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/NoLeaderProblem"
                },
                {
                  "$ref": "#/components/schemas/OverloadedProblem"
                },
                {
                  "$ref": "#/components/schemas/ShuttingDownProblem"
                },
                {
                  "$ref": "#/components/schemas/RecoveringProblem"
                }
              ]
            }
          }
        }
      },
      "WriteUnavailable": {
        "description": "`no_leader`, `overloaded`, `shutting_down`, `upgrade_in_progress`: nothing was written.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "$ref": "#/components/headers/Retry-After"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/NoLeaderProblem"
                },
                {
                  "$ref": "#/components/schemas/OverloadedProblem"
                },
                {
                  "$ref": "#/components/schemas/ShuttingDownProblem"
                },
                {
                  "$ref": "#/components/schemas/UpgradeInProgressProblem"
                }
              ]
            }
          }
        }
      },
      "AdminUnavailable": {
        "description": "`no_leader`, `shutting_down`: nothing was changed.",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "$ref": "#/components/headers/Retry-After"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/NoLeaderProblem"
                },
                {
                  "$ref": "#/components/schemas/ShuttingDownProblem"
                }
              ]
            }
          }
        }
      },
      "NotAdded": {
        "description": "`already_member`, `id_reused`, `too_many_members`, `membership_limit`, `change_in_progress`, `transfer_in_progress`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "description": "With `change_in_progress` and `transfer_in_progress`.",
            "schema": {
              "type": "integer",
              "minimum": 1
            }
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/AlreadyMemberProblem"
                },
                {
                  "$ref": "#/components/schemas/IdReusedProblem"
                },
                {
                  "$ref": "#/components/schemas/TooManyMembersProblem"
                },
                {
                  "$ref": "#/components/schemas/MembershipLimitProblem"
                },
                {
                  "$ref": "#/components/schemas/ChangeInProgressProblem"
                },
                {
                  "$ref": "#/components/schemas/TransferInProgressProblem"
                }
              ]
            }
          }
        }
      },
      "NotRemoved": {
        "description": "`last_voter`, `change_in_progress`, `transfer_in_progress`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "description": "With `change_in_progress` and `transfer_in_progress`.",
            "schema": {
              "type": "integer",
              "minimum": 1
            }
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/LastVoterProblem"
                },
                {
                  "$ref": "#/components/schemas/ChangeInProgressProblem"
                },
                {
                  "$ref": "#/components/schemas/TransferInProgressProblem"
                }
              ]
            }
          }
        }
      },
      "NotPromoted": {
        "description": "`not_caught_up`, `instance_unknown`, `change_in_progress`, `transfer_in_progress`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "description": "With `instance_unknown`, `change_in_progress` and `transfer_in_progress`.",
            "schema": {
              "type": "integer",
              "minimum": 1
            }
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/NotCaughtUpProblem"
                },
                {
                  "$ref": "#/components/schemas/InstanceUnknownProblem"
                },
                {
                  "$ref": "#/components/schemas/ChangeInProgressProblem"
                },
                {
                  "$ref": "#/components/schemas/TransferInProgressProblem"
                }
              ]
            }
          }
        }
      },
      "NotReplaced": {
        "description": "`already_member`, `not_learner`, `not_caught_up`, `instance_unknown`, `change_in_progress`, `transfer_in_progress`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "description": "With `instance_unknown`, `change_in_progress` and `transfer_in_progress`.",
            "schema": {
              "type": "integer",
              "minimum": 1
            }
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/AlreadyMemberProblem"
                },
                {
                  "$ref": "#/components/schemas/NotLearnerProblem"
                },
                {
                  "$ref": "#/components/schemas/NotCaughtUpProblem"
                },
                {
                  "$ref": "#/components/schemas/InstanceUnknownProblem"
                },
                {
                  "$ref": "#/components/schemas/ChangeInProgressProblem"
                },
                {
                  "$ref": "#/components/schemas/TransferInProgressProblem"
                }
              ]
            }
          }
        }
      },
      "NotTransferred": {
        "description": "`no_transfer_target`, `transfer_timed_out`, `transfer_in_progress`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "description": "With `change_in_progress` and `transfer_in_progress`.",
            "schema": {
              "type": "integer",
              "minimum": 1
            }
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "oneOf": [
                {
                  "$ref": "#/components/schemas/NoTransferTargetProblem"
                },
                {
                  "$ref": "#/components/schemas/TransferTimedOutProblem"
                },
                {
                  "$ref": "#/components/schemas/TransferInProgressProblem"
                }
              ]
            }
          }
        }
      },
      "NotMember": {
        "description": "`not_member`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/NotMemberProblem"
            }
          }
        }
      },
      "ForwardLoop": {
        "description": "`forward_loop`: another node forwarded the request to this one as the leader, which it is not (any more).",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "$ref": "#/components/headers/Retry-After"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/ForwardLoopProblem"
            }
          }
        }
      },
      "NotReady": {
        "description": "`not_ready`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          },
          "Retry-After": {
            "$ref": "#/components/headers/Retry-After"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/NotReadyProblem"
            }
          }
        }
      },
      "OutcomeUnknown": {
        "description": "`outcome_unknown`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/OutcomeUnknownProblem"
            }
          }
        }
      },
      "RevisionNotReached": {
        "description": "`revision_not_reached`",
        "headers": {
          "Keyhold-Revision": {
            "$ref": "#/components/headers/Keyhold-Revision"
          },
          "Keyhold-Term": {
            "$ref": "#/components/headers/Keyhold-Term"
          },
          "Keyhold-Served-By": {
            "$ref": "#/components/headers/Keyhold-Served-By"
          },
          "Keyhold-Leader": {
            "$ref": "#/components/headers/Keyhold-Leader"
          },
          "Keyhold-Store": {
            "$ref": "#/components/headers/Keyhold-Store"
          },
          "Keyhold-Position": {
            "$ref": "#/components/headers/Keyhold-Position"
          }
        },
        "content": {
          "application/problem+json": {
            "schema": {
              "$ref": "#/components/schemas/RevisionNotReachedProblem"
            }
          }
        }
      }
    },
    "schemas": {
      "Revision": {
        "type": "integer",
        "minimum": 0,
        "maximum": 9007199254740991,
        "description": "The store's counter; 0 is the empty store.",
        "example": 42
      },
      "Fence": {
        "type": "integer",
        "minimum": 1,
        "maximum": 9007199254740991,
        "description": "The revision at which a hold was granted.",
        "example": 44
      },
      "Ticket": {
        "type": "integer",
        "minimum": 1,
        "maximum": 9007199254740991,
        "description": "The revision at which a waiter joined a queue.",
        "example": 46
      },
      "LeaseId": {
        "type": "string",
        "pattern": "^l[1-9][0-9]{0,15}$",
        "description": "Never reused.",
        "example": "l44"
      },
      "Key": {
        "type": "string",
        "minLength": 1,
        "maxLength": 480,
        "pattern": "^(?!(?:.*/)?\\.{1,2}(?:/|$))[^\\u0000-\\u001f\\u007f-\\u009f]+$",
        "description": "1 to 480 bytes of UTF-8, no control characters, no `.` or `..` between slashes.",
        "example": "payments/db/pool"
      },
      "IdempotencyKey": {
        "type": "string",
        "pattern": "^[!-~]{1,128}$",
        "example": "3f0c5f1e-6a57-4a43-9d7a-9d1c5f7f4f10"
      },
      "Position": {
        "type": "string",
        "pattern": "^[!-~]{1,128}\\.[0-9]{1,15}$",
        "description": "A `StoreId`, a dot, and an index of its log.",
        "example": "0b8b3a52-6c0e-4f5e-9f57-6a3c1d2e4f50.1042"
      },
      "EntityTag": {
        "type": "string",
        "pattern": "^([0-9]{1,16}|\"[0-9]{1,16}\")$",
        "description": "A modRevision in quotes; in requests the quotes may be left out.",
        "example": "\"41\""
      },
      "Consistency": {
        "type": "string",
        "enum": [
          "linearizable",
          "stale"
        ],
        "default": "linearizable"
      },
      "GrantRemainingMs": {
        "description": "What the lease has left as this answer is made; count it from when the request was sent, never from when the answer came: the node may have been paused.\nWhen a long wait leaves nothing that way, renew the lease before using the lock. Less than `ttlMs` on a lease that was there before,\nand in the answer to a repeat, of which it is the one field that is not remembered. 0 when the lease or the hold has ended since. Nodes of older versions leave it out.\n",
        "type": "integer",
        "minimum": 0
      },
      "TtlMs": {
        "type": "integer",
        "minimum": 500,
        "maximum": 86400000,
        "description": "500 ms to 24 h.",
        "example": 15000
      },
      "WaitMs": {
        "type": "integer",
        "minimum": 0,
        "maximum": 86400000,
        "default": 0,
        "description": "The longest time in the queue; 0 tries once."
      },
      "Owner": {
        "type": "string",
        "minLength": 1,
        "maxLength": 256,
        "description": "Who holds, waits or renews, for people; it decides nothing. At most 256 bytes of UTF-8.",
        "example": "worker-1"
      },
      "RemainingMs": {
        "type": "integer",
        "minimum": 0,
        "description": "Cluster time that was left at the moment of the answer."
      },
      "ConfigItem": {
        "type": "object",
        "required": [
          "key",
          "contentType",
          "version",
          "createRevision",
          "modRevision",
          "leaseId",
          "author",
          "comment",
          "updatedAt"
        ],
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "value": {
            "description": "Of a JSON content type: the JSON. Of `text/*`: a string. Of anything else: the bytes in base64, and `encoding` says so.\nAbsent from lists of keys only.\n"
          },
          "encoding": {
            "type": "string",
            "const": "base64",
            "description": "Present when `value` is base64."
          },
          "contentType": {
            "type": "string",
            "example": "application/json"
          },
          "version": {
            "type": "integer",
            "minimum": 1,
            "description": "1, 2, ... since the key was created."
          },
          "createRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "modRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "leaseId": {
            "description": "The key is deleted when this lease ends; null when it has none.",
            "oneOf": [
              {
                "$ref": "#/components/schemas/LeaseId"
              },
              {
                "type": "null"
              }
            ]
          },
          "rollout": {
            "$ref": "#/components/schemas/Rollout"
          },
          "author": {
            "type": [
              "string",
              "null"
            ]
          },
          "comment": {
            "type": [
              "string",
              "null"
            ]
          },
          "updatedAt": {
            "type": "string",
            "format": "date-time",
            "description": "By the wall clock of the leader, for people."
          }
        }
      },
      "ConfigEntry": {
        "allOf": [
          {
            "$ref": "#/components/schemas/ConfigItem"
          },
          {
            "type": "object",
            "required": [
              "value"
            ],
            "properties": {
              "value": {}
            }
          }
        ]
      },
      "ConfigPage": {
        "type": "object",
        "required": [
          "items",
          "cursor",
          "revision"
        ],
        "properties": {
          "items": {
            "type": "array",
            "maxItems": 1000,
            "items": {
              "$ref": "#/components/schemas/ConfigItem"
            }
          },
          "cursor": {
            "type": [
              "string",
              "null"
            ],
            "description": "For the next page, also after one with few items or none; null after the last."
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "ConfigVersion": {
        "allOf": [
          {
            "$ref": "#/components/schemas/ConfigEntry"
          },
          {
            "type": "object",
            "required": [
              "endRevision"
            ],
            "properties": {
              "endRevision": {
                "description": "The revision that replaced or deleted this version; null while it is the newest.",
                "oneOf": [
                  {
                    "$ref": "#/components/schemas/Revision"
                  },
                  {
                    "type": "null"
                  }
                ]
              }
            }
          }
        ]
      },
      "ConfigHistoryPage": {
        "type": "object",
        "required": [
          "items",
          "cursor",
          "revision"
        ],
        "properties": {
          "items": {
            "type": "array",
            "maxItems": 1000,
            "items": {
              "$ref": "#/components/schemas/ConfigVersion"
            }
          },
          "cursor": {
            "type": [
              "string",
              "null"
            ],
            "description": "For the next page, also after one with few items or none; null after the last."
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "ConfigWritten": {
        "type": "object",
        "required": [
          "key",
          "created",
          "version",
          "createRevision",
          "modRevision"
        ],
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "created": {
            "type": "boolean"
          },
          "version": {
            "type": "integer",
            "minimum": 1
          },
          "createRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "modRevision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "AddRequest": {
        "type": "object",
        "additionalProperties": false,
        "properties": {
          "by": {
            "type": "integer",
            "minimum": -9007199254740991,
            "maximum": 9007199254740991,
            "description": "What is added; 1 by default."
          },
          "min": {
            "type": "integer",
            "minimum": -9007199254740991,
            "maximum": 9007199254740991,
            "description": "The least that the sum may be."
          },
          "max": {
            "type": "integer",
            "minimum": -9007199254740991,
            "maximum": 9007199254740991,
            "description": "The most that the sum may be."
          },
          "expect": {
            "description": "`absent` only creates, `exists` only adds to what is there, a number is the modRevision that the key must have.",
            "oneOf": [
              {
                "type": "string",
                "enum": [
                  "absent",
                  "exists"
                ]
              },
              {
                "$ref": "#/components/schemas/Revision"
              }
            ]
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "comment": {
            "type": "string",
            "maxLength": 1024
          }
        }
      },
      "ConfigAdded": {
        "type": "object",
        "required": [
          "key",
          "value",
          "created",
          "version",
          "createRevision",
          "modRevision"
        ],
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "value": {
            "type": "integer",
            "minimum": -9007199254740991,
            "maximum": 9007199254740991,
            "description": "The sum."
          },
          "created": {
            "type": "boolean"
          },
          "version": {
            "type": "integer",
            "minimum": 1
          },
          "createRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "modRevision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "ConfigDeleted": {
        "type": "object",
        "required": [
          "key",
          "revision"
        ],
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "Policy": {
        "type": "object",
        "description": "What the keys under a prefix ask of their writers. What is left out is not asked for.",
        "additionalProperties": false,
        "properties": {
          "preconditionRequired": {
            "description": "A write says which version it expects, or, in a transaction, which lock its author holds.",
            "type": "boolean"
          },
          "commentRequired": {
            "description": "A put has a comment, for the history.",
            "type": "boolean"
          },
          "approvalRequired": {
            "description": "A change is staged by one principal and made by another: `approveChange`.",
            "type": "boolean"
          },
          "keysMax": {
            "description": "Keys that there may be. Deleting always passes.",
            "type": "integer",
            "minimum": 0
          },
          "bytesMax": {
            "description": "Bytes of all values together. Deleting passes, and a value that becomes no larger.",
            "type": "integer",
            "minimum": 0
          },
          "keptVersionsMax": {
            "description": "So many versions stay in the history of a key when they leave the window of old revisions, which all keys have. With `keptMsMax`, versions stay as long as both allow it.",
            "type": "integer",
            "minimum": 0
          },
          "keptMsMax": {
            "description": "For so many ms they stay after they left the window.",
            "type": "integer",
            "minimum": 0
          }
        },
        "example": {
          "preconditionRequired": true,
          "keysMax": 1000
        }
      },
      "Policies": {
        "type": "object",
        "required": [
          "items"
        ],
        "properties": {
          "items": {
            "type": "array",
            "items": {
              "type": "object",
              "required": [
                "prefix",
                "policy",
                "keys",
                "bytes",
                "counting"
              ],
              "properties": {
                "prefix": {
                  "description": "What the keys begin with that it is for.",
                  "type": "string"
                },
                "policy": {
                  "$ref": "#/components/schemas/Policy"
                },
                "keys": {
                  "type": "integer",
                  "minimum": 0
                },
                "bytes": {
                  "description": "Of all their values.",
                  "type": "integer",
                  "minimum": 0
                },
                "counting": {
                  "description": "Keys that were there before the policy are still being counted.",
                  "type": "boolean"
                }
              }
            }
          }
        }
      },
      "ConfigResolved": {
        "type": "object",
        "required": [
          "key",
          "value",
          "revision",
          "references"
        ],
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "value": {
            "description": "Any JSON."
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          },
          "references": {
            "description": "The modRevision of each key that was referred to.",
            "type": "object",
            "additionalProperties": {
              "$ref": "#/components/schemas/Revision"
            }
          }
        }
      },
      "ConfigChecked": {
        "type": "object",
        "required": [
          "key",
          "valid"
        ],
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "valid": {
            "const": true
          }
        }
      },
      "SchemaViolation": {
        "type": "object",
        "required": [
          "key",
          "prefix",
          "path",
          "message"
        ],
        "properties": {
          "key": {
            "description": "Whose value it is.",
            "type": "string"
          },
          "prefix": {
            "description": "What the keys begin with that the schema is for; `_schemas/` when the value is no schema itself.",
            "type": "string"
          },
          "path": {
            "description": "The place in the value as a JSON pointer; empty for all of it.",
            "type": "string"
          },
          "message": {
            "description": "What is wrong there.",
            "type": "string"
          }
        }
      },
      "LeaseRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "ttlMs"
        ],
        "properties": {
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "owner": {
            "$ref": "#/components/schemas/Owner"
          }
        }
      },
      "LeaseGranted": {
        "type": "object",
        "required": [
          "leaseId",
          "ttlMs",
          "revision"
        ],
        "properties": {
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "remainingMs": {
            "$ref": "#/components/schemas/GrantRemainingMs"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "LeaseRenewed": {
        "type": "object",
        "required": [
          "leaseId",
          "ttlMs"
        ],
        "properties": {
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "releaseAsked": {
            "$ref": "#/components/schemas/ReleaseAsked"
          }
        }
      },
      "ReleaseAsked": {
        "type": "object",
        "description": "The last time that somebody asked for a lock of this lease; absent while nobody has. It names the fence of the hold, which may have ended since.\n",
        "required": [
          "name",
          "fence",
          "revision",
          "by",
          "reason"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          },
          "by": {
            "type": [
              "string",
              "null"
            ],
            "description": "Who asks: the principal, where nodes ask for tokens."
          },
          "reason": {
            "type": [
              "string",
              "null"
            ]
          }
        }
      },
      "LeaseRevoked": {
        "type": "object",
        "required": [
          "leaseId",
          "revision"
        ],
        "properties": {
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "Lease": {
        "type": "object",
        "required": [
          "leaseId",
          "ttlMs",
          "remainingMs",
          "owner",
          "grantRevision",
          "ownedByLock",
          "holdings"
        ],
        "properties": {
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "remainingMs": {
            "$ref": "#/components/schemas/RemainingMs"
          },
          "owner": {
            "type": [
              "string",
              "null"
            ]
          },
          "grantRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "ownedByLock": {
            "type": [
              "string",
              "null"
            ],
            "description": "The lock whose wait or hold owns this lease; it ends with that."
          },
          "holdings": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/LeaseHolding"
            }
          }
        },
        "example": {
          "leaseId": "l44",
          "ttlMs": 15000,
          "remainingMs": 9000,
          "owner": "worker-1",
          "grantRevision": 44,
          "ownedByLock": "orders/42",
          "holdings": [
            {
              "kind": "lock",
              "name": "orders/42"
            }
          ]
        }
      },
      "LeaseHolding": {
        "oneOf": [
          {
            "type": "object",
            "required": [
              "kind",
              "name"
            ],
            "properties": {
              "kind": {
                "const": "lock"
              },
              "name": {
                "$ref": "#/components/schemas/Key"
              }
            }
          },
          {
            "type": "object",
            "required": [
              "kind",
              "name",
              "ticket"
            ],
            "properties": {
              "kind": {
                "const": "waiter"
              },
              "name": {
                "$ref": "#/components/schemas/Key"
              },
              "ticket": {
                "$ref": "#/components/schemas/Ticket"
              }
            }
          },
          {
            "type": "object",
            "required": [
              "kind",
              "key"
            ],
            "properties": {
              "kind": {
                "const": "config"
              },
              "key": {
                "$ref": "#/components/schemas/Key"
              }
            }
          }
        ]
      },
      "LeasePage": {
        "type": "object",
        "required": [
          "items",
          "cursor",
          "revision"
        ],
        "properties": {
          "items": {
            "type": "array",
            "maxItems": 1000,
            "items": {
              "$ref": "#/components/schemas/Lease"
            }
          },
          "cursor": {
            "type": [
              "string",
              "null"
            ],
            "description": "For the next page, also after one with few items or none; null after the last."
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "IdentityName": {
        "type": "string",
        "pattern": "^[A-Za-z0-9][A-Za-z0-9._:@+-]{0,127}$",
        "description": "The name of a role or a principal."
      },
      "TokenId": {
        "type": "string",
        "pattern": "^[0-9a-z]{1,64}$",
        "description": "Names a token; it is no secret."
      },
      "Verb": {
        "type": "string",
        "enum": [
          "read",
          "write",
          "delete",
          "acquire",
          "break",
          "manage"
        ]
      },
      "ResourceKind": {
        "type": "string",
        "enum": [
          "config",
          "lock",
          "lease",
          "cluster",
          "identity",
          "audit"
        ]
      },
      "Grant": {
        "type": "object",
        "description": "What may be done to what. Only `config` and `lock` take a name or a prefix; without one the grant is for everything of its kind. Leases and\nholds belong to the principal that began them; `read` and `manage` on leases are for those of others.\n",
        "additionalProperties": false,
        "required": [
          "kind",
          "verbs"
        ],
        "properties": {
          "kind": {
            "$ref": "#/components/schemas/ResourceKind"
          },
          "verbs": {
            "type": "array",
            "minItems": 1,
            "maxItems": 6,
            "uniqueItems": true,
            "items": {
              "$ref": "#/components/schemas/Verb"
            }
          },
          "prefix": {
            "type": "string",
            "maxLength": 480
          },
          "exact": {
            "$ref": "#/components/schemas/Key"
          }
        }
      },
      "Role": {
        "type": "object",
        "required": [
          "name",
          "grants"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/IdentityName"
          },
          "grants": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/Grant"
            }
          }
        }
      },
      "RoleRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "grants"
        ],
        "properties": {
          "grants": {
            "type": "array",
            "maxItems": 64,
            "items": {
              "$ref": "#/components/schemas/Grant"
            }
          }
        }
      },
      "RolePage": {
        "type": "object",
        "required": [
          "items",
          "cursor",
          "revision"
        ],
        "properties": {
          "items": {
            "type": "array",
            "maxItems": 1000,
            "items": {
              "$ref": "#/components/schemas/Role"
            }
          },
          "cursor": {
            "type": [
              "string",
              "null"
            ],
            "description": "For the next page, also after one with few items or none; null after the last."
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "Principal": {
        "type": "object",
        "required": [
          "name",
          "roles"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/IdentityName"
          },
          "roles": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/IdentityName"
            }
          },
          "leases": {
            "type": "object",
            "description": "How many leases it may have, and has. Absent while nobody limits them.",
            "required": [
              "max",
              "count"
            ],
            "properties": {
              "max": {
                "type": "integer",
                "minimum": 0
              },
              "count": {
                "type": "integer",
                "minimum": 0
              }
            }
          }
        }
      },
      "PrincipalLimits": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "leasesMax"
        ],
        "properties": {
          "leasesMax": {
            "type": [
              "integer",
              "null"
            ],
            "minimum": 0,
            "maximum": 100000,
            "description": "Null: as many as there can be."
          }
        }
      },
      "PrincipalRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "roles"
        ],
        "properties": {
          "roles": {
            "type": "array",
            "maxItems": 16,
            "uniqueItems": true,
            "items": {
              "$ref": "#/components/schemas/IdentityName"
            }
          }
        }
      },
      "PrincipalPage": {
        "type": "object",
        "required": [
          "items",
          "cursor",
          "revision"
        ],
        "properties": {
          "items": {
            "type": "array",
            "maxItems": 1000,
            "items": {
              "$ref": "#/components/schemas/Principal"
            }
          },
          "cursor": {
            "type": [
              "string",
              "null"
            ],
            "description": "For the next page, also after one with few items or none; null after the last."
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "Token": {
        "type": "object",
        "required": [
          "id",
          "principal",
          "label",
          "expiresAt",
          "createdAt"
        ],
        "properties": {
          "id": {
            "$ref": "#/components/schemas/TokenId"
          },
          "principal": {
            "$ref": "#/components/schemas/IdentityName"
          },
          "label": {
            "type": [
              "string",
              "null"
            ]
          },
          "expiresAt": {
            "type": [
              "string",
              "null"
            ],
            "format": "date-time",
            "description": "Null when it does not expire."
          },
          "createdAt": {
            "type": "string",
            "format": "date-time"
          }
        }
      },
      "TokenRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "principal"
        ],
        "properties": {
          "principal": {
            "$ref": "#/components/schemas/IdentityName"
          },
          "expiresInMs": {
            "type": "integer",
            "minimum": 1000,
            "maximum": 315360000000,
            "description": "How long it counts from now on. Without it the token does not expire."
          },
          "label": {
            "type": "string",
            "maxLength": 256,
            "description": "For people: where it is used."
          }
        }
      },
      "TokenCreated": {
        "type": "object",
        "required": [
          "id",
          "token",
          "principal",
          "expiresAt"
        ],
        "properties": {
          "id": {
            "$ref": "#/components/schemas/TokenId"
          },
          "token": {
            "type": "string",
            "description": "For `Authorization: Bearer`. It is not shown again."
          },
          "principal": {
            "$ref": "#/components/schemas/IdentityName"
          },
          "expiresAt": {
            "type": [
              "string",
              "null"
            ],
            "format": "date-time"
          }
        }
      },
      "TokenPage": {
        "type": "object",
        "required": [
          "items",
          "cursor",
          "revision"
        ],
        "properties": {
          "items": {
            "type": "array",
            "maxItems": 1000,
            "items": {
              "$ref": "#/components/schemas/Token"
            }
          },
          "cursor": {
            "type": [
              "string",
              "null"
            ],
            "description": "For the next page, also after one with few items or none; null after the last."
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "AuditAction": {
        "type": "string",
        "enum": [
          "rolePut",
          "roleDeleted",
          "principalPut",
          "principalLimited",
          "principalDeleted",
          "tokenCreated",
          "tokenRevoked",
          "adminCreated",
          "identityRecovered",
          "lockBroken",
          "holdReleased",
          "waitCancelled",
          "leaseRevoked",
          "memberAdded",
          "memberPromoted",
          "memberRemoved",
          "storeRestored"
        ]
      },
      "AuditRecord": {
        "type": "object",
        "required": [
          "number",
          "at",
          "action",
          "target",
          "about",
          "principal",
          "tokenId",
          "address",
          "requestId"
        ],
        "properties": {
          "number": {
            "type": "integer",
            "minimum": 1
          },
          "at": {
            "type": "string",
            "format": "date-time"
          },
          "action": {
            "$ref": "#/components/schemas/AuditAction"
          },
          "target": {
            "type": "string",
            "description": "The name of the role, principal or lock, or the id of the token, lease, member or store."
          },
          "about": {
            "type": "array",
            "description": "Other names that it is about: the roles that a principal was given, the principal of a token, the store that was saved, the members that approved a recovery, why a lock was broken, whose lease, hold or wait was ended, the lock that owned a revoked lease.",
            "items": {
              "type": "string"
            }
          },
          "principal": {
            "type": [
              "string",
              "null"
            ],
            "description": "Who did it. Null when identity was off, or when a node did it by itself."
          },
          "tokenId": {
            "type": [
              "string",
              "null"
            ],
            "description": "The id of the token that proved it; never the token itself."
          },
          "address": {
            "type": [
              "string",
              "null"
            ],
            "description": "From where it was asked for. When a node forwarded the request to the leader: what that node says, and then its own address. Only the last one is\nwhat the leader has seen itself. Null for `holdReleased` and `waitCancelled`.\n"
          },
          "requestId": {
            "type": [
              "string",
              "null"
            ],
            "description": "`Keyhold-Request-Id` of the request."
          }
        }
      },
      "AuditPage": {
        "type": "object",
        "required": [
          "items",
          "cursor",
          "revision"
        ],
        "properties": {
          "items": {
            "type": "array",
            "maxItems": 1000,
            "items": {
              "$ref": "#/components/schemas/AuditRecord"
            }
          },
          "cursor": {
            "type": [
              "string",
              "null"
            ],
            "description": "For the next page, also after one with few items or none; null after the last."
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "IdentityWritten": {
        "type": "object",
        "required": [
          "created"
        ],
        "properties": {
          "created": {
            "type": "boolean",
            "description": "There was none of that name before."
          }
        }
      },
      "IdentityDeleted": {
        "type": "object",
        "required": [
          "deleted"
        ],
        "properties": {
          "deleted": {
            "const": true
          }
        }
      },
      "Self": {
        "type": "object",
        "required": [
          "principal",
          "roles",
          "grants",
          "token"
        ],
        "properties": {
          "principal": {
            "type": [
              "string",
              "null"
            ],
            "description": "Null when identity is off."
          },
          "roles": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/IdentityName"
            }
          },
          "grants": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/Grant"
            }
          },
          "token": {
            "oneOf": [
              {
                "$ref": "#/components/schemas/Token"
              },
              {
                "type": "null"
              }
            ]
          }
        }
      },
      "Permission": {
        "type": "object",
        "required": [
          "allowed"
        ],
        "properties": {
          "allowed": {
            "type": "boolean"
          }
        }
      },
      "LockRequest": {
        "oneOf": [
          {
            "$ref": "#/components/schemas/LockRequestWithTtl"
          },
          {
            "$ref": "#/components/schemas/LockRequestWithLease"
          }
        ]
      },
      "HolderLimit": {
        "type": "integer",
        "minimum": 1,
        "maximum": 100,
        "default": 1,
        "description": "How many may hold the lock at once, this one included. A lock is granted when everybody who holds it allows one more. So 1 is alone; readers\nthat say 100 share a lock that a writer has alone; and if all say 3, it is a semaphore.\n"
      },
      "LockRequestWithTtl": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "ttlMs"
        ],
        "properties": {
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "waitMs": {
            "$ref": "#/components/schemas/WaitMs"
          },
          "owner": {
            "$ref": "#/components/schemas/Owner"
          },
          "limit": {
            "$ref": "#/components/schemas/HolderLimit"
          },
          "reentryKey": {
            "$ref": "#/components/schemas/ReentryKey"
          },
          "lockDelayMs": {
            "$ref": "#/components/schemas/LockDelayMs"
          }
        }
      },
      "LockRequestWithLease": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "leaseId"
        ],
        "properties": {
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "waitMs": {
            "$ref": "#/components/schemas/WaitMs"
          },
          "owner": {
            "$ref": "#/components/schemas/Owner"
          },
          "limit": {
            "$ref": "#/components/schemas/HolderLimit"
          },
          "reentryKey": {
            "$ref": "#/components/schemas/ReentryKey"
          },
          "lockDelayMs": {
            "$ref": "#/components/schemas/LockDelayMs"
          }
        }
      },
      "StoreId": {
        "description": "Names one store: made at random when a cluster begins, and never again, also not for a new cluster on the same addresses. Fences grow within one store, so a resource that is guarded against stale holders keeps the store's id beside the highest fence.",
        "type": "string",
        "minLength": 1,
        "maxLength": 128
      },
      "LockGranted": {
        "type": "object",
        "required": [
          "name",
          "fence",
          "storeId",
          "leaseId",
          "ttlMs",
          "ticket"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "count": {
            "$ref": "#/components/schemas/HoldCount"
          },
          "storeId": {
            "$ref": "#/components/schemas/StoreId"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "remainingMs": {
            "$ref": "#/components/schemas/GrantRemainingMs"
          },
          "ticket": {
            "description": "The ticket under which it waited; null when the lock was free.",
            "oneOf": [
              {
                "$ref": "#/components/schemas/Ticket"
              },
              {
                "type": "null"
              }
            ]
          }
        }
      },
      "LockQueued": {
        "type": "object",
        "required": [
          "name",
          "ticket",
          "position",
          "leaseId",
          "ttlMs",
          "idempotencyKey"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "ticket": {
            "$ref": "#/components/schemas/Ticket"
          },
          "position": {
            "type": "integer",
            "minimum": 1,
            "description": "The place in the queue, 1 for the next; may count waiters before it whose end is due."
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "remainingMs": {
            "$ref": "#/components/schemas/GrantRemainingMs"
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          }
        }
      },
      "ReleaseRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "leaseId",
          "fence"
        ],
        "properties": {
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          }
        }
      },
      "VerifyRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "fence"
        ],
        "properties": {
          "fence": {
            "$ref": "#/components/schemas/Fence"
          }
        }
      },
      "LockVerified": {
        "type": "object",
        "required": [
          "name",
          "fence",
          "storeId",
          "leaseId",
          "owner",
          "remainingMs"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "storeId": {
            "$ref": "#/components/schemas/StoreId"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "owner": {
            "type": [
              "string",
              "null"
            ]
          },
          "remainingMs": {
            "$ref": "#/components/schemas/RemainingMs"
          }
        }
      },
      "LockReleased": {
        "type": "object",
        "required": [
          "name",
          "fence",
          "revision"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "count": {
            "$ref": "#/components/schemas/HoldCount"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "AskRequest": {
        "type": "object",
        "additionalProperties": false,
        "properties": {
          "by": {
            "$ref": "#/components/schemas/Owner",
            "description": "Who asks, for people. Where nodes ask for tokens, the principal counts."
          },
          "reason": {
            "type": "string",
            "maxLength": 1024
          }
        }
      },
      "HoldersAsked": {
        "type": "object",
        "required": [
          "name",
          "revision",
          "fences"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          },
          "fences": {
            "type": "array",
            "minItems": 1,
            "maxItems": 100,
            "items": {
              "$ref": "#/components/schemas/Fence"
            }
          }
        }
      },
      "WaitCancelled": {
        "type": "object",
        "required": [
          "name",
          "ticket",
          "revision"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "ticket": {
            "$ref": "#/components/schemas/Ticket"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "LockHolder": {
        "type": "object",
        "required": [
          "fence",
          "leaseId",
          "owner",
          "limit",
          "grantedAt"
        ],
        "properties": {
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "count": {
            "$ref": "#/components/schemas/HoldCount"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "owner": {
            "type": [
              "string",
              "null"
            ]
          },
          "limit": {
            "$ref": "#/components/schemas/HolderLimit"
          },
          "grantedAt": {
            "type": "string",
            "format": "date-time",
            "description": "By the wall clock of the leader, for people."
          }
        }
      },
      "LockWaiter": {
        "type": "object",
        "required": [
          "ticket",
          "position",
          "owner",
          "remainingMs",
          "leaseId",
          "ttlMs"
        ],
        "properties": {
          "ticket": {
            "$ref": "#/components/schemas/Ticket"
          },
          "position": {
            "type": "integer",
            "minimum": 1
          },
          "owner": {
            "type": [
              "string",
              "null"
            ]
          },
          "remainingMs": {
            "$ref": "#/components/schemas/RemainingMs"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          }
        }
      },
      "Lock": {
        "type": "object",
        "required": [
          "name",
          "holders",
          "queueLength",
          "queue"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "holders": {
            "type": "array",
            "description": "In grant order; empty when the lock is free.",
            "items": {
              "allOf": [
                {
                  "$ref": "#/components/schemas/LockHolder"
                },
                {
                  "type": "object",
                  "required": [
                    "ttlMs",
                    "remainingMs"
                  ],
                  "properties": {
                    "ttlMs": {
                      "$ref": "#/components/schemas/TtlMs"
                    },
                    "remainingMs": {
                      "$ref": "#/components/schemas/RemainingMs"
                    },
                    "releaseAsked": {
                      "$ref": "#/components/schemas/ReleaseAsked"
                    }
                  }
                }
              ]
            }
          },
          "delayMs": {
            "type": "integer",
            "minimum": 0,
            "description": "What is left of a lock-delay, in which nobody is granted the lock; absent without one."
          },
          "queueLength": {
            "type": "integer",
            "minimum": 0
          },
          "queue": {
            "type": "array",
            "description": "The first waiters in order.",
            "items": {
              "$ref": "#/components/schemas/LockWaiter"
            }
          }
        }
      },
      "LockPage": {
        "type": "object",
        "required": [
          "items",
          "cursor",
          "revision"
        ],
        "properties": {
          "items": {
            "type": "array",
            "maxItems": 1000,
            "items": {
              "$ref": "#/components/schemas/Lock"
            }
          },
          "cursor": {
            "type": [
              "string",
              "null"
            ],
            "description": "For the next page, also after one with few items or none; null after the last."
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "ReentryKey": {
        "type": "string",
        "pattern": "^[!-~]{1,128}$",
        "description": "Names one line of work, and is best random. While a hold of the same principal with this key has the lock, the acquire enters that hold once more, at once: same fence, same lease\n(which is renewed), and `count` one higher. A request that waits already is not entered.\n"
      },
      "LockDelayMs": {
        "type": "integer",
        "minimum": 1,
        "maximum": 60000,
        "description": "When this hold ends without a release, nobody is granted the lock for so many ms. It gives late writes time to drain where a resource cannot compare fences."
      },
      "HoldCount": {
        "type": "integer",
        "minimum": 1,
        "description": "How often the hold is acquired and not released. Absent unless it was entered again."
      },
      "Expired": {
        "const": true,
        "description": "Present when it ended with a lease whose time was up, and not with one that somebody ended."
      },
      "LocksRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "names"
        ],
        "oneOf": [
          {
            "required": [
              "ttlMs"
            ],
            "properties": {
              "ttlMs": {
                "$ref": "#/components/schemas/TtlMs"
              }
            }
          },
          {
            "required": [
              "leaseId"
            ],
            "properties": {
              "leaseId": {
                "$ref": "#/components/schemas/LeaseId"
              }
            }
          }
        ],
        "properties": {
          "names": {
            "type": "array",
            "minItems": 1,
            "maxItems": 32,
            "uniqueItems": true,
            "items": {
              "$ref": "#/components/schemas/Key"
            }
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "owner": {
            "$ref": "#/components/schemas/Owner"
          }
        }
      },
      "LockFence": {
        "type": "object",
        "required": [
          "name",
          "fence"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          }
        }
      },
      "LocksGranted": {
        "type": "object",
        "required": [
          "locks",
          "storeId",
          "leaseId",
          "ttlMs"
        ],
        "properties": {
          "locks": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/LockFence"
            }
          },
          "storeId": {
            "$ref": "#/components/schemas/StoreId"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "remainingMs": {
            "$ref": "#/components/schemas/GrantRemainingMs"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          }
        }
      },
      "LeaseRenewal": {
        "type": "object",
        "description": "One of many. A lease that is named more than once has `releaseAsked` only the first time. After the first 32 of an answer, `by` and `reason`\nare null: renew such a lease alone to learn them.\n",
        "required": [
          "leaseId",
          "ttlMs"
        ],
        "properties": {
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "ttlMs": {
            "description": "The time that the lease has from now on; null when it does not exist (any more).",
            "oneOf": [
              {
                "$ref": "#/components/schemas/TtlMs"
              },
              {
                "type": "null"
              }
            ]
          },
          "releaseAsked": {
            "$ref": "#/components/schemas/ReleaseAsked"
          }
        }
      },
      "LeasesRenewed": {
        "type": "object",
        "required": [
          "renewals"
        ],
        "properties": {
          "renewals": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/LeaseRenewal"
            }
          }
        }
      },
      "Participant": {
        "type": "object",
        "required": [
          "value",
          "fence",
          "leaseId",
          "remainingMs"
        ],
        "properties": {
          "value": {
            "type": [
              "string",
              "null"
            ]
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "remainingMs": {
            "$ref": "#/components/schemas/RemainingMs"
          }
        }
      },
      "Election": {
        "type": "object",
        "required": [
          "name",
          "leader",
          "waiting"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "leader": {
            "oneOf": [
              {
                "$ref": "#/components/schemas/Participant"
              },
              {
                "type": "null"
              }
            ]
          },
          "waiting": {
            "type": "integer",
            "minimum": 0,
            "description": "Other candidates."
          }
        }
      },
      "CampaignRequest": {
        "type": "object",
        "additionalProperties": false,
        "oneOf": [
          {
            "required": [
              "ttlMs"
            ],
            "properties": {
              "ttlMs": {
                "$ref": "#/components/schemas/TtlMs"
              }
            }
          },
          {
            "required": [
              "leaseId"
            ],
            "properties": {
              "leaseId": {
                "$ref": "#/components/schemas/LeaseId"
              }
            }
          }
        ],
        "properties": {
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "value": {
            "$ref": "#/components/schemas/Owner"
          },
          "waitMs": {
            "type": "integer",
            "minimum": 0,
            "maximum": 86400000,
            "description": "The longest stay in the queue; by default a day."
          },
          "lockDelayMs": {
            "$ref": "#/components/schemas/LockDelayMs"
          }
        }
      },
      "ProclaimRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "leaseId",
          "fence",
          "value"
        ],
        "properties": {
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "value": {
            "$ref": "#/components/schemas/Owner"
          }
        }
      },
      "Proclaimed": {
        "type": "object",
        "required": [
          "name",
          "fence",
          "revision"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "GroupPage": {
        "type": "object",
        "required": [
          "items",
          "cursor",
          "revision"
        ],
        "properties": {
          "items": {
            "type": "array",
            "items": {
              "allOf": [
                {
                  "$ref": "#/components/schemas/Participant"
                },
                {
                  "type": "object",
                  "required": [
                    "member"
                  ],
                  "properties": {
                    "member": {
                      "type": "string"
                    }
                  }
                }
              ]
            }
          },
          "cursor": {
            "type": [
              "string",
              "null"
            ],
            "description": "For the next page, also after one with few items or none; null after the last."
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "JoinRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "member"
        ],
        "oneOf": [
          {
            "required": [
              "ttlMs"
            ],
            "properties": {
              "ttlMs": {
                "$ref": "#/components/schemas/TtlMs"
              }
            }
          },
          {
            "required": [
              "leaseId"
            ],
            "properties": {
              "leaseId": {
                "$ref": "#/components/schemas/LeaseId"
              }
            }
          }
        ],
        "properties": {
          "member": {
            "$ref": "#/components/schemas/Key"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "value": {
            "$ref": "#/components/schemas/Owner"
          }
        }
      },
      "LeaveRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "member",
          "leaseId",
          "fence"
        ],
        "properties": {
          "member": {
            "$ref": "#/components/schemas/Key"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          }
        }
      },
      "BarrierRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "parties"
        ],
        "properties": {
          "parties": {
            "type": "integer",
            "minimum": 1,
            "maximum": 1000
          },
          "ticket": {
            "$ref": "#/components/schemas/BarrierTicket"
          }
        }
      },
      "BarrierTicket": {
        "type": "string",
        "pattern": "^[1-9][0-9]{0,15}([.][1-9][0-9]{0,15}){2}$",
        "maxLength": 50,
        "description": "Names an arrival, for as long as it waits."
      },
      "BarrierArrival": {
        "type": "object",
        "required": [
          "key",
          "passed",
          "round",
          "position",
          "ticket"
        ],
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "passed": {
            "type": "boolean"
          },
          "round": {
            "type": "integer",
            "minimum": 1
          },
          "position": {
            "type": "integer",
            "minimum": 1,
            "description": "From 1 to `parties`, in the order of arrival."
          },
          "ticket": {
            "$ref": "#/components/schemas/BarrierTicket"
          }
        }
      },
      "ValueChange": {
        "type": "object",
        "required": [
          "op",
          "path"
        ],
        "properties": {
          "op": {
            "type": "string",
            "enum": [
              "add",
              "remove",
              "replace"
            ]
          },
          "path": {
            "type": "string",
            "description": "A JSON pointer; empty for the whole value."
          },
          "before": {},
          "value": {}
        }
      },
      "ConfigDiff": {
        "type": "object",
        "required": [
          "key",
          "from",
          "to",
          "changes"
        ],
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "from": {
            "oneOf": [
              {
                "$ref": "#/components/schemas/Revision"
              },
              {
                "type": "null"
              }
            ]
          },
          "to": {
            "oneOf": [
              {
                "$ref": "#/components/schemas/Revision"
              },
              {
                "type": "null"
              }
            ]
          },
          "changes": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/ValueChange"
            }
          }
        }
      },
      "RollbackRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "toRevision"
        ],
        "properties": {
          "toRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "expect": {
            "description": "`absent`, `exists`, or the modRevision that the key must have.",
            "oneOf": [
              {
                "type": "string",
                "enum": [
                  "absent",
                  "exists"
                ]
              },
              {
                "$ref": "#/components/schemas/Revision"
              }
            ]
          },
          "comment": {
            "type": "string",
            "maxLength": 1024
          }
        }
      },
      "PrefixRollbackRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "prefix",
          "toRevision"
        ],
        "properties": {
          "prefix": {
            "type": "string",
            "maxLength": 480
          },
          "toRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "fromRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "dryRun": {
            "type": "boolean"
          },
          "comment": {
            "type": "string",
            "maxLength": 1024
          }
        }
      },
      "PrefixRolledBack": {
        "type": "object",
        "required": [
          "fromRevision",
          "revision",
          "restored",
          "deleted"
        ],
        "properties": {
          "fromRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "revision": {
            "oneOf": [
              {
                "$ref": "#/components/schemas/Revision"
              },
              {
                "type": "null"
              }
            ]
          },
          "restored": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/Key"
            }
          },
          "deleted": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/Key"
            }
          }
        }
      },
      "RolloutStep": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "percent"
        ],
        "properties": {
          "percent": {
            "type": "integer",
            "minimum": 0,
            "maximum": 100
          },
          "forMs": {
            "type": "integer",
            "minimum": 1,
            "maximum": 2592000000,
            "description": "How long it lasts. Only the last step may leave it out, and then lasts until somebody decides."
          }
        }
      },
      "RolloutLabels": {
        "type": "object",
        "description": "Clients that have all of these, if there are any, use the new value in every step.",
        "maxProperties": 8,
        "additionalProperties": {
          "type": "string",
          "maxLength": 256
        }
      },
      "RolloutRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "value",
          "steps"
        ],
        "properties": {
          "value": {
            "description": "Any JSON."
          },
          "steps": {
            "type": "array",
            "minItems": 1,
            "maxItems": 16,
            "items": {
              "$ref": "#/components/schemas/RolloutStep"
            }
          },
          "labels": {
            "$ref": "#/components/schemas/RolloutLabels"
          },
          "healthKey": {
            "$ref": "#/components/schemas/Key"
          },
          "expect": {
            "description": "The modRevision that the key must have.",
            "allOf": [
              {
                "$ref": "#/components/schemas/Revision"
              }
            ]
          },
          "comment": {
            "type": "string",
            "maxLength": 1024
          }
        }
      },
      "RolloutEndRequest": {
        "type": "object",
        "additionalProperties": false,
        "properties": {
          "expect": {
            "description": "The modRevision that the key must have.",
            "allOf": [
              {
                "$ref": "#/components/schemas/Revision"
              }
            ]
          }
        }
      },
      "Rollout": {
        "type": "object",
        "description": "A value that some clients use instead of that of the key: those with all `labels`, and those whose bucket is below `percent`. A client's bucket is `h * 100 / 2^32`, where `h` is the 32-bit FNV-1a\nhash of the UTF-8 of the key, a line feed and the client's id, mixed by MurmurHash3's `fmix32`. So a client that has the value keeps it while the percentage grows.\n",
        "required": [
          "value",
          "percent",
          "step",
          "steps",
          "labels",
          "healthKey"
        ],
        "properties": {
          "value": {},
          "percent": {
            "type": "integer",
            "minimum": 0,
            "maximum": 100,
            "description": "Of the present step."
          },
          "step": {
            "type": "integer",
            "minimum": 0,
            "description": "Its index."
          },
          "steps": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/RolloutStep"
            }
          },
          "labels": {
            "$ref": "#/components/schemas/RolloutLabels"
          },
          "healthKey": {
            "type": [
              "string",
              "null"
            ]
          }
        }
      },
      "ApproveRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "revision"
        ],
        "properties": {
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "ChangeApproved": {
        "type": "object",
        "required": [
          "key",
          "stagedBy",
          "revision"
        ],
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "stagedBy": {
            "type": [
              "string",
              "null"
            ]
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "DumpLine": {
        "oneOf": [
          {
            "$ref": "#/components/schemas/ConfigEntry"
          },
          {
            "type": "object",
            "required": [
              "revision",
              "count"
            ],
            "properties": {
              "revision": {
                "$ref": "#/components/schemas/Revision"
              },
              "count": {
                "type": "integer",
                "minimum": 0
              }
            }
          }
        ]
      },
      "Compaction": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "revision"
        ],
        "properties": {
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "BatchRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "operations"
        ],
        "properties": {
          "operations": {
            "type": "array",
            "minItems": 1,
            "maxItems": 512,
            "items": {
              "$ref": "#/components/schemas/BatchOperation"
            }
          },
          "inOrder": {
            "type": "boolean",
            "default": true,
            "description": "Whether operations on the same key, lock name or lease wait for each other."
          }
        }
      },
      "BatchOperation": {
        "description": "An operation of this document by its `operationId`, with what it takes. `idempotencyKey` and `requestSince` are the headers of these names.",
        "oneOf": [
          {
            "$ref": "#/components/schemas/GetConfigOperation"
          },
          {
            "$ref": "#/components/schemas/PutConfigOperation"
          },
          {
            "$ref": "#/components/schemas/DeleteConfigOperation"
          },
          {
            "$ref": "#/components/schemas/AddConfigOperation"
          },
          {
            "$ref": "#/components/schemas/AcquireLockOperation"
          },
          {
            "$ref": "#/components/schemas/ReleaseLockOperation"
          },
          {
            "$ref": "#/components/schemas/VerifyLockOperation"
          },
          {
            "$ref": "#/components/schemas/GrantLeaseOperation"
          },
          {
            "$ref": "#/components/schemas/KeepAliveLeaseOperation"
          },
          {
            "$ref": "#/components/schemas/RevokeLeaseOperation"
          }
        ]
      },
      "GetConfigOperation": {
        "type": "object",
        "description": "Reads a key.",
        "additionalProperties": false,
        "required": [
          "operation",
          "key"
        ],
        "properties": {
          "operation": {
            "const": "getConfig"
          },
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          },
          "consistency": {
            "$ref": "#/components/schemas/Consistency"
          },
          "minRevision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "PutConfigOperation": {
        "type": "object",
        "description": "Writes a key. The value is sent as `getConfig` shows it.",
        "additionalProperties": false,
        "required": [
          "operation",
          "key",
          "value"
        ],
        "properties": {
          "operation": {
            "const": "putConfig"
          },
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "value": {
            "description": "Of a JSON content type: the JSON, which is kept by its meaning and not byte for byte; numbers keep all of their digits. Of `text/*`: a string. With\n`encoding: base64`: the bytes, whatever the content type.\n"
          },
          "encoding": {
            "const": "base64"
          },
          "contentType": {
            "type": "string",
            "default": "application/json"
          },
          "expect": {
            "description": "`absent` only creates, `exists` only overwrites, a number is the modRevision that the key must have.",
            "oneOf": [
              {
                "type": "string",
                "enum": [
                  "absent",
                  "exists"
                ]
              },
              {
                "$ref": "#/components/schemas/Revision"
              }
            ]
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "comment": {
            "type": "string",
            "maxLength": 1024
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          },
          "requestSince": {
            "$ref": "#/components/schemas/Position"
          }
        }
      },
      "DeleteConfigOperation": {
        "type": "object",
        "description": "Deletes a key.",
        "additionalProperties": false,
        "required": [
          "operation",
          "key"
        ],
        "properties": {
          "operation": {
            "const": "deleteConfig"
          },
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "expect": {
            "description": "`exists`, or the modRevision that the key must have; either answers 412 where there is no key.",
            "oneOf": [
              {
                "type": "string",
                "const": "exists"
              },
              {
                "$ref": "#/components/schemas/Revision"
              }
            ]
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          },
          "requestSince": {
            "$ref": "#/components/schemas/Position"
          }
        }
      },
      "AddConfigOperation": {
        "type": "object",
        "description": "Adds to the number that a key has.",
        "additionalProperties": false,
        "required": [
          "operation",
          "key"
        ],
        "properties": {
          "operation": {
            "const": "addConfig"
          },
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "by": {
            "type": "integer",
            "minimum": -9007199254740991,
            "maximum": 9007199254740991,
            "description": "What is added; 1 by default."
          },
          "min": {
            "type": "integer",
            "minimum": -9007199254740991,
            "maximum": 9007199254740991,
            "description": "The least that the sum may be."
          },
          "max": {
            "type": "integer",
            "minimum": -9007199254740991,
            "maximum": 9007199254740991,
            "description": "The most that the sum may be."
          },
          "expect": {
            "description": "`absent` only creates, `exists` only adds to what is there, a number is the modRevision that the key must have.",
            "oneOf": [
              {
                "type": "string",
                "enum": [
                  "absent",
                  "exists"
                ]
              },
              {
                "$ref": "#/components/schemas/Revision"
              }
            ]
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "comment": {
            "type": "string",
            "maxLength": 1024
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          },
          "requestSince": {
            "$ref": "#/components/schemas/Position"
          }
        }
      },
      "AcquireLockOperation": {
        "type": "object",
        "description": "Acquires a lock, with either `ttlMs` or `leaseId`. A batch does not wait in queues: with `waitMs` a lock that is taken is answered 202\nat once, with the place in its queue. To wait for the grant, send the same as a request of its own, with the same `idempotencyKey`.\n",
        "additionalProperties": false,
        "required": [
          "operation",
          "name"
        ],
        "oneOf": [
          {
            "required": [
              "ttlMs"
            ],
            "properties": {
              "ttlMs": {
                "$ref": "#/components/schemas/TtlMs"
              }
            }
          },
          {
            "required": [
              "leaseId"
            ],
            "properties": {
              "leaseId": {
                "$ref": "#/components/schemas/LeaseId"
              }
            }
          }
        ],
        "properties": {
          "operation": {
            "const": "acquireLock"
          },
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "waitMs": {
            "$ref": "#/components/schemas/WaitMs"
          },
          "owner": {
            "$ref": "#/components/schemas/Owner"
          },
          "limit": {
            "$ref": "#/components/schemas/HolderLimit"
          },
          "reentryKey": {
            "$ref": "#/components/schemas/ReentryKey"
          },
          "lockDelayMs": {
            "$ref": "#/components/schemas/LockDelayMs"
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          },
          "requestSince": {
            "$ref": "#/components/schemas/Position"
          }
        }
      },
      "ReleaseLockOperation": {
        "type": "object",
        "description": "Releases a lock.",
        "additionalProperties": false,
        "required": [
          "operation",
          "name",
          "leaseId",
          "fence"
        ],
        "properties": {
          "operation": {
            "const": "releaseLock"
          },
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          },
          "requestSince": {
            "$ref": "#/components/schemas/Position"
          }
        }
      },
      "VerifyLockOperation": {
        "type": "object",
        "description": "Asks whether a fence holds a lock.",
        "additionalProperties": false,
        "required": [
          "operation",
          "name",
          "fence"
        ],
        "properties": {
          "operation": {
            "const": "verifyLock"
          },
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          }
        }
      },
      "GrantLeaseOperation": {
        "type": "object",
        "description": "Grants a lease.",
        "additionalProperties": false,
        "required": [
          "operation",
          "ttlMs"
        ],
        "properties": {
          "operation": {
            "const": "grantLease"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "owner": {
            "$ref": "#/components/schemas/Owner"
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          },
          "requestSince": {
            "$ref": "#/components/schemas/Position"
          }
        }
      },
      "KeepAliveLeaseOperation": {
        "type": "object",
        "description": "Renews a lease.",
        "additionalProperties": false,
        "required": [
          "operation",
          "leaseId"
        ],
        "properties": {
          "operation": {
            "const": "keepAliveLease"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          }
        }
      },
      "RevokeLeaseOperation": {
        "type": "object",
        "description": "Ends a lease.",
        "additionalProperties": false,
        "required": [
          "operation",
          "leaseId"
        ],
        "properties": {
          "operation": {
            "const": "revokeLease"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          },
          "requestSince": {
            "$ref": "#/components/schemas/Position"
          }
        }
      },
      "BatchAnswers": {
        "type": "object",
        "required": [
          "answers"
        ],
        "properties": {
          "answers": {
            "type": "array",
            "minItems": 1,
            "maxItems": 512,
            "items": {
              "$ref": "#/components/schemas/BatchAnswer"
            }
          }
        }
      },
      "BatchAnswer": {
        "type": "object",
        "description": "What a request of its own would have been answered.",
        "required": [
          "status",
          "body"
        ],
        "properties": {
          "status": {
            "type": "integer",
            "minimum": 200,
            "maximum": 599
          },
          "body": {
            "description": "The JSON that the operation documents for this status, a problem included."
          }
        }
      },
      "TransactionRequest": {
        "type": "object",
        "additionalProperties": false,
        "properties": {
          "conditions": {
            "type": "array",
            "maxItems": 64,
            "items": {
              "$ref": "#/components/schemas/TransactionCondition"
            }
          },
          "writes": {
            "type": "array",
            "maxItems": 64,
            "items": {
              "$ref": "#/components/schemas/TransactionWrite"
            }
          },
          "reads": {
            "type": "array",
            "maxItems": 64,
            "items": {
              "$ref": "#/components/schemas/Key"
            }
          },
          "otherwise": {
            "description": "What is written when a condition does not hold.",
            "type": "array",
            "maxItems": 64,
            "items": {
              "$ref": "#/components/schemas/TransactionWrite"
            }
          }
        }
      },
      "TransactionCondition": {
        "type": "object",
        "description": "Of a key, with one of `expect`, `version` and `value`; or of a lock, which the hold with `fence` must have.",
        "additionalProperties": false,
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "expect": {
            "description": "`absent`, `exists`, or the modRevision that the key must have.",
            "oneOf": [
              {
                "type": "string",
                "enum": [
                  "absent",
                  "exists"
                ]
              },
              {
                "$ref": "#/components/schemas/Revision"
              }
            ]
          },
          "version": {
            "type": "integer",
            "minimum": 0,
            "maximum": 9007199254740991,
            "description": "The version that the key must have; 0 when it must not exist."
          },
          "value": {
            "description": "The key must have the very bytes that a write with this `value`, `encoding` and `contentType` stores; JSON is stored without white space there."
          },
          "encoding": {
            "const": "base64"
          },
          "contentType": {
            "type": "string"
          },
          "lock": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          }
        }
      },
      "TransactionWrite": {
        "type": "object",
        "description": "A put, with a value as in a batch; or a deletion, which changes nothing where there is no key.",
        "additionalProperties": false,
        "required": [
          "key"
        ],
        "oneOf": [
          {
            "required": [
              "value"
            ]
          },
          {
            "required": [
              "delete"
            ]
          }
        ],
        "properties": {
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "value": {
            "description": "As in `PutConfigOperation`."
          },
          "delete": {
            "const": true
          },
          "encoding": {
            "const": "base64"
          },
          "contentType": {
            "type": "string",
            "default": "application/json"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "comment": {
            "type": "string",
            "maxLength": 1024
          }
        }
      },
      "TransactionAnswer": {
        "type": "object",
        "required": [
          "succeeded",
          "unmet",
          "revision"
        ],
        "properties": {
          "succeeded": {
            "type": "boolean",
            "description": "Whether all conditions held."
          },
          "unmet": {
            "type": [
              "integer",
              "null"
            ],
            "minimum": 0,
            "description": "The first condition that did not hold, counted from 0."
          },
          "reads": {
            "type": "array",
            "description": "Present when there were any. Their answers have 1 MiB together, as in a batch.",
            "items": {
              "$ref": "#/components/schemas/BatchAnswer"
            }
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "SnapshotLine": {
        "oneOf": [
          {
            "$ref": "#/components/schemas/SnapshotHead"
          },
          {
            "$ref": "#/components/schemas/SnapshotKey"
          },
          {
            "$ref": "#/components/schemas/SnapshotLock"
          },
          {
            "$ref": "#/components/schemas/SnapshotLease"
          },
          {
            "$ref": "#/components/schemas/SnapshotEnd"
          }
        ]
      },
      "SnapshotHead": {
        "type": "object",
        "required": [
          "kind",
          "format",
          "storeId",
          "clusterId",
          "clusterVersion",
          "revision",
          "nodeId"
        ],
        "properties": {
          "kind": {
            "const": "keyhold"
          },
          "format": {
            "const": 1
          },
          "storeId": {
            "type": "string"
          },
          "clusterId": {
            "type": "string"
          },
          "clusterVersion": {
            "type": "integer",
            "minimum": 1
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          },
          "nodeId": {
            "type": "string",
            "description": "The node that answered."
          }
        },
        "example": {
          "kind": "keyhold",
          "format": 1,
          "storeId": "5f1d0c2b9a7e4d36",
          "clusterId": "0b8b3a526c0e4f5e9f576a3c1d2e4f50",
          "clusterVersion": 1,
          "revision": 42,
          "nodeId": "n1"
        }
      },
      "SnapshotKey": {
        "type": "object",
        "description": "A key. Its value is text as it was written, whatever its type; what is no UTF-8 has the encoding `base64`.",
        "required": [
          "kind",
          "key",
          "value",
          "contentType",
          "version",
          "createRevision",
          "modRevision",
          "leaseId",
          "author",
          "comment",
          "updatedAt"
        ],
        "properties": {
          "kind": {
            "const": "config"
          },
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "value": {
            "type": "string"
          },
          "encoding": {
            "const": "base64"
          },
          "contentType": {
            "type": "string"
          },
          "version": {
            "type": "integer",
            "minimum": 1
          },
          "createRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "modRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "leaseId": {
            "type": [
              "string",
              "null"
            ]
          },
          "author": {
            "type": [
              "string",
              "null"
            ]
          },
          "comment": {
            "type": [
              "string",
              "null"
            ]
          },
          "updatedAt": {
            "type": "string",
            "format": "date-time"
          }
        },
        "example": {
          "kind": "config",
          "key": "payments/db/pool",
          "value": "{\"size\":20}",
          "contentType": "application/json",
          "version": 3,
          "createRevision": 7,
          "modRevision": 41,
          "leaseId": null,
          "author": null,
          "comment": "more load",
          "updatedAt": "2026-11-21T08:00:00.000Z"
        }
      },
      "SnapshotLock": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Lock"
          },
          {
            "type": "object",
            "required": [
              "kind"
            ],
            "properties": {
              "kind": {
                "const": "lock"
              }
            }
          }
        ]
      },
      "SnapshotLease": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Lease"
          },
          {
            "type": "object",
            "required": [
              "kind"
            ],
            "properties": {
              "kind": {
                "const": "lease"
              }
            }
          }
        ]
      },
      "SnapshotEnd": {
        "type": "object",
        "required": [
          "kind",
          "lines",
          "sha256"
        ],
        "properties": {
          "kind": {
            "const": "end"
          },
          "lines": {
            "type": "integer",
            "minimum": 1,
            "description": "How many lines precede this one, the head included."
          },
          "sha256": {
            "type": "string",
            "pattern": "^[0-9a-f]{64}$",
            "description": "Of all bytes before this line."
          }
        },
        "example": {
          "kind": "end",
          "lines": 2,
          "sha256": "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"
        }
      },
      "ClusterNodes": {
        "type": "object",
        "required": [
          "nodes"
        ],
        "properties": {
          "nodes": {
            "type": "array",
            "items": {
              "type": "object",
              "required": [
                "id",
                "kind",
                "apiUrl",
                "status"
              ],
              "properties": {
                "id": {
                  "type": "string"
                },
                "kind": {
                  "type": "string",
                  "enum": [
                    "voter",
                    "learner",
                    "leaving"
                  ]
                },
                "apiUrl": {
                  "type": "string"
                },
                "status": {
                  "description": "Null when the node does not answer, or when what answers there is no node of this cluster.",
                  "oneOf": [
                    {
                      "$ref": "#/components/schemas/ClusterStatus"
                    },
                    {
                      "type": "null"
                    }
                  ]
                }
              }
            }
          }
        }
      },
      "ClusterStatus": {
        "type": "object",
        "required": [
          "clusterId",
          "storeId",
          "nodeId",
          "role",
          "term",
          "leaderId",
          "commitIndex",
          "appliedIndex",
          "firstIndex",
          "lastIndex",
          "revision",
          "compactRevision",
          "clusterTimeMs",
          "clusterVersion",
          "stateBytes",
          "stateBytesMax",
          "quarantined",
          "joint",
          "members",
          "removed",
          "snapshotsSending",
          "snapshotReceiving",
          "pendingProposals",
          "pendingReads",
          "watches",
          "certificateDaysLeft"
        ],
        "properties": {
          "clusterId": {
            "type": "string"
          },
          "storeId": {
            "type": "string",
            "description": "Random, made when the cluster began; revisions and fences of two stores are not comparable."
          },
          "nodeId": {
            "type": "string"
          },
          "role": {
            "type": "string",
            "enum": [
              "follower",
              "preCandidate",
              "candidate",
              "leader"
            ]
          },
          "term": {
            "type": "integer",
            "minimum": 0
          },
          "leaderId": {
            "type": [
              "string",
              "null"
            ]
          },
          "commitIndex": {
            "type": "integer",
            "minimum": 0
          },
          "appliedIndex": {
            "type": "integer",
            "minimum": 0
          },
          "firstIndex": {
            "type": "integer",
            "minimum": 0
          },
          "lastIndex": {
            "type": "integer",
            "minimum": 0
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          },
          "compactRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "clusterTimeMs": {
            "type": "integer",
            "minimum": 0
          },
          "clusterVersion": {
            "type": "integer",
            "minimum": 1,
            "description": "Commands up to this version may be written; it rises when every member supports the next."
          },
          "stateBytes": {
            "type": "integer",
            "minimum": 0,
            "description": "What the state counts for towards its quota, history included; the same on every node."
          },
          "stateBytesMax": {
            "type": "integer",
            "minimum": 1,
            "description": "The quota: the smallest of what the members can hold. Beyond it writes are refused with `quota_exceeded`."
          },
          "quarantined": {
            "type": "boolean",
            "description": "Its disk lost part of the log; until a leader has sent that again it votes for nobody, and answers stale reads with `recovering`."
          },
          "joint": {
            "type": "boolean",
            "description": "A change of voters is under way: decisions need a majority of the old voters and one of the new."
          },
          "removed": {
            "type": "array",
            "description": "Ids that were members once; they are refused for ever.",
            "items": {
              "type": "string"
            }
          },
          "snapshotsSending": {
            "type": "array",
            "description": "Snapshots of the whole state that this node is sending to other members.",
            "items": {
              "$ref": "#/components/schemas/SnapshotProgress"
            }
          },
          "snapshotReceiving": {
            "description": "The snapshot that this node is receiving; null when there is none.",
            "oneOf": [
              {
                "$ref": "#/components/schemas/SnapshotProgress"
              },
              {
                "type": "null"
              }
            ]
          },
          "members": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/Member"
            }
          },
          "pendingProposals": {
            "type": "integer",
            "minimum": 0
          },
          "pendingReads": {
            "type": "integer",
            "minimum": 0
          },
          "watches": {
            "type": "integer",
            "minimum": 0
          },
          "certificateDaysLeft": {
            "type": [
              "integer",
              "null"
            ],
            "description": "Whole days until a certificate of this node expires, negative when it has; null when it has none."
          }
        },
        "example": {
          "clusterId": "c1",
          "storeId": "s1",
          "nodeId": "n1",
          "role": "leader",
          "term": 4,
          "leaderId": "n1",
          "commitIndex": 90,
          "appliedIndex": 90,
          "firstIndex": 1,
          "lastIndex": 90,
          "revision": 42,
          "compactRevision": 0,
          "clusterTimeMs": 120000,
          "clusterVersion": 1,
          "stateBytes": 4096,
          "stateBytesMax": 2147483648,
          "quarantined": false,
          "joint": false,
          "removed": [],
          "snapshotsSending": [],
          "snapshotReceiving": null,
          "members": [
            {
              "id": "n1",
              "kind": "voter",
              "apiUrl": "http://127.0.0.1:7001",
              "peerUrl": "http://127.0.0.1:7101",
              "matchIndex": 90,
              "lagEntries": 0,
              "version": 1
            }
          ],
          "pendingProposals": 0,
          "pendingReads": 0,
          "watches": 0,
          "certificateDaysLeft": null
        }
      },
      "Member": {
        "type": "object",
        "required": [
          "id",
          "kind",
          "apiUrl",
          "peerUrl",
          "matchIndex",
          "lagEntries",
          "version"
        ],
        "properties": {
          "id": {
            "type": "string"
          },
          "kind": {
            "type": "string",
            "enum": [
              "voter",
              "learner",
              "leaving"
            ]
          },
          "apiUrl": {
            "type": "string"
          },
          "peerUrl": {
            "type": "string"
          },
          "matchIndex": {
            "type": [
              "integer",
              "null"
            ],
            "minimum": 0,
            "description": "Up to which index its log is known to match the leader's; null unless the leader was asked."
          },
          "lagEntries": {
            "type": [
              "integer",
              "null"
            ],
            "minimum": 0,
            "description": "How many entries of the leader's log it is not known to hold; null unless the leader was asked."
          },
          "version": {
            "type": [
              "integer",
              "null"
            ],
            "minimum": 1,
            "description": "The newest cluster version that it supports; null until it has published one."
          }
        }
      },
      "SnapshotProgress": {
        "type": "object",
        "description": "How much of it the receiver has.",
        "required": [
          "peer",
          "chunks",
          "bytes"
        ],
        "properties": {
          "peer": {
            "type": "string",
            "description": "The node at the other end."
          },
          "chunks": {
            "type": "integer",
            "minimum": 0
          },
          "bytes": {
            "type": "integer",
            "minimum": 0
          }
        }
      },
      "NodeId": {
        "type": "string",
        "pattern": "^[a-z0-9][a-z0-9._-]{0,63}$"
      },
      "NodeUrl": {
        "type": "string",
        "maxLength": 320,
        "pattern": "^https?://([A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+\\])(:[0-9]{1,5})?$",
        "description": "`http://host:port`, without a path; the host in ASCII, an international name as `xn--`."
      },
      "AddMemberRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "id",
          "peerUrl",
          "apiUrl"
        ],
        "properties": {
          "id": {
            "description": "An id that no member ever had.",
            "$ref": "#/components/schemas/NodeId"
          },
          "peerUrl": {
            "description": "Where other nodes reach it; https where the nodes have certificates.",
            "$ref": "#/components/schemas/NodeUrl"
          },
          "apiUrl": {
            "description": "Where clients reach it.",
            "$ref": "#/components/schemas/NodeUrl"
          }
        }
      },
      "ReplaceMemberRequest": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "by"
        ],
        "properties": {
          "by": {
            "description": "A learner that has caught up.",
            "$ref": "#/components/schemas/NodeId"
          }
        }
      },
      "TransferRequest": {
        "type": "object",
        "additionalProperties": false,
        "properties": {
          "to": {
            "description": "A voter that was heard within an election timeout; by default the one of these with the longest log.",
            "$ref": "#/components/schemas/NodeId"
          }
        }
      },
      "MembershipChanged": {
        "type": "object",
        "required": [
          "changed",
          "members"
        ],
        "properties": {
          "changed": {
            "type": "boolean",
            "description": "False when nothing had to be changed."
          },
          "members": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/Member"
            }
          }
        },
        "example": {
          "changed": true,
          "members": [
            {
              "id": "n1",
              "kind": "voter",
              "apiUrl": "http://127.0.0.1:7001",
              "peerUrl": "http://127.0.0.1:7101",
              "matchIndex": 90,
              "lagEntries": 0,
              "version": 1
            }
          ]
        }
      },
      "LeadershipTransferred": {
        "type": "object",
        "required": [
          "leaderId",
          "term"
        ],
        "properties": {
          "leaderId": {
            "type": "string"
          },
          "term": {
            "type": "integer",
            "minimum": 0
          }
        },
        "example": {
          "leaderId": "n2",
          "term": 5
        }
      },
      "Health": {
        "type": "object",
        "required": [
          "status"
        ],
        "properties": {
          "status": {
            "const": "ok"
          },
          "checks": {
            "type": "array",
            "description": "With `verbose`.",
            "items": {
              "$ref": "#/components/schemas/HealthCheck"
            }
          }
        }
      },
      "HealthCheck": {
        "type": "object",
        "required": [
          "name",
          "ok",
          "detail"
        ],
        "properties": {
          "name": {
            "type": "string"
          },
          "ok": {
            "type": "boolean"
          },
          "detail": {
            "type": "string"
          }
        }
      },
      "ErrorCode": {
        "type": "string",
        "enum": [
          "invalid_request",
          "unauthenticated",
          "permission_denied",
          "role_not_found",
          "principal_not_found",
          "token_not_found",
          "role_in_use",
          "role_fixed",
          "last_admin",
          "future_revision",
          "key_not_found",
          "out_of_range",
          "lease_not_found",
          "ticket_not_found",
          "not_found",
          "method_not_allowed",
          "lock_held",
          "already_held",
          "wait_timeout",
          "wait_cancelled",
          "not_holder",
          "lease_gone",
          "compacted",
          "revision_mismatch",
          "too_large",
          "unsupported_media_type",
          "request_mismatch",
          "limit_reached",
          "schema_violation",
          "reference_broken",
          "precondition_required",
          "approval_required",
          "rollout_not_found",
          "rollout_unhealthy",
          "prefix_full",
          "quota_exceeded",
          "internal",
          "no_leader",
          "overloaded",
          "shutting_down",
          "not_ready",
          "outcome_unknown",
          "revision_not_reached",
          "already_member",
          "id_reused",
          "too_many_members",
          "membership_limit",
          "not_member",
          "not_learner",
          "not_caught_up",
          "instance_unknown",
          "last_voter",
          "change_in_progress",
          "transfer_in_progress",
          "no_transfer_target",
          "transfer_timed_out",
          "upgrade_in_progress",
          "forward_loop",
          "recovering",
          "origin_not_allowed",
          "rate_limited",
          "request_timeout",
          "expectation_failed",
          "store_changed",
          "misdirected_request",
          "header_too_large"
        ]
      },
      "Problem": {
        "type": "object",
        "required": [
          "type",
          "title",
          "status",
          "detail",
          "code"
        ],
        "properties": {
          "type": {
            "type": "string",
            "pattern": "^urn:keyhold:problem:[a-z_]+$",
            "description": "`urn:keyhold:problem:` and the code."
          },
          "title": {
            "type": "string",
            "description": "The same for every problem of a code."
          },
          "status": {
            "type": "integer",
            "minimum": 400,
            "maximum": 599
          },
          "detail": {
            "type": "string",
            "description": "Describes this case, for people."
          },
          "code": {
            "$ref": "#/components/schemas/ErrorCode"
          }
        }
      },
      "InvalidRequestProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "invalid_request"
              },
              "status": {
                "const": 400
              },
              "title": {
                "const": "The request is malformed"
              },
              "errors": {
                "type": "array",
                "description": "Each fault with its place.",
                "items": {
                  "type": "object",
                  "required": [
                    "path",
                    "message"
                  ],
                  "properties": {
                    "path": {
                      "type": "string"
                    },
                    "message": {
                      "type": "string"
                    }
                  }
                }
              }
            }
          }
        ]
      },
      "FutureRevisionProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "revision"
            ],
            "properties": {
              "code": {
                "const": "future_revision"
              },
              "status": {
                "const": 400
              },
              "title": {
                "const": "The revision does not exist yet"
              },
              "revision": {
                "description": "The newest revision.",
                "$ref": "#/components/schemas/Revision"
              }
            }
          }
        ]
      },
      "KeyNotFoundProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "key_not_found"
              },
              "status": {
                "const": 404
              },
              "title": {
                "const": "The key does not exist"
              }
            }
          }
        ]
      },
      "OutOfRangeProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "value",
              "min",
              "max"
            ],
            "properties": {
              "code": {
                "const": "out_of_range"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The sum would be out of its bounds"
              },
              "value": {
                "type": "integer",
                "description": "What the key has."
              },
              "min": {
                "type": "integer"
              },
              "max": {
                "type": "integer"
              }
            }
          }
        ]
      },
      "LeaseNotFoundProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "leaseId"
            ],
            "properties": {
              "code": {
                "const": "lease_not_found"
              },
              "status": {
                "const": 404
              },
              "title": {
                "const": "The lease does not exist or has ended"
              },
              "leaseId": {
                "$ref": "#/components/schemas/LeaseId"
              }
            }
          }
        ]
      },
      "TicketNotFoundProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "ticket"
            ],
            "properties": {
              "code": {
                "const": "ticket_not_found"
              },
              "status": {
                "const": 404
              },
              "title": {
                "const": "Nobody waits under this ticket"
              },
              "ticket": {
                "$ref": "#/components/schemas/Ticket"
              }
            }
          }
        ]
      },
      "NotFoundProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "not_found"
              },
              "status": {
                "const": 404
              },
              "title": {
                "const": "There is nothing at this path"
              }
            }
          }
        ]
      },
      "MethodNotAllowedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "allow"
            ],
            "properties": {
              "code": {
                "const": "method_not_allowed"
              },
              "status": {
                "const": 405
              },
              "title": {
                "const": "The path does not know this verb"
              },
              "allow": {
                "type": "array",
                "items": {
                  "type": "string"
                }
              }
            }
          }
        ]
      },
      "LockHeldProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "holder",
              "remainingMs",
              "queueLength",
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "lock_held"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "Somebody holds the lock"
              },
              "name": {
                "type": "string",
                "description": "Which lock, when several were asked for."
              },
              "delayed": {
                "const": true,
                "description": "The hold has ended, and `remainingMs` are those of its lock-delay."
              },
              "holder": {
                "$ref": "#/components/schemas/LockHolder"
              },
              "remainingMs": {
                "$ref": "#/components/schemas/RemainingMs"
              },
              "queueLength": {
                "type": "integer",
                "minimum": 0
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "UnauthenticatedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "unauthenticated"
              },
              "status": {
                "const": 401
              },
              "title": {
                "const": "A valid token is needed"
              }
            }
          }
        ]
      },
      "PermissionDeniedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "verb",
              "kind",
              "name"
            ],
            "properties": {
              "code": {
                "const": "permission_denied"
              },
              "status": {
                "const": 403
              },
              "title": {
                "const": "The caller may not do this"
              },
              "verb": {
                "$ref": "#/components/schemas/Verb"
              },
              "kind": {
                "$ref": "#/components/schemas/ResourceKind"
              },
              "name": {
                "type": "string",
                "description": "The name, or the beginning of names, that was asked for, whether or not it exists."
              }
            }
          }
        ]
      },
      "RoleNotFoundProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "role_not_found"
              },
              "status": {
                "const": 404
              },
              "title": {
                "const": "There is no such role"
              }
            }
          }
        ]
      },
      "PrincipalNotFoundProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "principal_not_found"
              },
              "status": {
                "const": 404
              },
              "title": {
                "const": "There is no such principal"
              }
            }
          }
        ]
      },
      "TokenNotFoundProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "token_not_found"
              },
              "status": {
                "const": 404
              },
              "title": {
                "const": "There is no such token"
              }
            }
          }
        ]
      },
      "RoleInUseProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "principal"
            ],
            "properties": {
              "code": {
                "const": "role_in_use"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "A principal still has the role"
              },
              "principal": {
                "$ref": "#/components/schemas/IdentityName"
              }
            }
          }
        ]
      },
      "RoleFixedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "role_fixed"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The role is built in"
              }
            }
          }
        ]
      },
      "LastAdminProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "last_admin"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "Nobody could manage identity any more"
              }
            }
          }
        ]
      },
      "AlreadyHeldProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "leaseId"
            ],
            "properties": {
              "code": {
                "const": "already_held"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "This lease holds the lock or waits for it"
              },
              "leaseId": {
                "$ref": "#/components/schemas/LeaseId"
              }
            }
          }
        ]
      },
      "WaitTimeoutProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "ticket"
            ],
            "properties": {
              "code": {
                "const": "wait_timeout"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The wait ended before the lock was free"
              },
              "ticket": {
                "$ref": "#/components/schemas/Ticket"
              }
            }
          }
        ]
      },
      "WaitCancelledProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "ticket"
            ],
            "properties": {
              "code": {
                "const": "wait_cancelled"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "Somebody took the waiter out of the queue"
              },
              "ticket": {
                "$ref": "#/components/schemas/Ticket"
              }
            }
          }
        ]
      },
      "NotHolderProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "holderFence"
            ],
            "properties": {
              "code": {
                "const": "not_holder"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "This fence does not hold the lock"
              },
              "holderFence": {
                "description": "The fence that holds the lock instead; null when it is free.",
                "oneOf": [
                  {
                    "$ref": "#/components/schemas/Fence"
                  },
                  {
                    "type": "null"
                  }
                ]
              }
            }
          }
        ]
      },
      "LeaseGoneProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "leaseId"
            ],
            "properties": {
              "code": {
                "const": "lease_gone"
              },
              "status": {
                "const": 410
              },
              "title": {
                "const": "The lease ended while its owner waited"
              },
              "leaseId": {
                "$ref": "#/components/schemas/LeaseId"
              }
            }
          }
        ]
      },
      "CompactedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "compactRevision"
            ],
            "properties": {
              "code": {
                "const": "compacted"
              },
              "status": {
                "const": 410
              },
              "title": {
                "const": "The revision is no longer kept"
              },
              "compactRevision": {
                "description": "The oldest revision that is kept.",
                "$ref": "#/components/schemas/Revision"
              }
            }
          }
        ]
      },
      "RevisionMismatchProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "actual"
            ],
            "properties": {
              "code": {
                "const": "revision_mismatch"
              },
              "status": {
                "const": 412
              },
              "title": {
                "const": "The key has another revision"
              },
              "actual": {
                "description": "The key's modRevision; null when it does not exist.",
                "oneOf": [
                  {
                    "$ref": "#/components/schemas/Revision"
                  },
                  {
                    "type": "null"
                  }
                ]
              }
            }
          }
        ]
      },
      "TooLargeProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "bytesMax"
            ],
            "properties": {
              "code": {
                "const": "too_large"
              },
              "status": {
                "const": 413
              },
              "title": {
                "const": "The body is too large"
              },
              "bytesMax": {
                "type": "integer",
                "minimum": 1
              }
            }
          }
        ]
      },
      "UnsupportedMediaTypeProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "unsupported_media_type"
              },
              "status": {
                "const": 415
              },
              "title": {
                "const": "The content type or encoding is not accepted here"
              }
            }
          }
        ]
      },
      "RequestMismatchProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "request_mismatch"
              },
              "status": {
                "const": 422
              },
              "title": {
                "const": "The Idempotency-Key named another request before"
              }
            }
          }
        ]
      },
      "SchemaViolationProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "violations"
            ],
            "properties": {
              "code": {
                "const": "schema_violation"
              },
              "status": {
                "const": 422
              },
              "title": {
                "const": "A value is not what its schema takes"
              },
              "violations": {
                "description": "The first ones. There are none in the answer to a repeated request that was refused before.",
                "type": "array",
                "items": {
                  "$ref": "#/components/schemas/SchemaViolation"
                }
              }
            }
          }
        ]
      },
      "ReferenceBrokenProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "key",
              "reference"
            ],
            "properties": {
              "code": {
                "const": "reference_broken"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "A reference cannot be resolved"
              },
              "key": {
                "description": "Whose value has the reference.",
                "type": "string"
              },
              "reference": {
                "description": "The key that it names.",
                "type": "string"
              }
            }
          }
        ]
      },
      "PreconditionRequiredProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "precondition_required"
              },
              "status": {
                "const": 428
              },
              "title": {
                "const": "The write must say what it expects"
              }
            }
          }
        ]
      },
      "ApprovalRequiredProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "prefix"
            ],
            "properties": {
              "code": {
                "const": "approval_required"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The change takes a second principal"
              },
              "prefix": {
                "type": "string"
              }
            }
          }
        ]
      },
      "RolloutNotFoundProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "rollout_not_found"
              },
              "status": {
                "const": 404
              },
              "title": {
                "const": "The key has no rollout"
              }
            }
          }
        ]
      },
      "RolloutUnhealthyProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "healthKey"
            ],
            "properties": {
              "code": {
                "const": "rollout_unhealthy"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The health key is not true"
              },
              "healthKey": {
                "type": "string"
              }
            }
          }
        ]
      },
      "PrefixFullProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "prefix",
              "unit",
              "used",
              "limit"
            ],
            "properties": {
              "code": {
                "const": "prefix_full"
              },
              "status": {
                "const": 507
              },
              "title": {
                "const": "The policy of the prefix leaves no room"
              },
              "prefix": {
                "description": "What the keys begin with that the policy is for.",
                "type": "string"
              },
              "unit": {
                "type": "string",
                "enum": [
                  "keys",
                  "bytes"
                ]
              },
              "used": {
                "type": "integer",
                "minimum": 0
              },
              "limit": {
                "type": "integer",
                "minimum": 0
              }
            }
          }
        ]
      },
      "LimitReachedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "limit",
              "max",
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "limit_reached"
              },
              "status": {
                "const": 429
              },
              "title": {
                "const": "A limit of the store or the node is reached"
              },
              "limit": {
                "type": "string",
                "enum": [
                  "leases",
                  "leasesPerPrincipal",
                  "queueLength",
                  "holdingsPerLease",
                  "holdCount",
                  "rollouts",
                  "waitersPerNode",
                  "roles",
                  "principals",
                  "tokens",
                  "waitersPerPrincipal",
                  "watchesPerPrincipal",
                  "watchesPerNode"
                ]
              },
              "max": {
                "type": "integer",
                "minimum": 0
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "QuotaExceededProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "used",
              "limit"
            ],
            "properties": {
              "code": {
                "const": "quota_exceeded"
              },
              "status": {
                "const": 507
              },
              "title": {
                "const": "The store is full"
              },
              "used": {
                "description": "Bytes that the state counts for.",
                "type": "integer",
                "minimum": 0
              },
              "limit": {
                "description": "What the smallest member can hold.",
                "type": "integer",
                "minimum": 0
              }
            }
          }
        ]
      },
      "InternalProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "internal"
              },
              "status": {
                "const": 500
              },
              "title": {
                "const": "The node failed"
              }
            }
          }
        ]
      },
      "NoLeaderProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "no_leader"
              },
              "status": {
                "const": 503
              },
              "title": {
                "const": "No leader could be reached"
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "OverloadedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "limit",
              "max",
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "overloaded"
              },
              "status": {
                "const": 503
              },
              "title": {
                "const": "A queue of the node is full"
              },
              "limit": {
                "type": "string",
                "description": "Which bound of the node is reached. `schemaRestMs`: not a queue, but a schema that was not done with a value in time, and rests."
              },
              "max": {
                "type": "integer",
                "minimum": 0
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "ShuttingDownProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "shutting_down"
              },
              "status": {
                "const": 503
              },
              "title": {
                "const": "The node is shutting down"
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "RecoveringProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "recovering"
              },
              "status": {
                "const": 503
              },
              "title": {
                "const": "The node has not got its data back yet"
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "OriginNotAllowedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "origin_not_allowed"
              },
              "status": {
                "const": 403
              },
              "title": {
                "const": "The page may not use this node"
              }
            }
          }
        ]
      },
      "RateLimitedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "limit",
              "max",
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "rate_limited"
              },
              "status": {
                "const": 429
              },
              "title": {
                "const": "The principal asks for too much at once"
              },
              "limit": {
                "type": "string",
                "enum": [
                  "requestsPerSecond",
                  "bytesPerSecond"
                ]
              },
              "max": {
                "type": "integer",
                "minimum": 1
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "RequestTimeoutProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "request_timeout"
              },
              "status": {
                "const": 408
              },
              "title": {
                "const": "The request did not arrive in time"
              }
            }
          }
        ]
      },
      "ExpectationFailedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "expectation_failed"
              },
              "status": {
                "const": 417
              },
              "title": {
                "const": "The expectation cannot be met"
              }
            }
          }
        ]
      },
      "StoreChangedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "store_changed"
              },
              "status": {
                "const": 412
              },
              "title": {
                "const": "The store is another one"
              }
            }
          }
        ]
      },
      "MisdirectedRequestProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "misdirected_request"
              },
              "status": {
                "const": 421
              },
              "title": {
                "const": "The request is for another host"
              }
            }
          }
        ]
      },
      "HeaderTooLargeProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "header_too_large"
              },
              "status": {
                "const": 431
              },
              "title": {
                "const": "The head of the request is too large"
              }
            }
          }
        ]
      },
      "NotReadyProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "not_ready"
              },
              "status": {
                "const": 503
              },
              "title": {
                "const": "The node should not get traffic"
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              },
              "checks": {
                "type": "array",
                "description": "With `verbose`.",
                "items": {
                  "$ref": "#/components/schemas/HealthCheck"
                }
              }
            }
          }
        ]
      },
      "OutcomeUnknownProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "outcome_unknown"
              },
              "status": {
                "const": 504
              },
              "title": {
                "const": "The write may or may not happen"
              },
              "forgotten": {
                "const": true,
                "description": "Nothing was done now, and no repeat under this `Idempotency-Key` and `Keyhold-Request-Since` will be carried out or answered with an outcome; an earlier attempt may have been carried out."
              }
            }
          }
        ]
      },
      "RevisionNotReachedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "wanted",
              "actual"
            ],
            "properties": {
              "code": {
                "const": "revision_not_reached"
              },
              "status": {
                "const": 504
              },
              "title": {
                "const": "The node did not reach the revision in time"
              },
              "wanted": {
                "$ref": "#/components/schemas/Revision"
              },
              "actual": {
                "$ref": "#/components/schemas/Revision"
              }
            }
          }
        ]
      },
      "AlreadyMemberProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "already_member"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The id or the address is a member's"
              }
            }
          }
        ]
      },
      "IdReusedProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "id_reused"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The id was a member once"
              }
            }
          }
        ]
      },
      "TooManyMembersProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "max"
            ],
            "properties": {
              "code": {
                "const": "too_many_members"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The cluster has as many members as it can have"
              },
              "max": {
                "type": "integer",
                "minimum": 1
              }
            }
          }
        ]
      },
      "MembershipLimitProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "max"
            ],
            "properties": {
              "code": {
                "const": "membership_limit"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The cluster remembers as many ids as it can"
              },
              "max": {
                "type": "integer",
                "minimum": 1
              }
            }
          }
        ]
      },
      "NotMemberProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "not_member"
              },
              "status": {
                "const": 404
              },
              "title": {
                "const": "No member has this id"
              }
            }
          }
        ]
      },
      "NotLearnerProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "not_learner"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The member is no learner"
              }
            }
          }
        ]
      },
      "NotCaughtUpProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "lagEntries"
            ],
            "properties": {
              "code": {
                "const": "not_caught_up"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The learner is behind"
              },
              "lagEntries": {
                "type": "integer",
                "minimum": 0
              }
            }
          }
        ]
      },
      "InstanceUnknownProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "instance_unknown"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The learner has not said which data folder it runs on"
              }
            }
          }
        ]
      },
      "LastVoterProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "last_voter"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The last voter cannot leave"
              }
            }
          }
        ]
      },
      "ChangeInProgressProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "change_in_progress"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "Another change is under way"
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "TransferInProgressProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "transfer_in_progress"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "Leadership is being handed over"
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "NoTransferTargetProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "no_transfer_target"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "Nobody can take the leadership"
              }
            }
          }
        ]
      },
      "TransferTimedOutProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "properties": {
              "code": {
                "const": "transfer_timed_out"
              },
              "status": {
                "const": 409
              },
              "title": {
                "const": "The leadership was not taken in time"
              }
            }
          }
        ]
      },
      "UpgradeInProgressProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "needs",
              "clusterVersion",
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "upgrade_in_progress"
              },
              "status": {
                "const": 503
              },
              "title": {
                "const": "The cluster is being upgraded"
              },
              "needs": {
                "type": "integer",
                "minimum": 1,
                "description": "The cluster version that this write needs."
              },
              "clusterVersion": {
                "type": "integer",
                "minimum": 1
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "ForwardLoopProblem": {
        "allOf": [
          {
            "$ref": "#/components/schemas/Problem"
          },
          {
            "type": "object",
            "required": [
              "retryAfterMs"
            ],
            "properties": {
              "code": {
                "const": "forward_loop"
              },
              "status": {
                "const": 508
              },
              "title": {
                "const": "The request was forwarded already"
              },
              "retryAfterMs": {
                "$ref": "#/components/schemas/RetryAfterMs"
              }
            }
          }
        ]
      },
      "RetryAfterMs": {
        "type": "integer",
        "minimum": 0,
        "description": "When to try again at the earliest; Retry-After is the same in whole seconds, rounded up."
      },
      "WatchId": {
        "type": "string",
        "minLength": 1,
        "maxLength": 64,
        "description": "Chosen by the client; unique among the watches of its socket."
      },
      "WatchTarget": {
        "description": "An empty `prefix` selects everything of the kind.",
        "oneOf": [
          {
            "type": "object",
            "additionalProperties": false,
            "required": [
              "kind",
              "key"
            ],
            "properties": {
              "kind": {
                "type": "string",
                "enum": [
                  "config",
                  "lock",
                  "lease"
                ]
              },
              "key": {
                "type": "string",
                "minLength": 1,
                "maxLength": 480,
                "description": "A key, a lock name or a lease id."
              },
              "events": {
                "$ref": "#/components/schemas/EventFilter"
              },
              "previous": {
                "type": "boolean",
                "description": "Changes of config come with the version that they ended."
              }
            }
          },
          {
            "type": "object",
            "additionalProperties": false,
            "required": [
              "kind",
              "prefix"
            ],
            "properties": {
              "kind": {
                "type": "string",
                "enum": [
                  "config",
                  "lock",
                  "lease"
                ]
              },
              "prefix": {
                "type": "string",
                "maxLength": 480
              },
              "events": {
                "$ref": "#/components/schemas/EventFilter"
              },
              "previous": {
                "type": "boolean",
                "description": "Changes of config come with the version that they ended."
              }
            }
          },
          {
            "type": "object",
            "description": "The locks that an election or a group is made of, and of these only grants, updates and releases.",
            "additionalProperties": false,
            "required": [
              "kind",
              "key"
            ],
            "properties": {
              "kind": {
                "type": "string",
                "enum": [
                  "election",
                  "group"
                ]
              },
              "key": {
                "$ref": "#/components/schemas/Key"
              }
            }
          },
          {
            "type": "object",
            "additionalProperties": false,
            "required": [
              "kind"
            ],
            "properties": {
              "kind": {
                "const": "member"
              },
              "events": {
                "$ref": "#/components/schemas/EventFilter"
              }
            }
          }
        ]
      },
      "EventFilter": {
        "type": "array",
        "description": "Only events of these kinds. A snapshot is not filtered.",
        "minItems": 1,
        "maxItems": 13,
        "items": {
          "type": "string",
          "enum": [
            "configPut",
            "configDeleted",
            "lockGranted",
            "lockUpdated",
            "lockReleased",
            "lockReleaseAsked",
            "lockQueued",
            "lockDequeued",
            "leaseGranted",
            "leaseEnded",
            "memberAdded",
            "memberPromoted",
            "memberRemoved"
          ]
        }
      },
      "PreviousVersion": {
        "description": "For targets with `previous`: the version that the change ended, null when there was none. Once those of a revision have 1 MiB, the others are `omitted`; read them at the revision before.\n",
        "oneOf": [
          {
            "$ref": "#/components/schemas/ConfigEntry"
          },
          {
            "type": "null"
          },
          {
            "type": "string",
            "const": "omitted"
          }
        ]
      },
      "Hello": {
        "type": "object",
        "required": [
          "storeId",
          "node",
          "term",
          "revision",
          "compactRevision",
          "limits"
        ],
        "properties": {
          "storeId": {
            "type": "string"
          },
          "node": {
            "type": "string"
          },
          "term": {
            "type": "integer",
            "minimum": 0
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          },
          "compactRevision": {
            "$ref": "#/components/schemas/Revision"
          },
          "limits": {
            "type": "object",
            "required": [
              "watchesMax",
              "targetsMax",
              "unackedMax",
              "messageBytesMax",
              "progressMs"
            ],
            "properties": {
              "watchesMax": {
                "type": "integer",
                "minimum": 1,
                "description": "Open watches of one socket."
              },
              "targetsMax": {
                "type": "integer",
                "minimum": 1,
                "description": "Targets of one watch."
              },
              "unackedMax": {
                "type": "integer",
                "minimum": 1,
                "description": "Messages of one watch that are sent ahead of what was acknowledged."
              },
              "messageBytesMax": {
                "type": "integer",
                "minimum": 1,
                "description": "A message ends after the revision with which its values pass this size."
              },
              "progressMs": {
                "type": "integer",
                "minimum": 1,
                "description": "A watch that is sent nothing else is sent `watch:progress` this often."
              }
            }
          }
        }
      },
      "WatchOpen": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "watchId",
          "targets",
          "from"
        ],
        "properties": {
          "watchId": {
            "$ref": "#/components/schemas/WatchId"
          },
          "targets": {
            "type": "array",
            "minItems": 1,
            "maxItems": 100,
            "items": {
              "$ref": "#/components/schemas/WatchTarget"
            }
          },
          "from": {
            "description": "`snapshot`: the present, then changes. `now`: changes from now on. A revision: the first one of interest, at most one beyond the present.",
            "oneOf": [
              {
                "type": "string",
                "enum": [
                  "snapshot",
                  "now"
                ]
              },
              {
                "type": "object",
                "additionalProperties": false,
                "required": [
                  "revision"
                ],
                "properties": {
                  "revision": {
                    "$ref": "#/components/schemas/Revision"
                  }
                }
              }
            ]
          },
          "fragments": {
            "type": "boolean",
            "description": "A revision that is larger than `messageBytesMax` comes in several messages, between its events."
          },
          "storeId": {
            "type": "string",
            "maxLength": 128,
            "description": "The store that `from.revision` belongs to; with that of another store the watch is refused with `store_changed`."
          },
          "timeoutMs": {
            "type": "integer",
            "minimum": 1,
            "maximum": 86400000,
            "description": "For how many ms the client waits for the answer. A node that has not reached `from.revision` waits for it until a little earlier, and for 5 s at most."
          }
        }
      },
      "WatchOpenAck": {
        "oneOf": [
          {
            "type": "object",
            "required": [
              "ok",
              "startRevision"
            ],
            "properties": {
              "ok": {
                "const": true
              },
              "startRevision": {
                "description": "The first revision whose changes will be sent.",
                "$ref": "#/components/schemas/Revision"
              }
            }
          },
          {
            "type": "object",
            "required": [
              "ok",
              "error"
            ],
            "properties": {
              "ok": {
                "const": false
              },
              "error": {
                "$ref": "#/components/schemas/WatchError"
              }
            }
          }
        ]
      },
      "WatchSnapshot": {
        "type": "object",
        "description": "A part of the present of the targets, all parts at one revision. There is none when nothing matches.",
        "required": [
          "watchId",
          "revision",
          "config",
          "locks",
          "leases"
        ],
        "properties": {
          "watchId": {
            "$ref": "#/components/schemas/WatchId"
          },
          "ack": {
            "$ref": "#/components/schemas/WatchAsksAck"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          },
          "config": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/ConfigEntry"
            }
          },
          "locks": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/Lock"
            }
          },
          "leases": {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/Lease"
            }
          }
        }
      },
      "WatchAsksAck": {
        "const": true,
        "description": "When this is there, the client sends one `watch:ack` as soon as it has handled the message, and with it all before it. A node\nsends a bounded amount ahead of that, and asks at every few small messages or at each large one.\n"
      },
      "WatchSynced": {
        "type": "object",
        "description": "Sent exactly once, also when nothing matched. Everything up to `revision` was sent; what follows are new changes.",
        "required": [
          "watchId",
          "revision"
        ],
        "properties": {
          "watchId": {
            "$ref": "#/components/schemas/WatchId"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "WatchEvents": {
        "type": "object",
        "required": [
          "watchId",
          "batches"
        ],
        "properties": {
          "watchId": {
            "$ref": "#/components/schemas/WatchId"
          },
          "ack": {
            "$ref": "#/components/schemas/WatchAsksAck"
          },
          "batches": {
            "type": "array",
            "minItems": 1,
            "items": {
              "$ref": "#/components/schemas/WatchBatch"
            }
          }
        }
      },
      "WatchBatch": {
        "type": "object",
        "description": "All matching changes of one revision, in order. Split only for a watch with `fragments`.",
        "required": [
          "revision",
          "wallTimeMs",
          "events"
        ],
        "properties": {
          "revision": {
            "$ref": "#/components/schemas/Revision"
          },
          "wallTimeMs": {
            "type": "integer",
            "minimum": 0,
            "description": "Unix time of the leader, for people."
          },
          "more": {
            "const": true,
            "description": "The next message of this watch has more events of the same revision."
          },
          "events": {
            "type": "array",
            "minItems": 1,
            "items": {
              "$ref": "#/components/schemas/WatchEvent"
            }
          }
        }
      },
      "WatchEvent": {
        "oneOf": [
          {
            "$ref": "#/components/schemas/ConfigPutEvent"
          },
          {
            "$ref": "#/components/schemas/ConfigDeletedEvent"
          },
          {
            "$ref": "#/components/schemas/LockGrantedEvent"
          },
          {
            "$ref": "#/components/schemas/LockReleasedEvent"
          },
          {
            "$ref": "#/components/schemas/LockReleaseAskedEvent"
          },
          {
            "$ref": "#/components/schemas/LockUpdatedEvent"
          },
          {
            "$ref": "#/components/schemas/LockQueuedEvent"
          },
          {
            "$ref": "#/components/schemas/LockDequeuedEvent"
          },
          {
            "$ref": "#/components/schemas/LeaseGrantedEvent"
          },
          {
            "$ref": "#/components/schemas/LeaseEndedEvent"
          },
          {
            "$ref": "#/components/schemas/MemberAddedEvent"
          },
          {
            "$ref": "#/components/schemas/MemberPromotedEvent"
          },
          {
            "$ref": "#/components/schemas/MemberRemovedEvent"
          }
        ]
      },
      "ConfigPutEvent": {
        "description": "The entry as it was written.",
        "allOf": [
          {
            "$ref": "#/components/schemas/ConfigEntry"
          },
          {
            "type": "object",
            "required": [
              "kind"
            ],
            "properties": {
              "kind": {
                "const": "configPut"
              },
              "previous": {
                "$ref": "#/components/schemas/PreviousVersion"
              }
            }
          }
        ]
      },
      "ConfigDeletedEvent": {
        "type": "object",
        "required": [
          "kind",
          "key",
          "reason"
        ],
        "properties": {
          "kind": {
            "const": "configDeleted"
          },
          "key": {
            "$ref": "#/components/schemas/Key"
          },
          "reason": {
            "type": "string",
            "enum": [
              "deleted",
              "leaseEnded"
            ]
          },
          "expired": {
            "$ref": "#/components/schemas/Expired"
          },
          "previous": {
            "$ref": "#/components/schemas/PreviousVersion"
          }
        }
      },
      "LockGrantedEvent": {
        "type": "object",
        "required": [
          "kind",
          "name",
          "fence",
          "leaseId",
          "ttlMs",
          "ticket",
          "owner"
        ],
        "properties": {
          "kind": {
            "const": "lockGranted"
          },
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "ticket": {
            "oneOf": [
              {
                "$ref": "#/components/schemas/Ticket"
              },
              {
                "type": "null"
              }
            ]
          },
          "owner": {
            "type": [
              "string",
              "null"
            ]
          }
        }
      },
      "LockReleasedEvent": {
        "type": "object",
        "required": [
          "kind",
          "name",
          "fence",
          "leaseId",
          "reason"
        ],
        "properties": {
          "kind": {
            "const": "lockReleased"
          },
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "reason": {
            "type": "string",
            "enum": [
              "released",
              "broken",
              "leaseEnded"
            ]
          },
          "expired": {
            "$ref": "#/components/schemas/Expired"
          },
          "comment": {
            "type": "string",
            "description": "Why it was broken."
          }
        }
      },
      "LockUpdatedEvent": {
        "type": "object",
        "description": "A hold goes on with another owner, or was entered or left once more.",
        "required": [
          "kind",
          "name",
          "fence",
          "leaseId",
          "owner",
          "count"
        ],
        "properties": {
          "kind": {
            "const": "lockUpdated"
          },
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "owner": {
            "type": [
              "string",
              "null"
            ]
          },
          "count": {
            "type": "integer",
            "minimum": 1
          }
        }
      },
      "LockReleaseAskedEvent": {
        "description": "Somebody asked the holder to let go; the hold goes on.",
        "allOf": [
          {
            "$ref": "#/components/schemas/LockAskedMessage"
          },
          {
            "type": "object",
            "required": [
              "kind"
            ],
            "properties": {
              "kind": {
                "const": "lockReleaseAsked"
              }
            }
          }
        ]
      },
      "LockQueuedEvent": {
        "type": "object",
        "required": [
          "kind",
          "name",
          "ticket",
          "leaseId",
          "owner"
        ],
        "properties": {
          "kind": {
            "const": "lockQueued"
          },
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "ticket": {
            "$ref": "#/components/schemas/Ticket"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "owner": {
            "type": [
              "string",
              "null"
            ]
          }
        }
      },
      "LockDequeuedEvent": {
        "type": "object",
        "required": [
          "kind",
          "name",
          "ticket",
          "reason"
        ],
        "properties": {
          "kind": {
            "const": "lockDequeued"
          },
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "ticket": {
            "$ref": "#/components/schemas/Ticket"
          },
          "reason": {
            "type": "string",
            "enum": [
              "cancelled",
              "waitTimeout",
              "leaseEnded"
            ]
          }
        }
      },
      "LeaseGrantedEvent": {
        "type": "object",
        "required": [
          "kind",
          "leaseId",
          "ttlMs",
          "owner"
        ],
        "properties": {
          "kind": {
            "const": "leaseGranted"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "owner": {
            "type": [
              "string",
              "null"
            ]
          }
        }
      },
      "LeaseEndedEvent": {
        "type": "object",
        "required": [
          "kind",
          "leaseId",
          "reason"
        ],
        "properties": {
          "kind": {
            "const": "leaseEnded"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "reason": {
            "type": "string",
            "enum": [
              "expired",
              "revoked",
              "holdEnded",
              "waitEnded"
            ]
          }
        }
      },
      "MemberAddedEvent": {
        "type": "object",
        "required": [
          "kind",
          "id",
          "apiUrl",
          "peerUrl",
          "learner"
        ],
        "properties": {
          "kind": {
            "const": "memberAdded"
          },
          "id": {
            "type": "string"
          },
          "apiUrl": {
            "type": "string"
          },
          "peerUrl": {
            "type": "string"
          },
          "learner": {
            "type": "boolean"
          }
        }
      },
      "MemberPromotedEvent": {
        "type": "object",
        "required": [
          "kind",
          "id"
        ],
        "properties": {
          "kind": {
            "const": "memberPromoted"
          },
          "id": {
            "type": "string"
          }
        }
      },
      "MemberRemovedEvent": {
        "type": "object",
        "required": [
          "kind",
          "id"
        ],
        "properties": {
          "kind": {
            "const": "memberRemoved"
          },
          "id": {
            "type": "string"
          }
        }
      },
      "WatchAck": {
        "type": "object",
        "additionalProperties": false,
        "description": "The client has handled the next message that had `ack`, and all before it, and may be sent as much again.",
        "required": [
          "watchId"
        ],
        "properties": {
          "watchId": {
            "$ref": "#/components/schemas/WatchId"
          }
        }
      },
      "WatchProgress": {
        "type": "object",
        "description": "All changes up to `revision` were sent; it is sent in order with the events.",
        "required": [
          "watchId",
          "revision"
        ],
        "properties": {
          "watchId": {
            "$ref": "#/components/schemas/WatchId"
          },
          "revision": {
            "$ref": "#/components/schemas/Revision"
          }
        }
      },
      "WatchErrorCode": {
        "type": "string",
        "enum": [
          "invalid_request",
          "unauthenticated",
          "permission_denied",
          "limit_reached",
          "rate_limited",
          "compacted",
          "future_revision",
          "store_changed",
          "slow_consumer",
          "shutting_down",
          "recovering",
          "internal"
        ]
      },
      "WatchError": {
        "type": "object",
        "description": "The watch has ended or, as an answer to `watch:open`, was not opened.",
        "required": [
          "watchId",
          "code",
          "detail"
        ],
        "properties": {
          "watchId": {
            "$ref": "#/components/schemas/WatchId"
          },
          "code": {
            "$ref": "#/components/schemas/WatchErrorCode"
          },
          "detail": {
            "type": "string"
          },
          "compactRevision": {
            "description": "With `compacted`.",
            "$ref": "#/components/schemas/Revision"
          },
          "revision": {
            "description": "With `future_revision`: the newest revision.",
            "$ref": "#/components/schemas/Revision"
          },
          "storeId": {
            "type": "string",
            "description": "With `store_changed`: the store of this node."
          },
          "limit": {
            "type": "string",
            "description": "With `limit_reached` and `rate_limited`."
          },
          "max": {
            "type": "integer",
            "description": "With `limit_reached` and `rate_limited`."
          },
          "retryAfterMs": {
            "type": "integer",
            "description": "With `rate_limited`."
          }
        }
      },
      "WatchClose": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "watchId"
        ],
        "properties": {
          "watchId": {
            "$ref": "#/components/schemas/WatchId"
          }
        }
      },
      "WatchCloseAck": {
        "type": "object",
        "description": "Nothing more is sent under this watchId. A `watch:open` that was not answered yet is answered `invalid_request` before. Closing an unknown watch is no error.",
        "required": [
          "ok"
        ],
        "properties": {
          "ok": {
            "const": true
          }
        }
      },
      "LeaseKeepalive": {
        "type": "object",
        "additionalProperties": false,
        "description": "Renews the leases, and over Socket.IO asks the node to send `lock:granted` and `lock:lost` of these leases to this socket, for as long as its caller has some right to their locks.",
        "required": [
          "leaseIds"
        ],
        "properties": {
          "leaseIds": {
            "type": "array",
            "minItems": 1,
            "maxItems": 1000,
            "items": {
              "$ref": "#/components/schemas/LeaseId"
            }
          }
        }
      },
      "LeaseKeepaliveAck": {
        "oneOf": [
          {
            "type": "object",
            "required": [
              "ok",
              "renewals"
            ],
            "properties": {
              "ok": {
                "const": true
              },
              "renewals": {
                "type": "array",
                "description": "In the order of the request.",
                "items": {
                  "$ref": "#/components/schemas/LeaseRenewal"
                }
              }
            }
          },
          {
            "type": "object",
            "required": [
              "ok",
              "error"
            ],
            "properties": {
              "ok": {
                "const": false
              },
              "error": {
                "$ref": "#/components/schemas/Problem"
              }
            }
          }
        ]
      },
      "LockAcquireMessage": {
        "type": "object",
        "description": "`acquireLock`, or a campaign, over Socket.IO. It is acknowledged when the wait is over, however long that takes; until then the node renews a lease of its own, as long as the socket lives. After a\nlost connection, the same message with the same `idempotencyKey` goes on waiting in the same place, on any node.\n",
        "additionalProperties": false,
        "required": [
          "name"
        ],
        "oneOf": [
          {
            "required": [
              "ttlMs"
            ],
            "properties": {
              "ttlMs": {
                "$ref": "#/components/schemas/TtlMs"
              }
            }
          },
          {
            "required": [
              "leaseId"
            ],
            "properties": {
              "leaseId": {
                "$ref": "#/components/schemas/LeaseId"
              }
            }
          }
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "waitMs": {
            "$ref": "#/components/schemas/WaitMs"
          },
          "owner": {
            "$ref": "#/components/schemas/Owner"
          },
          "limit": {
            "$ref": "#/components/schemas/HolderLimit"
          },
          "reentryKey": {
            "$ref": "#/components/schemas/ReentryKey"
          },
          "lockDelayMs": {
            "$ref": "#/components/schemas/LockDelayMs"
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          },
          "requestSince": {
            "$ref": "#/components/schemas/Position"
          },
          "storeId": {
            "$ref": "#/components/schemas/StoreId"
          }
        }
      },
      "LockReleaseMessage": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "name",
          "leaseId",
          "fence"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          },
          "requestSince": {
            "$ref": "#/components/schemas/Position"
          },
          "storeId": {
            "$ref": "#/components/schemas/StoreId"
          }
        }
      },
      "LockProclaimMessage": {
        "type": "object",
        "additionalProperties": false,
        "required": [
          "name",
          "leaseId",
          "fence",
          "value"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "value": {
            "$ref": "#/components/schemas/Owner"
          },
          "idempotencyKey": {
            "$ref": "#/components/schemas/IdempotencyKey"
          },
          "requestSince": {
            "$ref": "#/components/schemas/Position"
          },
          "storeId": {
            "$ref": "#/components/schemas/StoreId"
          }
        }
      },
      "LockAck": {
        "description": "What the same operation answers over REST.",
        "oneOf": [
          {
            "type": "object",
            "required": [
              "ok",
              "value"
            ],
            "properties": {
              "ok": {
                "const": true
              },
              "value": {
                "anyOf": [
                  {
                    "$ref": "#/components/schemas/LockGranted"
                  },
                  {
                    "$ref": "#/components/schemas/LockReleased"
                  },
                  {
                    "$ref": "#/components/schemas/Proclaimed"
                  }
                ]
              }
            }
          },
          {
            "type": "object",
            "required": [
              "ok",
              "error"
            ],
            "properties": {
              "ok": {
                "const": false
              },
              "error": {
                "$ref": "#/components/schemas/Problem"
              }
            }
          }
        ]
      },
      "LockGrantedMessage": {
        "type": "object",
        "description": "A wait under a lease that this socket keeps alive was granted.",
        "required": [
          "name",
          "fence",
          "storeId",
          "leaseId",
          "ttlMs",
          "ticket"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "storeId": {
            "$ref": "#/components/schemas/StoreId"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "ttlMs": {
            "$ref": "#/components/schemas/TtlMs"
          },
          "ticket": {
            "oneOf": [
              {
                "$ref": "#/components/schemas/Ticket"
              },
              {
                "type": "null"
              }
            ]
          }
        }
      },
      "LockAskedMessage": {
        "type": "object",
        "description": "Somebody asked for a lock that is held under a lease which this socket keeps alive.",
        "required": [
          "name",
          "fence",
          "leaseId",
          "by",
          "reason"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "by": {
            "type": [
              "string",
              "null"
            ]
          },
          "reason": {
            "type": [
              "string",
              "null"
            ]
          }
        }
      },
      "LockLostMessage": {
        "type": "object",
        "description": "A hold under a lease that this socket keeps alive ended, other than by its release.",
        "required": [
          "name",
          "fence",
          "leaseId",
          "reason"
        ],
        "properties": {
          "name": {
            "$ref": "#/components/schemas/Key"
          },
          "fence": {
            "$ref": "#/components/schemas/Fence"
          },
          "leaseId": {
            "$ref": "#/components/schemas/LeaseId"
          },
          "reason": {
            "type": "string",
            "enum": [
              "broken",
              "leaseEnded"
            ]
          }
        }
      }
    }
  },
  "x-unmatched": {
    "404": {
      "$ref": "#/components/responses/NotFound"
    },
    "405": {
      "$ref": "#/components/responses/MethodNotAllowed"
    }
  },
  "x-refused": {
    "400": {
      "$ref": "#/components/responses/Malformed"
    },
    "403": {
      "$ref": "#/components/responses/OriginNotAllowed"
    },
    "408": {
      "$ref": "#/components/responses/RequestTimeout"
    },
    "412": {
      "$ref": "#/components/responses/StoreChanged"
    },
    "417": {
      "$ref": "#/components/responses/ExpectationFailed"
    },
    "421": {
      "$ref": "#/components/responses/MisdirectedRequest"
    },
    "429": {
      "$ref": "#/components/responses/RateLimited"
    },
    "431": {
      "$ref": "#/components/responses/HeaderTooLarge"
    },
    "503": {
      "$ref": "#/components/responses/TooManyConnections"
    }
  },
  "x-socket-io": {
    "path": "/v1/socket.io",
    "namespace": "/watch",
    "serverToClient": {
      "hello": {
        "payload": {
          "$ref": "#/components/schemas/Hello"
        }
      },
      "watch:snapshot": {
        "payload": {
          "$ref": "#/components/schemas/WatchSnapshot"
        }
      },
      "watch:synced": {
        "payload": {
          "$ref": "#/components/schemas/WatchSynced"
        }
      },
      "watch:events": {
        "payload": {
          "$ref": "#/components/schemas/WatchEvents"
        }
      },
      "watch:progress": {
        "payload": {
          "$ref": "#/components/schemas/WatchProgress"
        }
      },
      "watch:error": {
        "payload": {
          "$ref": "#/components/schemas/WatchError"
        }
      },
      "lock:granted": {
        "payload": {
          "$ref": "#/components/schemas/LockGrantedMessage"
        }
      },
      "lock:asked": {
        "payload": {
          "$ref": "#/components/schemas/LockAskedMessage"
        }
      },
      "lock:lost": {
        "payload": {
          "$ref": "#/components/schemas/LockLostMessage"
        }
      }
    },
    "clientToServer": {
      "watch:open": {
        "x-permission": "authenticated",
        "payload": {
          "$ref": "#/components/schemas/WatchOpen"
        },
        "ack": {
          "$ref": "#/components/schemas/WatchOpenAck"
        }
      },
      "watch:ack": {
        "x-permission": "authenticated",
        "payload": {
          "$ref": "#/components/schemas/WatchAck"
        }
      },
      "watch:close": {
        "x-permission": "authenticated",
        "payload": {
          "$ref": "#/components/schemas/WatchClose"
        },
        "ack": {
          "$ref": "#/components/schemas/WatchCloseAck"
        }
      },
      "lease:keepalive": {
        "x-permission": "authenticated",
        "payload": {
          "$ref": "#/components/schemas/LeaseKeepalive"
        },
        "ack": {
          "$ref": "#/components/schemas/LeaseKeepaliveAck"
        }
      },
      "lock:acquire": {
        "x-permission": "lock:acquire",
        "payload": {
          "$ref": "#/components/schemas/LockAcquireMessage"
        },
        "ack": {
          "$ref": "#/components/schemas/LockAck"
        }
      },
      "lock:release": {
        "x-permission": "lock:acquire",
        "payload": {
          "$ref": "#/components/schemas/LockReleaseMessage"
        },
        "ack": {
          "$ref": "#/components/schemas/LockAck"
        }
      },
      "lock:proclaim": {
        "x-permission": "lock:acquire",
        "payload": {
          "$ref": "#/components/schemas/LockProclaimMessage"
        },
        "ack": {
          "$ref": "#/components/schemas/LockAck"
        }
      }
    }
  }
};
