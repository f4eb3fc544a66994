"""Creates a learner's files, and merges a newer release into them."""
