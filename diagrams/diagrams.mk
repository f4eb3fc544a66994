## author | make diagrams | redraw diagrams/*.svg (ONLY=name: one of them)
.PHONY: diagrams
# Two are drawn from a store that the node of 02-engines makes.
diagrams: $(filter $(B)/02-%,$(NODE_BINS))
	@$(INSTALL_DEPS) diagrams/deps
	@CC="$(CC)" BUILD=$(B) python3 -B diagrams/render.py $(ONLY)

## author | make animation | record the README's animation again
.PHONY: animation
animation: $(B)/live/record
	@CAIRN_BUILD=$(B) PYTHONPATH=exercises/tool python3 -B diagrams/failover.py

## author | make screenshot | take the README's picture of the dashboard again, from a real cluster (installs Chromium)
.PHONY: screenshot
screenshot: $(FINAL_BINS)
	@$(INSTALL_DEPS) diagrams/screenshot-deps
	@BUILD=$(B) tests/python diagrams/dashboard.py
