"""Runs a node as kiwi-node-fault and speaks to its control socket (node/fault/control.hpp)."""
import socket

from .check import expect
from .lab import FAULT_NODE


class Control:
    """Create it before the node's first start; it serves every later start, too."""

    def __init__(self, node):
        self.node = node
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(node.dir + ".control")
        self.listener.listen()
        self.listener.settimeout(20.0)
        self.lines = None
        self.pid = None
        node.control = self  # the node ends when its control socket is closed
        node.program = FAULT_NODE
        node.extra += ["--control", node.dir + ".control"]

    def call(self, command):
        while self.pid != self.node.process.pid:
            connection = self.listener.accept()[0]
            connection.settimeout(20.0)
            self.lines = connection.makefile("rw", encoding="utf-8")
            self.pid = int(self.lines.readline().split()[2])
        self.lines.write(f"1 {command}\n")
        self.lines.flush()
        answer = next(line for line in self.lines if not line.startswith("mark "))
        expect(answer.startswith("ok "), f"{command}: {answer}")
