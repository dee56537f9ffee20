"""Tests run side by side. The ports of a node that is down stay its own: no other test is given them meanwhile."""
import os
import subprocess
import sys

from kiwi.check import expect, expect_equal, run
from kiwi.cluster import Cluster

# Another test, whose dice show the given port first.
NEIGHBOUR = """
import sys
from kiwi import process
first, roll = [int(sys.argv[1])], process._ports.randrange
process._ports.randrange = lambda *bounds: first.pop() if first else roll(*bounds)
print(process.free_port())
"""


def expect_reserved(node, when):
    for port in (node.redis_port, node.raft_port):
        given = subprocess.check_output([sys.executable, "-B", "-c", NEIGHBOUR, str(port)], timeout=30,
                                        cwd=os.path.dirname(os.path.abspath(__file__)))
        expect(int(given) != port, f"another test was given port {port} {when}")


def main(_):
    with Cluster(1, start=False) as cluster:
        node = cluster.nodes[0]
        expect_reserved(node, "before the node's first start")
        cluster.start()
        node.kill9()
        expect_reserved(node, "while the node was down")
        expect_equal(node.start().wait_port().call("PING"), "PONG", "the node on its ports again")


if __name__ == "__main__":
    run(main)
