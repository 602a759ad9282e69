"""Works under a Keyhold lock, renews it, and fails over.

Usage: python3 worker.py URL..., or set KEYHOLD_ENDPOINTS.
"""
import http.client
import json
import os
import signal
import sys
import threading
import time
import urllib.error
import urllib.request
import uuid

LISTED = os.environ.get("KEYHOLD_ENDPOINTS", "").replace(",", " ").split()
NODES = sys.argv[1:] or LISTED or sys.exit(__doc__)
LOCK = "exports/nightly"
TTL_S = 15
node = 0


def call(method, path, body=None, *, store=None, within_s=TTL_S):
    """Sends one request, to one node after another, until it has a final response."""
    global node
    # Every attempt has the same key, so the request runs at most once.
    headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
    if store:
        headers["Keyhold-Store"] = store
    if "KEYHOLD_TOKEN" in os.environ:
        headers["Authorization"] = "Bearer " + os.environ["KEYHOLD_TOKEN"]
    data = None if body is None else json.dumps(body).encode()

    deadline = time.monotonic() + within_s
    failure = "no time was left"
    while time.monotonic() < deadline:
        tried = node
        request = urllib.request.Request(NODES[tried] + path, data, headers, method=method)
        try:
            # The timeout is far below the TTL, so a silent node leaves time to try the others.
            with urllib.request.urlopen(request, timeout=3) as response:
                if response.status != 202:
                    return json.load(response)
                failure = "still queued"  # 202 is not a grant: poll again.
                continue
        except urllib.error.HTTPError as error:
            if error.code not in (429, 502, 503, 504):
                raise RuntimeError(error.read().decode()) from None
            failure = error
        except (OSError, http.client.HTTPException) as error:
            failure = error
        node = (tried + 1) % len(NODES)
        time.sleep(0.2)
    raise TimeoutError(f"{method} {path}: {failure}")


class Hold:
    """Holds LOCK for the duration of a `with` block."""

    def __enter__(self):
        terms = {"ttlMs": TTL_S * 1000, "waitMs": 60_000, "owner": f"python-{os.getpid()}"}
        grant = call("POST", f"/v1/locks/{LOCK}/acquire?holdMs=1000", terms, within_s=75)
        self.fence, self.lease, self.store = grant["fence"], grant["leaseId"], grant["storeId"]
        self.failure = None
        self.released = threading.Event()
        self.renew()  # After a wait or a retry, part of the TTL has passed.
        threading.Thread(target=self.keep_renewing, daemon=True).start()
        return self

    def renew(self):
        sent_at = time.monotonic()
        call("POST", f"/v1/leases/{self.lease}/keepalive", store=self.store)
        self.renewed_at = sent_at  # The TTL may have started as early as that.

    def keep_renewing(self):
        try:
            while not self.released.wait(self.renewed_at + TTL_S / 3 - time.monotonic()):
                self.renew()
        except Exception as error:
            self.failure = error

    def check(self):
        if self.failure or time.monotonic() >= self.renewed_at + 0.9 * TTL_S:
            raise RuntimeError(f"lost the lock: {self.failure or 'not renewed in time'}")

    def __exit__(self, *_):
        self.released.set()
        hold = {"leaseId": self.lease, "fence": self.fence}
        call("POST", f"/v1/locks/{LOCK}/release", hold, store=self.store)


signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
with Hold() as hold:
    for step in range(1, 21):
        hold.check()
        time.sleep(1)  # your work
        # The cluster rejects this write if the lock is lost, even if this process was paused.
        guard = f"lock={LOCK}&fence={hold.fence}"
        call("PUT", f"/v1/config/exports/progress?{guard}", step, store=hold.store)
        print(f"step {step} with fence {hold.fence}", flush=True)
