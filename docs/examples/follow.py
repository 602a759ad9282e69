"""Keeps a copy of a prefix. Usage: python3 follow.py PREFIX TOKEN_FILE

Set KEYHOLD_ENDPOINTS, and KEYHOLD_CA_FILE for a private CA.
"""
import http.client, itertools, json, os, pathlib, ssl, sys, time, urllib.error, urllib.request

TLS = ssl.create_default_context(cafile=os.environ.get("KEYHOLD_CA_FILE"))
FATAL = ("invalid_request", "permission_denied")


def watch(node, prefix, token):
    """Yields all values after the snapshot and after each change, until the stream fails."""
    body = {"watchId": "w", "targets": [{"kind": "config", "prefix": prefix}], "from": "snapshot", "heartbeat": True}
    headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}
    request = urllib.request.Request(f"{node}/v1/watch", json.dumps(body).encode(), headers)
    values = {}
    # A heartbeat arrives every second, so the timeout detects a silent node.
    with urllib.request.urlopen(request, timeout=5, context=TLS) as stream:
        for line in stream:
            if line.startswith(b"event:"):
                event = line[6:].strip().decode()
            if not line.startswith(b"data:"):
                continue
            data = json.loads(line[5:])
            if data.get("narrowed"):
                raise RuntimeError(f"the token may read only a part of {prefix}")
            if error := (data if event == "watch:error" else data.get("error")):
                raise (RuntimeError if error["code"] in FATAL else ConnectionError)(error["detail"])
            values.update((entry["key"], entry["value"]) for entry in data.get("config", []))
            for change in (change for batch in data.get("batches", []) for change in batch["events"]):
                if change["kind"] == "configPut":
                    values[change["key"]] = change["value"]
                elif change["kind"] == "configDeleted":
                    values.pop(change["key"], None)
            if event in ("watch:synced", "watch:events"):
                yield dict(values)
    raise ConnectionError("the stream ended")


def follow(prefix, token_file):
    """Yields the current values, or None when they may be stale. Raises if access is denied."""
    for node in itertools.cycle(os.environ["KEYHOLD_ENDPOINTS"].split(",")):
        token = pathlib.Path(token_file).read_text().strip()  # It may have been rotated.
        try:
            yield from watch(node, prefix, token)
        except (OSError, http.client.HTTPException, ValueError) as error:
            if isinstance(error, urllib.error.HTTPError) and error.code < 500 and error.code != 429:
                raise RuntimeError(error.read().decode()) from None
            print(f"{node}: {error}", file=sys.stderr)
        yield None
        time.sleep(1)


if __name__ == "__main__":
    for values in follow(*sys.argv[1:]):
        print("stale" if values is None else json.dumps(values), flush=True)
