"""redis-py for stock_clients.py, which describes the dialogue."""
import json
import sys

import redis

MODE, PORTS = sys.argv[1], [int(port) for port in sys.argv[2:]]


def connect():
    if MODE == "cluster":
        nodes = [redis.cluster.ClusterNode("127.0.0.1", port) for port in PORTS]
        return redis.RedisCluster(startup_nodes=nodes, decode_responses=True)
    if MODE == "sentinel":
        return redis.Sentinel([("127.0.0.1", port) for port in PORTS]).master_for("mymaster", decode_responses=True)
    return redis.Redis("127.0.0.1", PORTS[0], decode_responses=True)


def exercise(client, key):
    client.set(key, "1")
    return [client.pipeline().incr(key).rpush(key + ":list", "a").execute(),
            client.eval("return redis.call('GET', KEYS[1])", 1, key), client.blpop(key + ":list", 1)[1]]


def main():
    client = connect()
    for action, key in map(str.split, sys.stdin):
        try:
            answer = {"reply": client.incr(key) if action == "incr" else exercise(client, key)}
        except Exception as error:
            answer = {"error": repr(error)}
        print(json.dumps(answer), flush=True)


main()
