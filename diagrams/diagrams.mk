## author | make diagrams | redraw diagrams/*/*.svg (ONLY=name: one of them)
.PHONY: diagrams
# Two are drawn from a store that the node of 02-engines makes.
TOOLS.diagrams := diagrams/deps
diagrams: $(filter $(B)/02-%,$(NODE_BINS))
	@CC="$(CC)" BUILD=$(B) python3 -B diagrams/tool/render.py $(ONLY)

## author | make animation | record the README's animation again
.PHONY: animation
animation: $(B)/live/record
	@CAIRN_BUILD=$(B) PYTHONPATH=exercises/tool python3 -B diagrams/tool/failover.py

## author | make screenshot | take the README's picture of the dashboard again, from a real cluster (installs Chromium)
.PHONY: screenshot
TOOLS.screenshot := diagrams/screenshot-deps
screenshot: $(FINAL_BINS)
	@BUILD=$(B) tests/support/python diagrams/tool/dashboard.py
