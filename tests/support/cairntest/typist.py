"""A program on a pseudo-terminal of its own, driven byte by byte."""
import contextlib
import fcntl
import os
import pty
import re
import select
import signal
import struct
import termios
import time

from cairntest.processes import SLOW, spawn

LIMIT_S = 120 * SLOW
CTRL_C, CTRL_D, CTRL_Z, UP = b"\x03", b"\x04", b"\x1a", b"\x1b[A"


def take_terminal():
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)
    for number in signal.SIGINT, signal.SIGHUP, signal.SIGTSTP:  # a run in the background ignores them
        signal.signal(number, signal.SIG_DFL)


class Typist:
    def __init__(self, command, home, **variables):
        self.keyboard, self.terminal = pty.openpty()
        self.original_mode = termios.tcgetattr(self.terminal)
        os.set_blocking(self.keyboard, False)
        self.shown, self.seen = b"", 0
        environment = {**os.environ, "HOME": home, "TERM": "vt100", "LC_ALL": "C.UTF-8", **variables}
        self.process = spawn(command, stdin=self.terminal, stdout=self.terminal, stderr=self.terminal, cwd=home,
                             env=environment, start_new_session=True, preexec_fn=take_terminal)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        os.close(self.keyboard)
        os.close(self.terminal)

    def resize(self, rows, columns):
        """Until then, the terminal's size is unknown."""
        fcntl.ioctl(self.terminal, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))

    def receive(self, seconds=0.02):
        with contextlib.suppress(OSError):
            if select.select([self.keyboard], [], [], seconds)[0]:
                self.shown += os.read(self.keyboard, 1 << 16)
                return True
        return False

    def type(self, keys):
        keys = keys.encode() if isinstance(keys, str) else keys
        deadline = time.monotonic() + LIMIT_S
        while keys:
            assert time.monotonic() < deadline, f"the program does not read:\n{self.shown[-2000:]!r}"
            try:
                keys = keys[os.write(self.keyboard, keys):]
            except BlockingIOError:
                self.receive()

    def expect(self, pattern):
        """Waits for a regular expression, and returns what was shown since the last one, up to its end."""
        pattern = re.compile(pattern.encode() if isinstance(pattern, str) else pattern)
        deadline = time.monotonic() + LIMIT_S
        while not (match := pattern.search(self.shown, self.seen)):
            has_ended = self.process.poll() is not None
            assert self.receive() or not has_ended and time.monotonic() < deadline, \
                f"{pattern.pattern!r} does not appear in:\n{self.shown[self.seen:].decode(errors='replace')[-2000:]}"
        text, self.seen = self.shown[self.seen:match.end()], match.end()
        return text.decode(errors="replace").replace("\r", "")

    def enter(self, keys, prompt):
        """Types a line, and returns what is shown up to the next prompt."""
        self.type(keys)
        self.type(b"\r")
        return self.expect("\n" + prompt)

    def wait(self):
        """The exit status."""
        deadline = time.monotonic() + LIMIT_S
        while self.receive() or self.process.poll() is None:
            assert time.monotonic() < deadline, f"it does not end:\n{self.shown.decode(errors='replace')[-2000:]}"
        return self.process.returncode

    def has_original_mode(self):
        return termios.tcgetattr(self.terminal) == self.original_mode
