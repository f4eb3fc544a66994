"""Tests the graded tests, with patches and with mechanical mutations."""
