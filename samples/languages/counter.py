"""Puts, gets, compares and sets, and watches through Lutra's REST API, and goes on when a node fails.

LUTRA_ENDPOINTS=http://db1:2379,http://db2:2379,http://db3:2379 python3 counter.py
"""

import itertools
import json
import logging
import os
import sys
import threading
import time
import uuid

import requests

ENDPOINTS = [e if "://" in e else f"http://{e}" for e in os.environ["LUTRA_ENDPOINTS"].split(",")]
OPTIONS = {"timeout": 3, "verify": os.getenv("LUTRA_CACERT") or True}
if os.getenv("LUTRA_CERT"):
    OPTIONS["cert"] = (os.environ["LUTRA_CERT"], os.environ["LUTRA_KEY"])
if os.getenv("LUTRA_USER"):
    OPTIONS["auth"] = tuple(os.environ["LUTRA_USER"].encode().split(b":", 1))

session = requests.Session()
current = 0


def check(response):
    """Raises a RequestException if another attempt may succeed, and a RuntimeError if the request was refused."""
    if response.status_code in (500, 502, 503, 504):
        response.raise_for_status()
    if not response.ok:
        raise RuntimeError(response.json())


def call(method, path, params=None, body=None):
    """Tries the nodes in turn. All attempts of a write have the same idempotency key, so it is applied once."""
    global current
    headers = {} if method == "GET" else {"Idempotency-Key": str(uuid.uuid4())}
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        try:
            response = session.request(method, ENDPOINTS[current] + path, params=params, json=body, headers=headers, **OPTIONS)
            check(response)
            return response.json()
        except requests.RequestException as error:
            logging.warning("%s: %s", ENDPOINTS[current], error)
            current = (current + 1) % len(ENDPOINTS)
            time.sleep(0.2)
    raise TimeoutError(f"The outcome of {method} {path} is unknown")


def get(key):
    """Returns the value and its revision, or None and 0."""
    found = call("GET", "/keys", {"key": key})["keys"]
    return (found[0]["value"], found[0]["revision"]) if found else (None, 0)


def increment(key):
    """Compares and sets, and starts again if another client wrote the key first."""
    while True:
        value, revision = get(key)
        count = int(value or 0) + 1
        txn = {"compare": [{"key": key, "revision": revision}], "then": [{"put": {"key": key, "value": str(count)}}]}
        if call("POST", "/txn", body=txn)["succeeded"]:
            return count


def watch(prefix):
    """Yields the current keys and then each change once. A message with "initial" replaces all that came before."""
    revision = 0
    for endpoint in itertools.cycle(ENDPOINTS):
        start = {"revision": revision + 1} if revision else {"initial": "true"}
        # A message comes every second, so the timeout detects a frozen node. A node that is cut off ends the watch itself.
        params = {"prefix": prefix, "progress_seconds": 1, "require_leader": "true", **start}
        try:
            with requests.get(f"{endpoint}/watch", params, stream=True, **OPTIONS) as response:
                if response.status_code == 409 and response.json()["code"] == "compacted":
                    revision = 0
                    continue
                check(response)
                for line in response.iter_lines(chunk_size=None):
                    if line == b"event: error":
                        break  # If the error lasts, it is the status of the next request.
                    if line.startswith(b"data:"):
                        message = json.loads(line[5:])
                        yield message
                        revision = max(revision, message["revision"])
        except (requests.RequestException, json.JSONDecodeError) as error:
            logging.warning("watch at %s: %s", endpoint, error)
        time.sleep(0.2)


def say(line):
    sys.stdout.write(f"{line}\n")  # Unlike print, this keeps the lines of two threads apart.
    sys.stdout.flush()


def show_changes():
    try:
        for message in watch("demo/"):
            if message.get("initial"):
                say("watch: reset")
            for event in message["events"]:
                say(f"watch: {event['type']} {event['kv']['key']} {event['kv'].get('value', '')}")
    except Exception:
        logging.exception("The watch has failed")
        os._exit(1)  # Otherwise only this thread would end.


if __name__ == "__main__":
    call("PUT", "/key/demo/greeting", body={"value": "hello"})
    say(f"get: {get('demo/greeting')[0]}")
    threading.Thread(target=show_changes, daemon=True).start()
    while True:
        say(f"incremented: {increment('demo/counter')}")
        time.sleep(0.2)
