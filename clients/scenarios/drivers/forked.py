"""An application for gunicorn --preload. The client is in use before the workers are forked."""

import json
import os
from collections.abc import Iterable
from wsgiref.types import StartResponse, WSGIEnvironment

import lutra
from protocol import parse_pool, plus_one

client = lutra.Client()
settings = client.settings("app/forked/settings/", parse_pool)
client.register("app/forked/instance", "master", ttl=60)


def application(environ: WSGIEnvironment, respond: StartResponse) -> Iterable[bytes]:
    pool = settings.current
    respond("200 OK", [])
    return [json.dumps({"pid": os.getpid(), "pool": pool, "count": int(client.update("app/forked/count", plus_one))}).encode()]
