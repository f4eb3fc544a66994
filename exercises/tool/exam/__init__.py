"""The exam: its paper, its grading and its results."""
