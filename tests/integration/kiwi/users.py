"""Connections that authenticate, and what a refusal looks like."""
from . import resp
from .check import expect, expect_equal
from .client import Connection

PATIENCE = 30.0


def plain(node):
    """A connection that has sent nothing yet."""
    return Connection(node.redis_port, timeout=PATIENCE)


def log_in(node, *credentials):
    connection = plain(node)
    expect_equal(connection.call("AUTH", *credentials), "OK", f"AUTH {credentials}")
    return connection


def ok(connection, *command):
    expect_equal(connection.call(*command), "OK", f"{command}")


def fails(connection, text, *command):
    reply = connection.call(*command)
    expect(isinstance(reply, resp.Error) and text in reply, f"{command}: wanted {text}, got {reply!r}")
