"""SETs for etcd by h2load (Debian: nghttp2-client), so that its clients cost as little as Redis' do. etcd's own generator,
`etcdctl check perf`, takes most of a small machine for itself.

Each request is a gRPC call of etcdserverpb.KV/Put, with as many unanswered on a connection as the cell has in a pipeline.
All write the same key.
"""
import json
import os
import re
import subprocess

KEY = b"key:000000000001"


def varint(number):
    out = bytearray()
    while number > 127:
        out.append(number & 127 | 128)
        number >>= 7
    return bytes(out + bytes([number]))


def put_request(value_bytes):
    """A gRPC message: not compressed, its length, then key (field 1) and value (field 2)."""
    message = b"".join(tag + varint(len(text)) + text for tag, text in ((b"\x0a", KEY), (b"\x12", b"x" * value_bytes)))
    return b"\0" + len(message).to_bytes(4, "big") + message


def versions(etcd):
    """How often the key was written."""
    found = json.loads(etcd.ctl("get", KEY.decode(), "--write-out", "json").stdout)
    return found["kvs"][0]["version"] if found.get("kvs") else 0


def puts_per_second(etcd, cell, seconds):
    """Asks the leader, as Kiwi's clients do."""
    body = os.path.join(etcd.folder, "put.grpc")
    with open(body, "wb") as file:
        file.write(put_request(cell.value_bytes))
    before = versions(etcd)
    done = subprocess.run(["h2load", f"--duration={round(seconds * 1000)}ms", "--warm-up-time=1", f"--clients={cell.clients}",
                           f"--max-concurrent-streams={cell.pipeline}", f"--data={body}", "--header=content-type: application/grpc",
                           "--header=te: trailers", etcd.leader_url() + "/etcdserverpb.KV/Put"],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120, check=False)
    text = done.stdout.decode(errors="replace")
    rate = re.search(r"finished in .*?, ([\d.]+) req/s", text)
    answers = re.search(r"(\d+) succeeded", text)
    # An error of gRPC is an HTTP success: what was really written counts.
    if not rate or not answers or versions(etcd) - before < int(answers.group(1)):
        raise SystemExit(f"h2load said:\n{text[-2000:]}")
    return float(rate.group(1))
