"""A runner for Django's tests that writes their outcomes to the file $OUTCOMES, in the form that suites.py reads."""
import json
import os
import unittest

from django.test.runner import DiscoverRunner  # type: ignore


class Result(unittest.TextTestResult):
    outcomes: dict[str, list[str]] = {}

    def addSuccess(self, test):
        super().addSuccess(test)
        self.outcomes[test.id()] = []

    def stopTestRun(self):
        for test, message in self.errors + self.failures + self.skipped:
            self.outcomes.setdefault(getattr(test, "test_case", test).id(), []).append(message)
        with open(os.environ["OUTCOMES"], "w") as file:
            json.dump(self.outcomes, file)


class Runner(DiscoverRunner):
    def get_resultclass(self):
        return Result
