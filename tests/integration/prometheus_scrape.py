"""A real Prometheus scrapes three nodes, runs every query of the dashboard, and alerts when a member is killed."""
import json
import os
import re
import shutil
import string
import subprocess
import urllib.parse
import urllib.request

from kiwi import web
from kiwi.check import Unavailable, eventually, expect, expect_equal, run
from kiwi.process import Process, free_port
from kiwi.snapshots import fill


def promtool(*arguments, given=""):
    done = subprocess.run(["promtool", *arguments], input=given, cwd=web.MONITORING, capture_output=True, text=True,
                          timeout=120, check=False)
    expect_equal(done.returncode, 0, f"promtool {' '.join(arguments)}\n{done.stdout}{done.stderr}")


def read(name):
    with open(os.path.join(web.MONITORING, name), encoding="utf-8") as file:
        return file.read()


class Prometheus:
    def __init__(self, cluster):
        targets = [f"127.0.0.1:{node.http_port}" for node in cluster.nodes]
        config = {"global": {"scrape_interval": "2s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yml"],
                  "scrape_configs": [{"job_name": "kiwi", "static_configs": [{"targets": targets}]}]}
        rules = re.sub(r"for: (30s|1m)\b", "for: 2s", read("alerts.yml"))
        for name, text in [("prometheus.yml", json.dumps(config)), ("alerts.yml", rules)]:
            with open(os.path.join(cluster.folder, name), "w", encoding="utf-8") as file:
                file.write(text)
        self.address = f"127.0.0.1:{free_port()}"
        self.process = Process(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb",
                                f"--web.listen-address={self.address}"],
                               os.path.join(cluster.folder, "prometheus.log"), cwd=cluster.folder)

    def query(self, expression):
        """The labels of each series of the result."""
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        query = urllib.parse.urlencode({"query": expression})
        with direct.open(f"http://{self.address}/api/v1/query?{query}", timeout=30) as response:
            return [series["metric"] for series in json.load(response)["data"]["result"]]

    def firing(self, name):
        return self.query(f'ALERTS{{alertname="{name}", alertstate="firing"}}')


def dashboard_queries():
    for panel in json.loads(read("dashboard.json"))["panels"]:
        for target in panel.get("targets", []):
            query = string.Template(target["expr"]).substitute(job="kiwi", instance=".*", __rate_interval="1m")
            yield panel["title"], query


def main(_):
    if not shutil.which("prometheus"):
        raise Unavailable("prometheus is not installed: scripts/deps.sh --clients")
    promtool("test", "rules", "alerts_test.yml")
    expect_equal(set(re.findall(r"alertname: (\w+)\n", read("alerts_test.yml"))),
                 set(re.findall(r"alert: (\w+)", read("alerts.yml"))), "rules with a test")
    with web.cluster_with_http(3) as cluster:
        leader = cluster.wait_leader()
        fill(leader, 100)
        leader.call("LPUSH", "k1", "an error")
        for node in cluster.nodes:
            promtool("check", "metrics", given=web.text(node, "/metrics"))
        prometheus = Prometheus(cluster)
        try:
            eventually(90.0, "three ready nodes",
                       lambda: len(prometheus.query('kiwi_node_state{state="ready"} == 1')) == 3)
            for title, expression in dashboard_queries():
                eventually(30.0, f"data in the panel {title}", lambda e=expression: prometheus.query(e))
            expect(not prometheus.firing("KiwiMemberMissing"), "an alert with all members up")
            victim = cluster.followers()[0]
            victim.kill9()
            alerts = eventually(60.0, "KiwiMemberMissing", lambda: prometheus.firing("KiwiMemberMissing"))
            expect_equal([alert["member"] for alert in alerts], [str(victim.id)], "missing members")
            eventually(60.0, "KiwiNodeDown", lambda: prometheus.firing("KiwiNodeDown"))
            victim.start()
            eventually(60.0, "the alert ends", lambda: not prometheus.firing("KiwiMemberMissing"))
        finally:
            prometheus.process.kill9()


if __name__ == "__main__":
    run(main)
