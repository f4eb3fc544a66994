"""Three processes that are one group: the nodes of 05-persistence and 08-store."""
import os
import signal
import subprocess
import time

from cairntest.ports import free_port_list, is_listening
from cairntest.prompt_node import BUILD, start

LIMIT_S = 60  # for what a cluster does by itself: far more than it ever needs


class GroupCluster:
    """Its data lies below `directory`."""

    def __init__(self, chapter, directory, engine="mem"):
        self.chapter, self.directory, self.engine = chapter, directory, engine
        self.ports = free_port_list(3)
        self.all = ",".join(map(self.address, range(3)))
        self.nodes = [None] * 3
        for number in range(3):
            self.start(number)

    def flags(self, number):
        return [f"--node-id={number + 1}", f"--port={self.ports[number]}", f"--engine={self.engine}",
                f"--data={self.directory}/n{number + 1}", f"--join={self.all}"]

    def address(self, number):
        return f"127.0.0.1:{self.ports[number]}"

    def start(self, number):
        """Returns when the node listens: a client soon gives up on one that refuses connections."""
        with open(f"{self.directory}/{number + 1}.log", "a", encoding="utf-8") as log:
            self.nodes[number] = start([os.path.join(BUILD, self.chapter, "node"), *self.flags(number)],
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        deadline = time.monotonic() + LIMIT_S
        while not is_listening(self.ports[number]):
            assert self.nodes[number].poll() is None, f"node {number + 1} has ended"
            assert time.monotonic() < deadline, f"node {number + 1} does not listen"
            time.sleep(0.005)

    def stop(self, number, how=signal.SIGKILL):
        self.nodes[number].send_signal(how)
        return self.nodes[number].wait(LIMIT_S)
