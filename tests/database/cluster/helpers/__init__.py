"""What several cluster tests share. A test file never imports another, since that would register its tests too."""
