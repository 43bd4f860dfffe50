"""width.py FEATURE KEYS: uses a feature on the prefix KEYS/, and prints the CPU milliseconds and the peak MiB."""

import resource
import sys
from time import process_time

import lutra

feature, keys = sys.argv[1], int(sys.argv[2])
prefix = f"{keys}/"
ROUNDS = 10


def use(client: lutra.Client) -> int:
    """Returns the number of keys, or of what stands for them."""
    match feature:
        case "list":
            return sum(1 for _ in client.list(prefix))
        case "watch":
            return len(next(iter(client.watch(prefix))).changes)
        case "settings":
            return client.settings(prefix, len).current
        case "instances":
            return len(client.instances(prefix).current)
        case "values":
            client.put("value", "x" * 100 * keys)
            entry = client.get("value")
            return len(entry.value) // 100 if entry else 0
        case _:
            for number in range(keys // 100):
                with client.lock(f"locks/{number}"):
                    pass
            return keys


with lutra.Client() as shared:
    shared.get("none")
    begin = process_time()
    if any(use(shared) != keys for _ in range(ROUNDS)):
        sys.exit(f"{feature} did not return all keys")
    print(round(1000 * (process_time() - begin)), resource.getrusage(resource.RUSAGE_SELF).ru_maxrss // 1024)
