"""What the other packages share: chapters, lessons, the layout of the tree, and C source as text."""
