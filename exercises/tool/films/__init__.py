"""Draws a history as a page that one steps through, or as a still picture."""
