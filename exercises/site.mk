# The course and the manual as a website.

## learn | make site | serve the course as a website on http://127.0.0.1:8000 (PORT=; SERVE=0: only build it; REPO_URL=: where to clone it)
## learn | make site LIVE=1 | the same, with interactive clusters instead of recordings (needs micromamba, and installs Emscripten in build/)
site_options = --port=$(if $(filter file,$(origin PORT)),8000,$(PORT)) $(if $(filter 0,$(SERVE)),--no-serve) \
               $(if $(LIVE),--live) --repo-url="$(REPO_URL)"
site:
	@$(INSTALL_DEPS) exercises/tool/website/deps
	@echo "  SITE  compiling $(if $(LIVE),the database for the browser,the recorder of the scenarios)"
	@$(MAKE) $(if $(LIVE),build/live/cluster.js,$(B)/live/record)
	@CAIRN_BUILD=$(B) python3 -B exercises/tool/run.py website.book $(site_options)

.PHONY: site
COURSE_GOALS += site
