"""Grades and runs a learner's code for the lessons, labs and bug hunts."""
