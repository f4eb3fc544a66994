"""The companion project: its stages, reports, walkthrough and challenges."""
