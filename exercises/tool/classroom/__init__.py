"""The handout and the autograder."""
