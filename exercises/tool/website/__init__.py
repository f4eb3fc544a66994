"""Builds the course and the manual as a website."""
