"""Chromium without a window, driven through WebDriver. It needs chromium and chromium-driver."""
import base64
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
import urllib.request

LIMIT_S = float(os.environ.get("CAIRN_PAGE_LIMIT", "120"))  # for one thing to happen, on a busy machine, too
ENTER = "\ue007"


class Browser:
    """One page. Keys and clicks are those of a person; `width` below 600 makes it a phone."""

    def __init__(self, width=1280, height=900):
        self.profile = tempfile.mkdtemp()
        self.driver = subprocess.Popen(["chromedriver", "--port=0"], stdout=subprocess.PIPE, text=True)
        try:
            self.begin(width, height)
        except BaseException:
            self.end()
            raise

    def begin(self, width, height):
        started = next(line for line in self.driver.stdout if "successfully on port" in line)
        self.address = "http://127.0.0.1:" + re.search(r"on port (\d+)", started).group(1)
        options = {"args": ["--headless=new", "--no-sandbox", "--disable-gpu", f"--window-size={width},{height}",
                            "--disable-background-networking", "--disable-component-update", "--disable-quic",
                            f"--user-data-dir={self.profile}"]}
        if width < 600:
            options["mobileEmulation"] = {"deviceMetrics": {"width": width, "height": height, "pixelRatio": 2}}
        wanted = {"goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"}}
        self.session = ""
        self.session = "/session/" + self.call("/session", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]

    def end(self):
        self.driver.terminate()
        self.driver.wait()
        shutil.rmtree(self.profile, ignore_errors=True)

    def call(self, path, body=None, method=None):
        request = urllib.request.Request(self.address + self.session + path,
                                         method=method or ("GET" if body is None else "POST"),
                                         data=None if body is None else json.dumps(body).encode(),
                                         headers={"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=LIMIT_S) as answer:
            return json.load(answer)["value"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        try:
            self.call("", method="DELETE")
        finally:
            self.end()

    def open(self, path):
        self.call("/url", {"url": "file://" + path})

    def script(self, text):
        return self.call("/execute/sync", {"script": text, "args": []})

    def wait(self, expression, what):
        end = time.monotonic() + LIMIT_S
        while not self.script(f"return Boolean({expression})"):
            if time.monotonic() > end:
                raise AssertionError(f"{what}: not within {LIMIT_S:.0f} s; the terminal says:\n"
                                     + self.terminal()[-800:])
            time.sleep(0.05)

    def element(self, selector):
        return "/element/" + next(iter(self.call("/element", {"using": "css selector", "value": selector}).values()))

    def click(self, selector):
        self.call(self.element(selector) + "/click", {})

    def type(self, selector, text):
        self.call(self.element(selector) + "/value", {"text": text})

    def picture(self, path):
        with open(path, "wb") as file:
            file.write(base64.b64decode(self.call("/screenshot")))

    def terminal(self):
        return self.script("return (document.querySelector('.out') || document.body).innerText")

    def ask(self, sql, expected):
        """Types a statement and waits for the answer."""
        before = int(self.script("return document.querySelector('.cairn-live').dataset.answers || 0"))
        self.type(".cairn-live input", sql + ENTER)
        self.wait(f"document.querySelector('.cairn-live').dataset.answers > {before}", sql)
        answer = self.terminal().rpartition(sql)[2]
        if expected not in answer:
            raise AssertionError(f"{sql}\nexpected {expected!r} in\n{answer}")

    def complaints(self, home=None):
        """The errors on the page's console, and its network requests to anywhere but `home`."""
        said = [entry["message"] for entry in self.call("/se/log", {"type": "browser"}) if entry["level"] == "SEVERE"]
        for entry in self.call("/se/log", {"type": "performance"}):
            message = json.loads(entry["message"])["message"]
            is_request = message["method"] == "Network.requestWillBeSent"
            address = message["params"].get("request", {}).get("url", "") if is_request else ""
            if re.match(r"(https?|wss?):", address) and not (home and address.startswith(home)):
                said.append("the page asks for " + address)
        return said
