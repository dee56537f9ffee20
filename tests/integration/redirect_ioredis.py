"""ioredis' Cluster finds the leader by itself, and again after a fail-over. Needs node and npm, and the npm
registry for the first time; without them the test is unavailable, which is not a pass."""
from kiwi.applications import Application, require_npm_packages, source
from kiwi.check import eventually, expect_equal, run
from kiwi.cluster import Cluster


def main(_):
    require_npm_packages()
    with Cluster(3) as cluster:
        follower = cluster.followers()[0]
        with Application(["node", source("ioredis_cluster.js"), f"127.0.0.1:{follower.redis_port}"]) as client:
            for number in range(20):
                expect_equal(client.call(f"SET io:{number} {number}"), "OK", "SET")
            expect_equal(client.call("GET io:7"), "7", "GET")
            old = cluster.wait_leader()
            old.kill9()
            cluster.wait_leader(among=[node for node in cluster.nodes if node is not old])
            expect_equal(eventually(20.0, "GET after a fail-over", lambda: client.call("GET io:7")), "7", "GET")
            expect_equal(eventually(20.0, "SET after a fail-over", lambda: client.call("SET io:x y")), "OK", "SET")
            expect_equal(client.call("GET io:x"), "y", "GET of what was set after the fail-over")


if __name__ == "__main__":
    run(main)
